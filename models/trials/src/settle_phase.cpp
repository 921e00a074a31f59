#include "settle_phase.hpp"

#include <algorithm>
#include <utility>

namespace partita::detail {

time_point settle_phase::end_of_deviations() const {
    return std::max(last_deviation, nemesis.end_of_added_time());
}

bool settle_phase::is_hurried() const {
    // An epilogue has a recovery of its own.
    return !recorded_end && !schedule.application->epilogue && !world.end() && !world.is_idle() &&
           end_of_deviations() > (only_repeats ? repeats.since() : start);
}

/// In the future while a packet of a program is delayed. Only an epilogue that has stopped the
/// deviations waits for that.
time_point settle_phase::end_of_faults() const {
    const time_point last = nemesis.last_fault();
    return std::max(gate.is_open && last > world.now() ? time_point{} : last,
                    outwaits_deviations ? end_of_deviations() : time_point{});
}

bool settle_phase::has_late_messages() const {
    return !nemesis.waits().empty() ||
           (!world.only_timers_wait() && std::ranges::any_of(schedule.nodes, [this](node_id id) {
               return !world.under_way_to(id).empty();
           }));
}

void settle_phase::run_until(time_point limit) {
    const duration repeats_max = schedule.application->bounds.repeats_max;
    const auto is_repeating = [&] {
        if (std::exchange(deviations_met, chooser.met_count()) != chooser.met_count())
            last_deviation = world.now();
        // Real nodes do not end early, so neither does a replay.
        return !recorded_end && repeats_max > duration{0} &&
               world.now() - repeats.since() >= repeats_max &&
               (!outwaits_deviations || world.now() - end_of_deviations() >= repeats_max) &&
               world.only_timers_wait() && !nemesis.when_quiet();
    };
    only_repeats = world.run_until(is_repeating, recorded_end.value_or(limit));
}

void settle_phase::run() {
    nemesis.settle();
    const trial_bounds& bounds = schedule.application->bounds;
    if (bounds.repeats_max > duration{0}) repeats.begin(world.now());
    // Idle time costs nothing, so wait beyond the bound for a late message, even for an hour.
    constexpr int jumps_max = 16;
    int jumps = 0;
    const auto jumps_beyond = [&](time_point limit) {
        return limit - world.now() >= bounds.settle_max / 8 && has_late_messages() &&
               jumps++ < jumps_max && world.step();
    };
    for (;;) {
        // A node that restarts late has as much time as the others had.
        start = std::max(world.now(), end_of_faults());
        const time_point half = later(start, bounds.settle_max / 2);
        run_until(half);
        if (only_repeats || world.end()) return;
        if (!recorded_end) {
            if (world.is_idle()) return;
            if (jumps_beyond(half)) continue;
            // With heartbeats the world is never idle, so end the waits for quiescence.
            nemesis.waits().allow(false);
            nemesis.waits().end_all();
            (void)nemesis.restart_oldest();
        }
        run_until(later(start, bounds.settle_max));
        if (only_repeats || world.end() || end_of_faults() <= start) return;
    }
}

}  // namespace partita::detail
