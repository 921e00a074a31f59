// A race can need a long stall, however narrow its window is: the other thread sleeps first, or
// waits for the disk. Its least delay then says nothing about timeouts. A stall at another place of
// the same thread misses each timeout too, but no race.

#include <partita/trials/delays.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/faults/thread_site.hpp>
#include <partita/runtime/clock_read.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/experiments.hpp>
#include <partita/trials/run.hpp>

#include "stall_lengths.hpp"

namespace partita {
namespace detail {
namespace {

/// A system call that has returned, or a stall that has begun.
struct traced_step : thread_step {
    time_point time{};
    thread_site site{};  ///< of the return from a call
    bool follows_clock_read = false;

    [[nodiscard]] bool is_stall() const { return stall > duration{0}; }
    [[nodiscard]] bool is_sleep() const { return text == "nanosleep" || text == "clock_nanosleep"; }
    [[nodiscard]] bool is_sync() const { return text == "fsync" || text == "fdatasync"; }
    [[nodiscard]] bool sets_timer() const {
        constexpr std::array<std::string_view, 4> calls{"alarm", "setitimer", "timer_settime",
                                                        "timerfd_settime"};
        return std::ranges::count(calls, text) != 0;
    }
};

struct traced_steps {
    traced_steps(const application& app, schedule input, const traced_trial& traced) {
        input.application.parameters[app.detail_parameter] = "on";
        const outcome trial = traced(input);
        result = trial.verdict;
        has_met_all = std::ranges::count(trial.met, false) == 0;
        std::map<std::pair<std::uint32_t, std::string>, std::uint64_t> counts;
        bool has_read_clock = false;
        for (const traced_event& each : trial.trace.events()) {
            has_read_clock = has_read_clock || note_in<clock_read>(trial.trace, each).has_value();
            const std::optional<thread_step> step = app.thread_step_in(trial.trace, each);
            if (!step) continue;
            traced_step& own = steps.emplace_back(traced_step{*step, each.at});
            if (own.is_stall()) {
                stalls_end = std::max(stalls_end, each.at + own.stall);
                continue;
            }
            own.follows_clock_read = std::exchange(has_read_clock, false);
            own.site = {.node = each.node.name(),
                        .thread = own.thread,
                        .place = "return from " + own.text,
                        .ordinal = ++counts[{own.thread, own.text}]};
        }
    }

    /// Those that have ended before the last stall has.
    [[nodiscard]] std::ptrdiff_t sleeps() const {
        return std::ranges::count_if(steps, [this](const traced_step& it) {
            return it.is_sleep() && it.time <= stalls_end;
        });
    }

    /// Whether sleeps end during the stalls, and no other timer expires. Computing takes next to no
    /// time, so the first step after a pause is the one that a timer has woken.
    [[nodiscard]] bool wakes_only_sleepers() const {
        constexpr duration pause_min = std::chrono::microseconds(500);
        std::map<std::uint32_t, time_point> stall_ends;
        std::optional<time_point> last;
        bool has_sleep = false;
        for (const traced_step& each : steps) {
            const auto ends_now = [&](const auto& it) {
                return std::chrono::abs(it.second - each.time) < pause_min;
            };
            if (each.time > stalls_end + pause_min) break;
            const bool follows_pause = last && each.time - *last >= pause_min;
            const bool has_waited = !each.is_stall() && !stall_ends.contains(each.thread);
            if (follows_pause && !each.is_sleep() &&
                (has_waited || std::ranges::none_of(stall_ends, ends_now)))
                return false;
            has_sleep = has_sleep || (last && each.is_sleep());
            stall_ends.erase(each.thread);
            if (each.is_stall()) stall_ends[each.thread] = each.time + each.stall;
            if (last || each.is_stall()) last = each.time;
        }
        return has_sleep;
    }

