#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/certificate_text.hpp>
#include <cli/searches/code_report.hpp>
#include <cli/searches/coverage.hpp>
#include <cli/searches/extension.hpp>
#include <cli/searches/search_report.hpp>
#include <engine/searching/exploration.hpp>
#include <engine/searching/sensitivity.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/workers/interruptions.hpp>

/// The result of `explore`, as JSON and as text.
namespace partita::cli::explored {

struct explore_arguments : search_options {
    trial_options trial;
    plan_options plan;
    code_options code;
    std::optional<std::uint64_t> seed;
    explore_options options;
    std::optional<std::uint64_t> trials;
    std::optional<std::string> continued_file;
    std::optional<std::string> log_file;
    bool all_occur = false;
};

/// For --all-occur: the first `sometimes` condition that no trial has met.
[[nodiscard]] std::optional<violation> missed_condition(const application&, const explore_outcome&);

struct inconclusive_report {
    const std::pair<partita::schedule, trial_report>& trial;
    const session& invocation;
    const subject& target;
    nullable<violation> reason{trial.second.violation};
    const partita::schedule& schedule = trial.first;
    std::string command =
        run_document(invocation, with_host_names(target.app.host_names, schedule), target.property);
};
PARTITA_PARTIAL_MESSAGE(inconclusive_report, reason, schedule, command)

struct sensitive_report {
    const sensitive_failure& failure;
    const session& invocation;
    const subject& target;
    nullable<partita::violation> violation{failure.least.report.violation};
    const partita::schedule& schedule = failure.least.smallest;
    std::uint64_t delay_min_us = microseconds_in(delay_of(schedule));
    std::optional<std::uint64_t> sleep_us =
        only_if(failure.sleep.has_value(), microseconds_in(failure.sleep.value_or(duration{0})));
    std::uint64_t failures = failure.failures;
    std::string replay =
        run_document(invocation, with_host_names(target.app.host_names, schedule), target.property);
};
PARTITA_PARTIAL_MESSAGE(sensitive_report, violation, delay_min_us, sleep_us, failures, schedule,
                        replay)

[[nodiscard]] std::vector<sensitive_report> sensitive_reports(const exploration& result,
                                                              const session& invocation,
                                                              const subject& target);

struct first_start_report {
    const shrink_outcome& failure;
    const session& invocation;
    const subject& target;
    partita::verdict verdict = failure.report.verdict;
    nullable<partita::violation> violation{failure.report.violation};
    const partita::schedule& schedule = failure.smallest;
    std::string replay =
        run_document(invocation, with_host_names(target.app.host_names, schedule), target.property);
};
PARTITA_PARTIAL_MESSAGE(first_start_report, verdict, violation, schedule, replay)

[[nodiscard]] std::vector<first_start_report> first_start_reports(const exploration& result,
                                                                  const session& invocation,
                                                                  const subject& target);

struct finding_report {
    const bug_group& bug;
    const shrink_outcome& shrunk = bug.shrunk;
    const partita::schedule& generated = bug.generated;
    std::optional<duration> delay_min = bug.delay_min;
    std::optional<std::uint64_t> delay_min_us =
        only_if(delay_min.has_value(), microseconds_in(delay_min.value_or(duration{0})));
    std::optional<std::uint64_t> sleep_us =
        only_if(bug.sleep.has_value(), microseconds_in(bug.sleep.value_or(duration{0})));
    nullable<partita::violation> violation{shrunk.report.violation};
    std::string trace_hash = to_hex(shrunk.report.trace_hash);
    const partita::schedule& schedule = shrunk.smallest;
    std::uint64_t shrink_trials = shrunk.trials;
};
PARTITA_PARTIAL_MESSAGE(finding_report, violation, trace_hash, schedule, generated, shrink_trials,
                        delay_min_us, sleep_us)

struct group_report {
    const bug_group& group;
    flattened<finding_report> finding;
    nullable<std::string> id;  ///< in the corpus
    std::uint64_t failures = group.failures;
    flattened<power_loss_report> power_loss = group.power_loss;
};
PARTITA_PARTIAL_MESSAGE(group_report, id, failures, finding, power_loss)

[[nodiscard]] std::uint64_t failures_in(const exploration& result);

struct explore_report {
    const session& invocation;
    const explore_arguments& args;
    const subject& target;
    const exploration& result;
    const search_report& common;
    bounds_report bounds;
    std::vector<std::string> counterexamples;

