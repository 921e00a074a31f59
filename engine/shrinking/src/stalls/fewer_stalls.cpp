#include <partita/trials/shrinking.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>
#include <vector>

#include <partita/faults/thread_site.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/reducer.hpp>
#include <partita/trials/stalls.hpp>

#include "stall_lengths.hpp"

namespace partita {
namespace {

/// Computing takes no time, so a shrink often leaves a stall of a nanosecond. A round length with a
/// margin still fails after small edits, and can be tried on Linux with a sleep.
void lengthen_stall(std::size_t index, shrink_outcome& current, runner& trials) {
    using namespace std::chrono_literals;
    constexpr std::array<duration, 12> lengths{1ms,   2ms,   5ms,   10ms, 20ms, 50ms,
                                               100ms, 200ms, 500ms, 1s,   2s,   5s};
    constexpr int attempts_max = 3;
    const duration least =
        parse_duration(current.smallest.deviations[index].arguments.back()).value();
    int attempts = 0;
    for (const duration each : lengths) {
        if (each < least * 3 / 2) continue;
        schedule candidate = current.smallest;
        candidate.deviations[index].arguments.back() = to_text(each);
        if (reducer(current, trials).try_candidate(std::move(candidate)) ||
            ++attempts == attempts_max)
            return;
    }
}

/// Those that the trial has met, in that order.
std::vector<deviation> stalls_in_order(const shrink_outcome& current) {
    const std::vector<deviation> all = detail::stalls_of(current.smallest);
    std::vector<deviation> stalls;
    for (const std::string_view label : current.report.sites) {
        const auto match = std::ranges::find(
            all, label, [](const deviation& it) -> std::string_view { return it.site.text(); });
        if (match != all.end()) stalls.push_back(*match);
    }
    return stalls;
}

/// Without a stall, its thread does all later steps too early. So this gives its time to the stall
/// before or after it in that thread, which is one of its neighbours in the trial.
bool join_stall(const std::vector<deviation>& stalls, std::size_t index, shrink_outcome& current,
                runner& trials) {
    constexpr std::array<std::ptrdiff_t, 9> distances{0, 2, -2, 1, -1, 3, -3, 4, -4};
    schedule rest = current.smallest;
    std::erase(rest.deviations, stalls[index]);
    return std::ranges::any_of(distances, [&](std::ptrdiff_t distance) {
        const std::size_t other = index + static_cast<std::size_t>(distance);  // may wrap around
        if (other >= stalls.size()) return false;
        const duration sum =
            detail::stall_length(stalls[index]) + detail::stall_length(stalls[other]);
        return reducer(current, trials)
            .try_candidate(detail::with_stall_length(rest, stalls[other].site, sum));
    });
}

/// The last stalls come first, because no others depend on them.
void join_stalls(shrink_outcome& current, runner& trials) {
    constexpr std::uint64_t trials_max = 400;
    constexpr std::uint64_t work_max = 16'000'000;
    // Their sums must not overflow.
    if (delay_of(current.smallest) == duration::max()) return;
    const std::uint64_t end =
        current.trials + std::min(trials_max, work_max / (current.report.work + 1));
    for (std::size_t count = SIZE_MAX; stall_count(current.smallest) < count;) {
        count = stall_count(current.smallest);
        std::vector<deviation> stalls = stalls_in_order(current);
        for (std::size_t left = stalls.size(); left > 0 && stalls.size() > 1; --left) {
            if (current.trials >= end) return;
            if (left <= stalls.size() && join_stall(stalls, left - 1, current, trials))
                stalls = stalls_in_order(current);
        }
    }
}

/// If threads run the same code, a stall may only decide which of them comes first to the other.
void try_for_any_thread(shrink_outcome& current, runner& trials) {
    const std::vector<deviation> stalls = detail::stalls_of(current.smallest);
    if (stalls.size() != 2) return;
    for (const deviation& each : stalls) {
        thread_site site = thread_site_of(each.site.parts()).value();
        if (std::exchange(site.thread, 0) == 0) continue;
        schedule candidate = current.smallest;
        std::erase_if(candidate.deviations, detail::is_stall_line);
        candidate.deviations.push_back({each.action, site_label(to_text(site)), each.arguments});
        if (reducer(current, trials).try_candidate(canonical(std::move(candidate)))) return;
    }
}

void reduce_stalls(shrink_outcome& current, runner& trials, const shrink_options& options,
                   const parameter_names& fixed) {
    // Many failures need two stalls, so a search for fewer than that would often be in vain.
    constexpr std::size_t few = 2;
    constexpr std::size_t trials_max = 128;
    join_stalls(current, trials);
    for (const std::size_t places : {1U, 1U, 2U}) {
        if (stall_count(current.smallest) <= few) break;
        const nearby_stalls other =
            search_nearby_stalls(current.smallest, *current.report.violation, trials,
                                 {.places_max = places,
                                  .trials_max = trials_max,
                                  .seed = current.trials,
                                  .keeps_world_seed = fixed.contains("seed")});
        current.trials += other.trials;
        if (!other.failing) continue;
        shrink_outcome shrunk = shrink(*other.failing, trials, options);
        current.trials = shrunk.trials += current.trials;
        if (stall_count(shrunk.smallest) < stall_count(current.smallest))
            current = std::move(shrunk);
    }
    try_for_any_thread(current, trials);
    for (std::size_t index = 0; index < current.smallest.deviations.size(); ++index) {
        if (detail::is_stall_line(current.smallest.deviations[index]))
            lengthen_stall(index, current, trials);
    }
    std::vector<std::string_view> parameters{start_parameter, processors_parameter};
    if (stall_count(current.smallest) != 0) parameters.emplace_back("seed");
    for (const std::string_view name : parameters) {
        if (fixed.contains(std::string(name))) continue;
        schedule candidate = current.smallest;
        if (candidate.application.parameters.erase(std::string(name)) != 0)
            reducer(current, trials).try_candidate(std::move(candidate));
    }
}

}  // namespace

shrink_outcome with_fewer_stalls(shrink_outcome current, runner& trials,
                                 const shrink_options& options, const parameter_names& fixed) {
    if (current.trials <= 1 || !current.report.violation) return current;
    try {
        reduce_stalls(current, trials, options, fixed);
    } catch (const interrupted&) {
        current.minimal = false;
    }
    return current;
}

}  // namespace partita
