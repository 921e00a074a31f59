// An interpreter with a global lock passes it on only after a waiting thread has timed out. The
// trace shows this without knowledge of the runtime: while the holder stalls, the waiter wakes at
// equal intervals, and only waits again.

#include <partita/trials/delays.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include <partita/trials/run.hpp>

#include "stall_lengths.hpp"

namespace partita {
namespace detail {
namespace {

/// A longer interval is more likely the program's own timer.
constexpr duration slice_max = std::chrono::milliseconds(6);
/// Slices are rounded to this, because reading the clock takes some time.
using slice_unit = std::chrono::duration<std::int64_t, std::ratio<1, 10'000>>;
/// Lasts for many slices. Its odd length tells it from the other stalls.
constexpr duration probing_stall = std::chrono::microseconds(60'001);

/// When each other thread wakes during the probing stall, if it does nothing but wait.
std::map<std::uint32_t, std::set<duration>> idle_wake_times(const application& app,
                                                            const trace& events) {
    std::map<std::uint32_t, std::set<duration>> times;
    std::set<std::uint32_t> busy_threads;
    std::optional<duration> start;
    for (const traced_event& each : events.events()) {
        const std::optional<thread_step> step = app.thread_step_in(events, each);
        if (!step) continue;
        const duration time = each.at.time_since_epoch();
        if (!start && step->stall == probing_stall) start = time;
        // The others first finish what they can do without the stalled thread.
        if (!start || time < *start + slice_max) continue;
        if (time >= *start + probing_stall) break;
        times[step->thread].insert(time);
        if (step->text != "futex") busy_threads.insert(step->thread);
    }
    std::erase_if(times, [&](const auto& it) { return busy_threads.contains(it.first); });
    return times;
}

/// The interval between the times if it is constant and could be a slice, and otherwise 0.
duration steady_interval(const std::set<duration>& times) {
    std::set<duration> intervals;
    std::optional<duration> previous;
    for (const duration each : times) {
        if (previous) intervals.insert(std::chrono::round<slice_unit>(each - *previous));
        previous = each;
    }
    const bool is_slice = intervals.size() == 1 && *intervals.begin() <= slice_max &&
                          *times.rbegin() - *times.begin() >= probing_stall / 2;
    return is_slice ? *intervals.begin() : duration{0};
}

}  // namespace
}  // namespace detail

duration time_slice_in(const application& app, const schedule& input, const traced_trial& traced) {
    constexpr std::size_t probed_max = 4;
    std::vector<deviation> stalls = detail::stalls_of(input);
    std::ranges::stable_sort(stalls, std::greater{}, detail::stall_length);
    stalls.resize(std::min(stalls.size(), probed_max));
    for (const deviation& each : stalls) {
        schedule probe = detail::with_stall_length(input, each.site, detail::probing_stall);
        probe.application.parameters[app.detail_parameter] = "on";
        for (const auto& [thread, times] : detail::idle_wake_times(app, traced(probe).trace)) {
            const duration slice = detail::steady_interval(times);
            if (slice > duration{0}) return slice;
        }
    }
    return duration{0};
}

}  // namespace partita
