#pragma once

#include <algorithm>
#include <functional>
#include <utility>

#include <partita/faults/nemesis.hpp>
#include <partita/sim/world.hpp>

namespace partita::detail {

struct command_bound {
    time_point invoked;
    duration length;  ///< see trial_bounds::command_max
    time_point last_fault_step;
};

/// Runs the world until the command is over or reaches its bound. Time that faults have added must
/// not use up the bound, so it starts again where that time ends.
inline void run_within(const command_bound& bound, const std::function<bool()>& is_over,
                       world& simulation, nemesis& faults) {
    // A delay of all messages adds time indefinitely.
    constexpr int extensions_max = 64;
    int extensions = 0;
    time_point start = bound.invoked;
    // A message may have waited through the steps, and be released at quiescence.
    bool had_waits = !faults.waits().empty();
    while (!simulation.run_until(is_over, later(start, bound.length)) && !simulation.end()) {
        // With heartbeats or retries, the quiescence that messages and nodes wait for never comes.
        if (faults.waits().end_all() || std::exchange(had_waits, false)) {
            start = simulation.now();
            continue;
        }
        if (++extensions > extensions_max) return;
        if (!faults.restart_oldest() && simulation.is_idle()) return;
        const time_point end = std::max(faults.end_of_added_time(), bound.last_fault_step);
        if (end <= start) return;
        start = end;
    }
}

}  // namespace partita::detail
