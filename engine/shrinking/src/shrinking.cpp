// The stages of a whole shrink.

#include <partita/faults/kind.hpp>
#include <partita/trials/shrinking.hpp>

#include <algorithm>
#include <array>
#include <utility>

#include <partita/faults/fault_row.hpp>
#include <partita/trials/file_patterns.hpp>
#include <partita/trials/reducer.hpp>
#include <partita/trials/requests.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "candidates.hpp"
#include "command_shrinking.hpp"
#include "metered_runner.hpp"
#include "reductions.hpp"
#include "shorter_trials.hpp"

namespace partita {
namespace {

/// Returns the first candidate that fails as the trial with the report `expected` does.
std::optional<schedule> first_failing(const std::vector<schedule>& candidates,
                                      const trial_report& expected, runner& trials) {
    std::vector<trial_request> requests;
    requests.reserve(candidates.size());
    for (const schedule& each : candidates) requests.push_back({&each, {}, wanted::sites});
    std::optional<schedule> match;
    trials.run(requests, [&](std::size_t index, const trial_report& report) {
        if (!match && fails_alike(report, expected))
            match = with_named_events(candidates[index], report);
    });
    return match;
}

/// Runs the passes that make the schedule smaller.
void run_shrink_passes(detail::shrink_state& state) {
    const detail::reductions& reductions = detail::reductions_of(state.app);
    const failure_shrink_options& options = state.options;
    const shrink_outcome& failure = state.result;
    state.steps = reductions.shrink_options_for(state.app, failure.smallest, failure.report,
                                                options.fixed_parameters);
    // Finding weaker faults runs the trial in this process.
    if (!may_end_process(failure.report))
        state.steps.weaken = reductions.weakenings(state.app, options.plan);
    if (options.trials_max) {
        state.steps.trials_max = *options.trials_max;
        state.steps.work_max = UINT64_MAX;
    }
    detail::enforce_preconditions(state);
    state.start = steadied(failure.smallest, state.trials, options.plan ? &*options.plan : nullptr,
                           options.fixed_parameters);
    if (!detail::shorten_trial(state)) return;
    // The passes move faults among packets.
    if (names_request(state.app, state.start))
        state.start = with_packet_sites(state.app, state.start, state.traced(state.start).trace);
    for (const detail::shrink_pass each : reductions.passes()) each(state);
}

/// A shrink that has used up its budget can leave a row of waits.
void join_waits(detail::shrink_state& state) {
    const schedule& failing = state.result.smallest;
    schedule joined = detail::with_joined_waits(failing);
    if (joined != failing)
        reducer(state.result, state.traced).try_candidate(std::move(joined), site_rule::as_before);
}

/// Process numbers and random names of files change with any edit of a program.
void name_files(detail::shrink_state& state) {
    const auto is_at_file = [](const deviation& it) {
        return is_site_of(site_place::disk, it.site.parts());
    };
    const schedule& failing = state.result.smallest;
    if (std::ranges::none_of(failing.deviations, is_at_file)) return;
    schedule named = detail::with_file_patterns(failing, state.traced(failing).trace, [&] {
        schedule other = failing;
        std::string& seed = other.application.parameters["seed"];
        seed = seed == "2" ? "3" : "2";
        return state.traced(other).trace;
    });
    if (named != failing)
        reducer(state.result, state.traced).try_candidate(std::move(named), site_rule::as_before);
}

/// These only make the schedule of a program easier to read, and harder to lose in an edit.
constexpr std::array<detail::shrink_pass, 2> tidying_passes{join_waits, name_files};

void run_tidying_passes(detail::shrink_state& state) try {
    const trial_report& report = state.result.report;
    if (!state.app.read_requests || !report.violation || may_end_process(report)) return;
    for (const detail::shrink_pass each : tidying_passes) each(state);
} catch (const interrupted&) {
    return;
}

}  // namespace

void detail::remove_and_weaken(shrink_state& state) {
    shrink_outcome smaller = shrink(state.start, state.trials, state.steps);
    // The start has packets in place of requests, which can make it another trial.
    if (fails_alike(smaller.report, state.result.report) || state.start == state.result.smallest)
        state.result = std::move(smaller);
}

shrunk_failure shrink_failure(const application& app, const schedule& failing, runner& trials,
                              const failure_shrink_options& options) {
    const traced_trial traced =
        options.traced ? options.traced : [&app](const schedule& it) { return run(app, it); };
    // A corpus sorts the deviations, and the result must not depend on whether one was used.
    schedule start = canonical(failing);
    detail::metered_runner metered(trials, options.trials_max.value_or(SIZE_MAX));
    detail::shrink_state state{.app = app,
                               .options = options,
                               .trials = metered,
                               .traced = traced,
                               .result = {.smallest = start,
                                          .report = metered.run_one({&start, {}, wanted::sites}),
                                          .minimal = false}};
    shrink_outcome& result = state.result;
    metered.remember(start, result.report);
    try {
        if (result.report.violation) run_shrink_passes(state);
    } catch (const interrupted&) {
        result.minimal = false;
    }
    result.trials = metered.trials();
    result.work = metered.work();
    run_tidying_passes(state);
    schedule by_packets = result.smallest;
    name_requests(app, result.smallest, result.report, traced);
    return {std::move(result), std::move(by_packets)};
}

bool may_end_process(const trial_report& report) {
    return report.lost || has_kind(report, violation_kind::hang, violation_kind::broken_process);
}

schedule steadied(const schedule& failing, runner& trials, const fault_plan* plan,
                  const parameter_names& fixed) {
    const auto& parameters = failing.application.parameters;
    const bool jitters = detail::has_drawn_jitter(failing, fixed);
    const bool has_seed = parameters.contains("seed") && !fixed.contains("seed");
    if (!jitters && !has_seed) return failing;
    const trial_report report = trials.run_one({&failing, {}, wanted::sites});
    if (!report.violation) return failing;
    const auto without = [&](std::initializer_list<const char*> names) {
        schedule candidate = failing;
        for (const char* each : names) candidate.application.parameters.erase(each);
        return candidate;
    };
    std::vector<schedule> plain;
    if (jitters && has_seed) plain.push_back(without({"latency", "seed"}));
    plain.push_back(without({jitters ? "latency" : "seed"}));
    if (auto match = first_failing(plain, report, trials)) return *match;
    if (!jitters || (plan != nullptr && !plan->reverses(fault_kind::order))) return failing;
    // Delay one message past the next event of its destination. A cluster has too many to try.
    constexpr std::uint64_t work_max = 4'000'000;
    std::vector<schedule> late;
    for (const std::string_view label : report.sites) {
        if (!is_site_of(site_place::arriving, label)) continue;
        if (late.size() * report.work > work_max) return failing;
        for (const schedule& each : plain) {
            late.push_back(each);
            late.back().deviations.push_back({"hold", site_label(label), {"past", "1"}});
        }
    }
    return first_failing(late, report, trials).value_or(failing);
}

void name_requests(const application& app, schedule& failing, trial_report& report,
                   const traced_trial& traced) try {
    const auto is_at_packet = [](const deviation& it) { return it.site.parts().names_message(); };
    if (!app.read_requests || std::ranges::none_of(failing.deviations, is_at_packet) ||
        !report.violation || may_end_process(report))
        return;
    const schedule named = with_request_sites(app, failing, traced(failing).trace);
    shrink_outcome failure{.smallest = failing, .report = report};
    reducer renaming(failure, traced);
    const auto adopt = [&](const schedule& candidate) {
        if (candidate == failing) return true;
        if (!renaming.try_candidate(candidate, site_rule::as_many)) return false;
        failing = failure.smallest;
        report = failure.report;
        return true;
    };
    if (adopt(named) || named.deviations.size() == 1) return;
    // A fault may need a packet in the middle of its request.
    constexpr std::size_t attempts_max = 8;
    for (std::size_t index = 0; index < std::min(named.deviations.size(), attempts_max); ++index) {
        schedule candidate = failing;
        candidate.deviations[index] = named.deviations[index];
        (void)adopt(candidate);
    }
} catch (const interrupted&) {
    return;
}

std::vector<schedule> less_in_other_worlds(const schedule& failing) {
    return detail::reductions_in_other_worlds(failing, {});
}

reduction_function weakenings(const application& app, std::optional<fault_plan> plan) {
    return detail::reductions_of(app).weakenings(app, std::move(plan));
}

shrink_options usual_shrink_options(const application& app, const schedule& failing,
                                    const trial_report& report, std::optional<fault_plan> plan) {
    shrink_options options =
        detail::reductions_of(app).shrink_options_for(app, failing, report, {});
    options.weaken = weakenings(app, std::move(plan));
    return options;
}

}  // namespace partita
