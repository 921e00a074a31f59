#pragma once

#include <algorithm>
#include <utility>

#include <partita/schedules/schedule.hpp>
#include <partita/schedules/trial.hpp>

namespace partita::detail {

/// Removes the deviations that a trial has not met, and their entries in its report.
inline void drop_missed_deviations(schedule& input, trial_report& report) {
    auto& times = report.tally.timeline.deviation_times;
    auto all_lines = std::exchange(input.deviations, {});
    const auto all_times = std::exchange(times, {});
    const auto ordinals = std::exchange(report.fixed_ordinals, {});
    for (std::size_t index = 0; index < std::min(all_lines.size(), report.met.size()); ++index) {
        if (!report.met[index]) continue;
        if (ordinals.contains(index))
            report.fixed_ordinals[input.deviations.size()] = ordinals.at(index);
        if (index < all_times.size()) times.push_back(all_times[index]);
        input.deviations.push_back(std::move(all_lines[index]));
    }
    report.met.assign(input.deviations.size(), true);
}

}  // namespace partita::detail