    flattened<extension_report> extension;
    std::optional<std::vector<group_report>> bugs;  ///< with --keep-going, or if there are several
    std::optional<cli::nondeterminism> nondeterminism = result.leak;
    std::string application = target.app.name;
    std::uint64_t seed = *args.seed;
    std::uint64_t trials = result.outcome.trials;
    std::uint64_t executions = result.outcome.executions;
    std::string digest = to_hex(result.outcome.digest);
    std::uint64_t inconclusive = result.outcome.inconclusive;
    nullable<inconclusive_report> first_inconclusive{
        report_on<inconclusive_report>(result.outcome.first_inconclusive, invocation, target)};
    bool interrupted = interruptions::came() != 0;
    std::uint64_t failing = failures_in(result);
    std::optional<std::uint64_t> known_failures =
        only_if(args.skips_known, result.excuses.trials_of(excuse::known_failure));
    std::optional<bool> holds_on_base = only_if(result.holds_on_base, true);
    std::optional<std::string> found_by = only_if(!result.bugs.empty(), result.outcome.found_by);
    bool out_of_time = result.is_out_of_time;
    double shrink_seconds = result.shrink_seconds;
    std::optional<violation> reason = common.end.reason;
    partita::verdict verdict = common.end.verdict;
    const bug_group* first = result.bugs.empty() ? nullptr : &result.bugs.front();
    flattened<finding_report> finding{report_on<finding_report>(first)};
    flattened<power_loss_report> power_loss{first != nullptr ? first->power_loss.group
                                                             : std::nullopt};
    std::vector<excuse_report> excuses = common.excuses();
    coverage_report tested = coverage_of(target, bounds.plan, result.outcome);
    std::vector<occurrence_report> sometimes =
        occurrences_of(target.app, result.outcome.occurred, result.outcome.assertions);
    std::optional<std::vector<assertion_report>> assertions =
        assertion_reports(result.outcome.assertions);
    std::optional<code_report> coverage = code_report_of(result.code, args.code);
    double seconds = result.seconds;
    double trials_per_second = static_cast<double>(trials) / std::max(seconds, 1e-6);
    std::optional<std::string> not_controlled = uncontrolled_in(target.app);
    std::optional<std::vector<std::string>> notes = remarks_in(target.app);
    std::optional<std::vector<sensitive_report>> sensitive_to_time =
        only_if(result.delay_max.has_value(), sensitive_reports(result, invocation, target));
    std::optional<std::uint64_t> delay_max_us = only_if(
        sensitive_to_time.has_value(), microseconds_in(result.delay_max.value_or(duration{0})));
    std::vector<first_start_report> first_start_failures =
        first_start_reports(result, invocation, target);
    std::optional<std::string> unshared_setup =
        only_if(!result.outcome.unshared.empty(), result.outcome.unshared);
    std::uint64_t client_work_percent =
        100 * result.outcome.client_work / (result.outcome.work - result.outcome.setup_work + 1);
};
PARTITA_PARTIAL_MESSAGE(explore_report, application, seed, trials, executions, digest, inconclusive,
                        first_inconclusive, interrupted, failing, verdict, finding, power_loss,
                        bounds, tested, sometimes, counterexamples, seconds, trials_per_second,
                        nondeterminism, not_controlled, extension, bugs, known_failures, found_by,
                        out_of_time, shrink_seconds, assertions, reason, sensitive_to_time,
                        delay_max_us, first_start_failures, unshared_setup, coverage, notes,
                        excuses, client_work_percent, holds_on_base)

/// What is printed as soon as a trial has failed: why, and its first faults.
[[nodiscard]] std::string format_unshrunk(const application&, const schedule&, const trial_report&);

/// All but the last lines, which name the next commands. May run the counterexample again.
[[nodiscard]] std::string format_report(const explore_report&);

}  // namespace partita::cli::explored
