#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

class running_node;

/// Runs handlers on copies of actors, without side effects, to test whether messages commute.
/// Supports only handler actors that declare their state, and compares state, messages and timers.
/// A handler that touches storage, time, randomness or other actors does not commute.
class rehearsal {
   public:
    /// The members of the overlay, which all nodes know.
    explicit rehearsal(std::vector<node_id> members);
    ~rehearsal();
    rehearsal(const rehearsal&) = delete;
    rehearsal& operator=(const rehearsal&) = delete;

    /// Identifies a recorded actor state; 0 if the actor declares none.
    using state = std::uint64_t;
    [[nodiscard]] state state_of(running_node&, actor_id);

    /// Returns a copy of the message, valid as long as this object.
    [[nodiscard]] const envelope* keep(const envelope&);

    /// The messages that can arrive while one message waits.
    struct competition {
        std::span<const envelope* const> others;  ///< can overtake it
        /// The lane of each of them; a lane keeps the order of `others`. Empty: none keeps it.
        std::span<const std::uint64_t> lanes{};
        bool has_followers = false;  ///< later messages of its lane wait with it
    };
    /// Whether `message` has the same effect at every position in every order of the others, and at
    /// the same time: only the last of all these messages may send, note or start a timer.
    [[nodiscard]] bool commutes(state, const envelope& message, const competition&);
    [[nodiscard]] bool commutes(state before, const envelope& message,
                                std::span<const envelope* const> others) {
        return commutes(before, message, competition{.others = others});
    }

   private:
    class sandbox;
    std::unique_ptr<sandbox> sandbox_;
};

}  // namespace partita