    verdict result = verdict::holds;
    bool has_met_all = false;
    std::vector<traced_step> steps;
    time_point stalls_end{};
};

/// The returns from calls of the stalled thread before its stall, the nearest first. From each of
/// them until the stalls have ended, no thread reads a clock or sets a timer. So every deadline
/// that the stall has missed is already running there.
std::vector<std::string> earlier_places(const traced_steps& trial, std::size_t stall) {
    constexpr std::size_t places_max = 8;
    const auto keeps_time = [](const traced_step& it) {
        return it.follows_clock_read || it.sets_timer();
    };
    const std::uint32_t thread = trial.steps[stall].thread;
    for (const traced_step& each : std::span(trial.steps).subspan(stall)) {
        if (keeps_time(each)) return {};
        if (each.thread == thread && !each.is_stall() && each.time >= trial.stalls_end) break;
    }
    std::vector<std::string> places;
    for (std::size_t index = stall; index-- > 0 && places.size() < places_max;) {
        const traced_step& each = trial.steps[index];
        if (each.thread == thread && !each.is_stall()) places.push_back(to_text(each.site));
        if (keeps_time(each)) break;
    }
    return places;
}

/// Whether the program holds with one of the stalls at an earlier place, although that outlasts the
/// same sleeps.
bool is_race_with_sleeper(const application& app, const schedule& failing,
                          const traced_steps& trial, const traced_trial& traced) {
    constexpr std::size_t stalls_max = 4;
    using enum experiment_answer;
    const std::vector<deviation> stalls = stalls_of(failing);
    if (stalls.size() > stalls_max || !trial.wakes_only_sleepers()) return false;
    const auto holds = [&](const schedule& variant) {
        const traced_steps moved(app, variant, traced);
        return moved.result == verdict::holds && moved.has_met_all &&
                       moved.sleeps() >= trial.sleeps()
                   ? yes
                   : no;
    };
    for (std::size_t index = 0; index < trial.steps.size(); ++index) {
        const duration length = trial.steps[index].stall;
        for (const deviation& each : stalls) {
            // A trace has no labels, so each stall of that length is tried.
            if (stall_length(each) != length) continue;
            schedule others = failing;
            std::erase(others.deviations, each);
            if (ask_variants(variant::stall_elsewhere,
                             {app, others, earlier_places(trial, index), length}, holds) == yes)
                return true;
        }
    }
    // The stalls of one thread add up, so they move together too.
    const auto first = std::ranges::find_if(trial.steps, &traced_step::is_stall);
    const auto stalls_another = [&](const traced_step& it) {
        return it.is_stall() && it.thread != first->thread;
    };
    if (stalls.size() < 2 || first == trial.steps.end() ||
        std::ranges::any_of(trial.steps, stalls_another))
        return false;
    schedule calm = failing;
    std::erase_if(calm.deviations, is_stall_line);
    const auto places =
        earlier_places(trial, static_cast<std::size_t>(first - trial.steps.begin()));
    return ask_variants(variant::stall_elsewhere, {app, calm, places, delay_of(failing)}, holds) ==
           yes;
}

/// Whether another thread syncs during a stall, and the program holds with a much longer stall at
/// the system call before that one, and at a sample of all others.
bool is_race_with_disk(const application& app, const schedule& failing, const traced_steps& trial,
                       runner& trials) {
    constexpr std::size_t races_max = 4;
    constexpr std::size_t samples = 24;
    constexpr int length_factor = 8;
    using enum experiment_answer;
    std::vector<std::string> places;
    std::vector<std::string> all;  // since a second thread has appeared
    std::map<std::uint32_t, std::string> last_calls;
    std::map<std::uint32_t, time_point> stall_ends;
    for (const traced_step& each : trial.steps) {
        if (each.is_stall()) {
            stall_ends[each.thread] = each.time + each.stall;
            continue;
        }
        last_calls[each.thread] = to_text(each.site);
        if (last_calls.size() > 1) all.push_back(last_calls[each.thread]);
        if (!each.is_sync()) continue;
        for (const auto& [thread, end] : std::exchange(stall_ends, {})) {
            if (thread != each.thread && each.time <= end && last_calls.contains(thread))
                places.push_back(last_calls[thread]);
        }
    }
    if (places.empty()) return false;
    places.resize(std::min(places.size(), races_max));
    for (std::size_t index = 0; index < samples; ++index)
        places.push_back(all[index * all.size() / samples]);
    schedule calm = failing;
    std::erase_if(calm.deviations, is_stall_line);
    std::size_t met = 0;
    const auto fails = [&](const schedule& variant) {
        const trial_report report = trials.run_one({&variant, {}, wanted::verdict});
        met += !report.met.empty() && report.met.back() ? 1 : 0;
        return report.verdict == verdict::holds ? no : yes;
    };
    const duration length = length_factor * std::min(delay_of(failing), drawn_delay_max);
    return ask_variants(variant::stall_elsewhere, {app, calm, places, length}, fails) == no &&
           met >= samples / 2;
}

}  // namespace
}  // namespace detail

bool is_long_race(const application& app, const schedule& failing, const traced_trial& traced,
                  runner& trials) {
    const detail::traced_steps trial(app, failing, traced);
    return detail::is_race_with_sleeper(app, failing, trial, traced) ||
           detail::is_race_with_disk(app, failing, trial, trials);
}

}  // namespace partita
