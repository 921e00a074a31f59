// The stages of a whole shrink.

#include <partita/trials/shrinking.hpp>

#include <algorithm>
#include <utility>

#include <partita/faults/fault_row.hpp>
#include <partita/trials/file_patterns.hpp>
#include <partita/trials/requests.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "candidates.hpp"
#include "metered_runner.hpp"
#include "reductions.hpp"

namespace partita {
namespace {

/// Returns the first candidate that fails with the expected violation.
std::optional<schedule> first_failing(const std::vector<schedule>& candidates,
                                      const violation& expected, runner& trials) {
    std::vector<trial_request> requests;
    requests.reserve(candidates.size());
    for (const schedule& each : candidates) requests.push_back({&each, {}, wanted::sites});
    std::optional<schedule> match;
    trials.run(requests, [&](std::size_t index, const trial_report& report) {
        if (!match && report.violation && same_failure(*report.violation, expected))
            match = with_named_events(candidates[index], report);
    });
    return match;
}

/// Runs the stages before the naming of requests. `result` is the smallest so far, also after an
/// exception.
void run_shrink_stages(const application& app, shrink_outcome& result, runner& trials,
                       const failure_shrink_options& options) {
    const detail::reductions& reductions = detail::reductions_of(app);
    const parameter_names& fixed = options.fixed_parameters;
    shrink_options steps =
        reductions.shrink_options_for(app, result.smallest, result.report, fixed);
    // Finding weaker faults runs the trial in this process.
    if (!may_end_process(result.report)) steps.weaken = reductions.weakenings(app, options.plan);
    if (options.trials_max) {
        steps.trials_max = *options.trials_max;
        steps.work_max = UINT64_MAX;
    }
    const fault_plan* const plan = options.plan ? &*options.plan : nullptr;
    reductions.run_stages(app, steadied(result.smallest, trials, plan, fixed), result, trials,
                          steps, fixed);
}

/// Process numbers and random names of files change with any edit of a program.
void name_files(const application& app, shrink_outcome& failure, const traced_trial& traced) try {
    const auto is_at_file = [](const deviation& it) {
        return is_site_of(site_place::disk, it.site.parts());
    };
    const schedule& failing = failure.smallest;
    if (!app.read_requests || !failure.report.violation || may_end_process(failure.report) ||
        std::ranges::none_of(failing.deviations, is_at_file))
        return;
    schedule named = detail::with_file_patterns(failing, traced(failing).trace, [&] {
        schedule other = failing;
        std::string& seed = other.application.parameters["seed"];
        seed = seed == "2" ? "3" : "2";
        return traced(other).trace;
    });
    if (named == failing) return;
    const outcome result = traced(named);
    if (!result.violation || !same_failure(*result.violation, *failure.report.violation) ||
        result.met != failure.report.met)
        return;
    failure.smallest = std::move(named);
    failure.report = static_cast<const trial_report&>(result);
} catch (const interrupted&) {
    return;
}

/// A shrink that has used up its budget can leave a row of waits.
void join_waits(shrink_outcome& failure, const traced_trial& traced) try {
    schedule joined = failure.smallest;
    joined.steps.clear();
    for (const step& each : failure.smallest.steps) {
        const auto* const next = std::get_if<wait_step>(&each);
        auto* const last =
            joined.steps.empty() ? nullptr : std::get_if<wait_step>(&joined.steps.back());
        if (next != nullptr && last != nullptr) {
            last->duration += next->duration;
        } else {
            joined.steps.push_back(each);
        }
    }
    if (joined == failure.smallest || !failure.report.violation || may_end_process(failure.report))
        return;
    const outcome result = traced(joined);
    if (!result.violation || !same_failure(*result.violation, *failure.report.violation) ||
        result.met != failure.report.met)
        return;
    failure.smallest = std::move(joined);
    failure.report = static_cast<const trial_report&>(result);
} catch (const interrupted&) {
    return;
}

}  // namespace

shrunk_failure shrink_failure(const application& app, const schedule& failing, runner& trials,
                              const failure_shrink_options& options) {
    const traced_trial traced =
        options.traced ? options.traced : [&app](const schedule& it) { return run(app, it); };
    // A corpus sorts the deviations, and the result must not depend on whether one was used.
    schedule start = canonical(failing);
    // The stages move faults among packets.
    if (names_request(app, start)) start = with_packet_sites(app, start, traced(start).trace);
    detail::metered_runner metered(trials, options.trials_max.value_or(SIZE_MAX));
    shrink_outcome result{.smallest = start,
                          .report = metered.run_one({&start, {}, wanted::sites}),
                          .minimal = false};
    metered.remember(start, result.report);
    try {
        if (result.report.violation) run_shrink_stages(app, result, metered, options);
    } catch (const interrupted&) {
        result.minimal = false;
    }
    result.trials = metered.trials();
    result.work = metered.work();
    if (app.read_requests) join_waits(result, traced);
    name_files(app, result, traced);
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
    if (auto match = first_failing(plain, *report.violation, trials)) return *match;
    if (!jitters || (plan != nullptr && !plan->reverses(fault_kind::order))) return failing;
    // Delay one message past the next event of its destination.
    std::vector<schedule> late;
    for (const std::string_view label : report.sites) {
        if (!is_site_of(site_place::arriving, label)) continue;
        for (const schedule& each : plain) {
            late.push_back(each);
            late.back().deviations.push_back({"hold", site_label(label), {"past", "1"}});
        }
    }
    return first_failing(late, *report.violation, trials).value_or(failing);
}

void name_requests(const application& app, schedule& failing, trial_report& report,
                   const traced_trial& traced) try {
    const auto is_at_packet = [](const deviation& it) { return it.site.parts().names_message(); };
    if (!app.read_requests || std::ranges::none_of(failing.deviations, is_at_packet) ||
        !report.violation || may_end_process(report))
        return;
    const schedule named = with_request_sites(app, failing, traced(failing).trace);
    const auto adopt = [&](const schedule& candidate) {
        if (candidate == failing) return true;
        const outcome result = traced(candidate);
        if (!result.violation || !same_failure(*result.violation, *report.violation) ||
            std::count(result.met.begin(), result.met.end(), true) !=
                std::count(report.met.begin(), report.met.end(), true))
            return false;
        failing = candidate;
        report = static_cast<const trial_report&>(result);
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
