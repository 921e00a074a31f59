#include "acted_trials.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <partita/schedules/runner.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::detail {

std::pair<schedule, trial_report> as_it_acted(const schedule& input, trial_report report,
                                              const std::optional<schedule>& base) {
    if (report.met.size() != input.deviations.size()) return {input, std::move(report)};
    schedule all = with_fixed_ordinals(input, report);
    schedule plain{std::move(all.application), std::move(all.steps), {}};
    std::map<deviation, std::size_t> indexes;
    for (std::size_t index = 0; index < report.met.size(); ++index) {
        const deviation& line = all.deviations[index];
        if (!report.met[index] && (!base || std::ranges::count(base->deviations, line) == 0))
            continue;
        if (report.met[index] || !indexes.contains(line)) indexes[line] = index;
        plain.deviations.push_back(line);
    }
    plain = canonical(std::move(plain));
    report.fixed_ordinals.clear();
    std::vector<duration>& times = report.tally.timeline.deviation_times;
    const auto all_met = std::exchange(report.met, {});
    const auto all_times = std::exchange(times, {});
    for (const deviation& each : plain.deviations) {
        const std::size_t index = indexes.at(each);
        report.met.push_back(all_met[index]);
        if (index < all_times.size()) times.push_back(all_times[index]);
    }
    return {std::move(plain), std::move(report)};
}

std::pair<drawn_trial, trial_report> with_named_stalls(drawn_trial trial, trial_report report) {
    trial.with_odds = trial.schedule;
    trial.schedule = with_named_events(std::move(trial.schedule), report);
    report.met.resize(trial.schedule.deviations.size(), true);
    return {std::move(trial), std::move(report)};
}

trial_report as_unrepeated(trial_report failed) {
    failed.verdict = verdict::inconclusive;
    failed.violation = bound_violation(
        "failure did not repeat",
        "this trial fails while it chooses its stalls, but not with only their breakpoints. The "
        "program may notice breakpoints; otherwise this is a defect of Partita: " +
            failed.violation.value().explanation);
    return failed;
}

}  // namespace partita::detail
