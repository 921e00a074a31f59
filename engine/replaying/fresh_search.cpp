#include <engine/replaying/fresh_search.hpp>

#include <algorithm>

#include <engine/replaying/counterexamples.hpp>
#include <engine/replaying/failure_needs.hpp>
#include <engine/replaying/known_bugs.hpp>
#include <engine/replaying/search_origin.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <engine/replaying/tolerance.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/neighbourhood.hpp>
#include <partita/trials/requests.hpp>
#include <partita/trials/stalls.hpp>

namespace partita::engine {

namespace {

bool reaches_its_faults(const application& app, const stored_schedule& input,
                        const traced_trial& traced) {
    const std::string landmarks = stored_input(input.finding.value(), landmarks_input);
    // Without a site or a landmark of a fault, nothing marks the place of the bug.
    if (input.schedule.deviations.empty() &&
        (landmarks.empty() || fault_count(input.schedule) == 0))
        return false;
    const outcome trial = traced(input.schedule);
    return std::count(trial.met.begin(), trial.met.end(), false) == 0 &&
           (landmarks.empty() ||
            landmarks ==
                landmarks_of(app, with_packet_sites(app, input.schedule, trial.trace), trial));
}

bool has_other_entry(const stored_schedule& input, const failure_needs& found) {
    return std::ranges::any_of(entries_next_to(input), [&](const stored_schedule& it) {
        return is_same_bug(found, needs_of(it.finding.value()));
    });
}

/// An edit can move a window, as by renaming its files, so only another entry shows another bug.
bool may_have_moved(const stored_schedule& input, const failure_needs& found) {
    const failure_needs stored = needs_of(input.finding.value());
    return stored.has_narrow_window() && is_same_bug(found, stored.without_windows()) &&
           !has_other_entry(input, found);
}

/// A rarer failure than the stored one is another bug. But a shrink may have left a fault that only
/// gives the others their time, so the stored one may need more than the same window.
bool is_stored_bug(const stored_schedule& input, const failure_needs& found) {
    const failure_needs stored = needs_of(input.finding.value());
    return is_same_bug(stored, found) &&
           (is_same_bug(found, stored) ||
            (found.has_narrow_window() && !has_other_entry(input, found)));
}

}  // namespace

void search_afresh(const stored_schedule& input, const isolation_options& isolation,
                   std::optional<std::size_t> trials_max, replayed& result) {
    constexpr std::size_t usual_trials = 100;
    constexpr std::uint64_t work_max = 5'000'000;  // some seconds
    constexpr int shrinks_max = 3;
    const counterexample& finding = input.finding.value();
    const application& app = result.app.value();
    const std::optional<fault_plan> plan = origin_of(finding).plan;
    // The neighbours of a race have drawn its stalls again.
    if (!plan || !result.outcome.trace_changed || stall_count(input.schedule) != 0) return;
    process_runner trials(app, {}, isolation);
    if (reaches_its_faults(app, input, traced_in(trials))) return;

    const parameter_names fixed = origin_of(finding).fixed_parameters.value();
    application_reference system = input.schedule.application;
    std::erase_if(system.parameters, [&](const auto& it) {
        return finding.schedule.application.parameters.contains(it.first) &&
               !fixed.contains(it.first);
    });
    std::uint64_t work = 0;
    int shrinks = 0;
    bool is_doubtful = false;
    std::optional<shrink_outcome> found;
    explore_options draws{.seed = 1, .trials_max = trials_max.value_or(usual_trials)};
    draws.on_trial = [&](const searched_trial& it) { work += it.report.work; };
    draws.is_over = [&] { return work >= work_max; };
    draws.is_known = [&](const schedule&, const trial_report& report) {
        return !same_failure(report.violation.value(), finding.violation);
    };
    draws.keeps_going = [&](const schedule& failing, const trial_report& report) {
        tolerating_runner tolerating(trials, app, plan, failing, report);
        shrink_outcome shrunk =
            shrink_failure(app, failing, tolerating,
                           {.plan = plan, .fixed_parameters = fixed, .traced = traced_in(trials)})
                .result;
        if (shrunk.report.verdict != verdict::violated) return true;
        const failure_needs needs = measured_needs(app, shrunk.smallest, shrunk.report, trials);
        if (is_stored_bug(input, needs)) found = std::move(shrunk);
        is_doubtful = is_doubtful || (!found && may_have_moved(input, needs));
        return !found && ++shrinks < shrinks_max;
    };
    const explore_outcome search = explore(app, system, *plan, draws, trials);
    if (search.interrupted) throw interrupted{};
    if (found) {
        result.outcome = {
            .fit = replay_fit::repaired,
            .replayed = std::move(found->smallest),
            .edits = {"searched again: the stored schedule no longer reaches the bug"},
            .report = std::move(found->report),
            .trials = result.outcome.trials + search.trials,
            .trace_changed = true};
    } else if (is_doubtful) {
        result.outcome.fit = replay_fit::stale;
        result.outcome.report.verdict = verdict::inconclusive;
        result.outcome.edits = {
            "a new search finds this symptom with the same faults at another place; if that is "
            "another bug, store it too"};
    } else if (shrinks != 0) {
        result.notices.emplace_back(
            "a new search finds the same symptom with other faults, which counts as another bug");
    }
}

}  // namespace partita::engine
