#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include <partita/runtime/context.hpp>
#include <partita/text/digest_table.hpp>

namespace partita::detail {

class live_node;

/// Whether a sender may go on.
enum class room : std::uint8_t {
    free,
    none,
    unknown,  ///< the destination has not answered for silence_max
};

/// One queue on the way of a message.
struct queue_state {
    room state = room::free;
    std::uint64_t key = 0;  ///< equal for senders that need the same room; 0 if none can wait
};

/// The time until a sender that has already waited this long looks again. Polling thus adds a
/// sixteenth to a wait, and a long wait takes few events.
[[nodiscard]] inline duration pause_after(duration waited) {
    return std::clamp<duration>(waited / 16, std::chrono::milliseconds(1), std::chrono::seconds(1));
}

/// A destination, and the connection that leads to it.
struct flow {
    actor_id target;
    partita::channel channel{};
    std::uint64_t partition_key = 0;
};

/// Back pressure from a mailbox to the senders of one thread, end to end. After half a window of
/// messages to an actor, a question follows them on their connection, and the actor's thread
/// answers whether the mailbox is at most half full. Senders wait while more than a window is not
/// confirmed. The receiving side has no state, and lost questions are repeated.
class flow_control {
   public:
    explicit flow_control(live_node& home) : home_(home) {}

    /// Call after sending. Returns false if the next sender may have to wait.
    bool count(const flow&, std::uint64_t bytes);
    /// Call it repeatedly while it does not return room::free, because that repeats the question.
    [[nodiscard]] room room_in(const flow&);
    /// Returns false if the message is neither a question nor an answer.
    [[nodiscard]] static bool handle(live_node&, const envelope&);

    [[nodiscard]] static std::uint64_t key_of(actor_id target) {
        return target.node.bits() * golden_step + target.local;
    }

   private:
    struct account {
        std::uint64_t sent = 0;
        std::uint64_t confirmed = 0;
        std::uint64_t queued = 0;  // in its connection, at the last look
        time_point next_question{};
        std::optional<time_point> unanswered_since{};
        std::optional<time_point> busy_since{};
    };
    void ask_if_due(const flow&, account&);

    live_node& home_;
    digest_table<account> accounts_;
};

}  // namespace partita::detail
