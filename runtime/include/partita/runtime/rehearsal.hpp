#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

class running_node;

/// Runs handlers of actors on copies of these, to learn whether messages could have come in another
/// order without a difference. Nothing that a copy does has an effect. Only for handler actors that
/// declare their state, and only what they do with their state, messages and timers: what touches
/// storage, the time, randomness or other actors counts as different.
class rehearsal {
   public:
    /// The members of the overlay, which all nodes know.
    explicit rehearsal(std::vector<node_id> members);
    ~rehearsal();
    rehearsal(const rehearsal&) = delete;
    rehearsal& operator=(const rehearsal&) = delete;

    /// Names a state that an actor was in; 0: the actor declares none.
    using state = std::uint64_t;
    [[nodiscard]] state state_of(running_node&, actor_id);

    /// A message for later; good for as long as this.
    [[nodiscard]] const envelope* keep(const envelope&);

    /// Whether it makes no difference to the actor when `message` comes between any of the others,
    /// in any order of these.
    [[nodiscard]] bool commutes(state, const envelope& message,
                                std::span<const envelope* const> others);

   private:
    class sandbox;
    std::unique_ptr<sandbox> sandbox_;
};

}  // namespace partita
