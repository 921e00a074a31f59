#pragma once

#include <cstdint>
#include <list>
#include <map>

#include <partita/runtime/ids.hpp>

namespace partita {
class fiber_cell;
}  // namespace partita

namespace partita::detail {

class live_node;

/// The fibers of one thread that wait for room, in the order of their arrival at each queue. Only
/// the first of a line polls its queue often, and it wakes the next when it leaves. If all polled
/// with back-off, the queue would be empty while they sleep, and the latest would win.
class waiting_lines {
   public:
    explicit waiting_lines(live_node& home) : home_(home) {}

    /// Leaves any other line. Returns whether the fiber is the first of this one.
    [[nodiscard]] bool stand_in(std::uint64_t queue, fiber_cell&);
    /// For a fiber that has found room. It may pass the line, which keeps a busy queue quick,
    /// unless the first has waited for long. That one is then woken.
    [[nodiscard]] bool lets_pass(std::uint64_t queue, const fiber_cell&);
    /// Has no effect if the actor is in no line.
    void leave(actor_id);

   private:
    using line = std::list<fiber_cell*>;
    struct place {
        std::uint64_t queue = 0;
        line::iterator position;
        time_point since;
    };

    live_node& home_;
    std::map<std::uint64_t, line> lines_;  // none is empty
    std::map<actor_id, place> places_;
};

}  // namespace partita::detail
