#include <random>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/certificate_text.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <cli/report/terminal.hpp>
#include <cli/searches/code_report.hpp>
#include <cli/searches/coverage.hpp>
#include <cli/searches/exploration.hpp>
#include <cli/searches/extension.hpp>
#include <cli/searches/findings.hpp>
#include <cli/searches/known_causes.hpp>
#include <cli/searches/sensitivity.hpp>
#include <cli/why/page.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct explore_arguments {
    trial_options trial;
    plan_options plan;
    worker_options workers;
    code_options code;
    std::optional<std::uint64_t> seed;
    explore_options options;
    std::optional<std::uint64_t> trials;
    std::optional<std::chrono::nanoseconds> budget;
    std::optional<duration> delay_max;
    bool keeps_going = false;
    bool skips_known = false;
    bool no_shrink = false;
    bool no_save = false;
    bool all_occur = false;
    std::string corpus;
    std::string progress;
    std::optional<std::string> html;
    bool is_verbose = false;
    bool json = false;
};

/// The counted work of a search of actors without limits: about 20 s of one core.
constexpr std::uint64_t search_work_usual = 12'000'000;

exploration search(const subject& target, const fault_plan& plan, const explore_arguments& args,
                   const search_extension::preparation& setup, findings& store) {
    explore_options options = args.options;
    options.seed = *args.seed;
    // The usual number would end a search of programs long before its budget.
    if (args.trials || detail::system_of(target.app).budgets.search_time) {
        options.trials_max = args.trials.value_or(UINT64_MAX);
    } else if (!detail::system_of(target.app).budgets.shares_worker) {
        options.work_max = args.budget || setup.budget ? UINT64_MAX : search_work_usual;
    }
    if (target.has_schedule) options.base = target.base;
    options.has_usual_workload = target.has_usual_workload;
    // Store it before shrinking, which may take long.
    options.found = [&](const schedule& failing, const trial_report& report) {
        (void)store.add(failing, report);
    };
    const auto on_shrunk = [&](const shrink_outcome* shrunk) {
        if (shrunk == nullptr) return store.withdraw();
        (void)store.replace(shrunk->smallest, shrunk->report);
    };
    const isolation_options isolation = isolation_of(args.workers);
    exploration result =
        explore_isolated({.app = target.app,
                          .reference = target.base.application,
                          .plan = plan,
                          .options = options,
                          .shrinks = !args.no_shrink,
                          .progress = args.progress,
                          .budget = setup.budget ? setup.budget : args.budget,
                          .overrun = setup.overrun,
                          .keeps_going = args.keeps_going,
                          .skipped_causes = args.skips_known ? known_causes(target, args.corpus)
                                                             : std::vector<known_cause>{},
                          .on_shrunk = on_shrunk,
                          .assertions = &store.assertions(),
                          .delay_max = args.delay_max},
                         isolation);
    if (!setup.suspect || result.outcome.found || result.leak || interruptions::came() != 0)
        return result;
    options.base = setup.suspect;
    options.has_usual_workload = false;
    options.trials_max = 1;
    options.work_max.reset();
    const exploration last = explore_isolated({.app = target.app,
                                               .reference = setup.suspect->application,
                                               .plan = plan,
                                               .options = options,
                                               .shrinks = false,
                                               .progress = args.progress},
                                              isolation);
    ++result.outcome.trials;
    ++result.outcome.executions;
    result.outcome.inconclusive += last.outcome.inconclusive;
    if (!result.outcome.first_inconclusive)
        result.outcome.first_inconclusive = last.outcome.first_inconclusive;
    result.outcome.found = last.outcome.found;
    result.outcome.report = last.outcome.report;
    result.smallest = last.smallest;
    result.leak = last.leak;
    return result;
}

/// Why a search has no verdict although none of its trials is inconclusive.
std::optional<violation> reason_of(const subject& target, const fault_plan& plan,
                                   const exploration& result, const explore_arguments& args) {
    if (result.smallest && result.smallest->report.verdict == verdict::holds) {
        return violation{"bounds", "failure did not repeat",
                         "a trial failed, but its schedule holds when it runs again"};
    }
    const explore_outcome& outcome = result.outcome;
    if (outcome.found || outcome.interrupted || outcome.inconclusive != 0) return std::nullopt;
    return lack_of_faults(plan, named_kinds(args.plan, target), outcome, result.is_out_of_time);
}

/// The verdict of the whole search.
verdict verdict_of(const application& app, const exploration& result, const explore_arguments& args,
                   bool has_reason) {
    for (const bug_group& each : result.groups) {
        if (each.shrunk.report.verdict == verdict::violated) return verdict::violated;
    }
    if (has_reason) return verdict::inconclusive;
    if (result.smallest) return result.smallest->report.verdict;
    if (result.outcome.report) return result.outcome.report->verdict;
    const auto goals = occurrences_of(app, result.outcome.occurred, result.outcome.assertions);
    const bool untested =
        args.all_occur && std::ranges::count(goals, 0U, &occurrence_report::trials) != 0;
    const bool open = result.outcome.inconclusive != 0 || result.outcome.interrupted || untested;
    return open ? verdict::inconclusive : verdict::holds;
}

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
    std::uint64_t failures = failure.failures;
    std::string replay =
        run_document(invocation, with_host_names(target.app.host_names, schedule), target.property);
};
PARTITA_PARTIAL_MESSAGE(sensitive_report, violation, delay_min_us, failures, schedule, replay)

std::vector<sensitive_report> sensitive_reports(const exploration& result,
                                                const session& invocation, const subject& target) {
    std::vector<sensitive_report> reports;
    reports.reserve(result.sensitive_to_time.size());
    for (const sensitive_failure& each : result.sensitive_to_time)
        reports.push_back({each, invocation, target});
    return reports;
}

struct first_start_report {
    const std::pair<partita::schedule, trial_report>& trial;
    const session& invocation;
    const subject& target;
    partita::verdict verdict = trial.second.verdict;
    nullable<partita::violation> violation{trial.second.violation};
    const partita::schedule& schedule = trial.first;
    std::string replay =
        run_document(invocation, with_host_names(target.app.host_names, schedule), target.property);
};
PARTITA_PARTIAL_MESSAGE(first_start_report, verdict, violation, schedule, replay)

std::vector<first_start_report> first_start_reports(const explore_outcome& outcome,
                                                    const session& invocation,
                                                    const subject& target) {
    std::vector<first_start_report> reports;
    reports.reserve(outcome.first_start_failures.size());
    for (const auto& each : outcome.first_start_failures)
        reports.push_back({each, invocation, target});
    return reports;
}

struct finding_report {
    const shrink_outcome& shrunk;
    const partita::schedule& generated;
    std::optional<duration> delay_min;
    std::optional<std::uint64_t> delay_min_us =
        only_if(delay_min.has_value(), microseconds_in(delay_min.value_or(duration{0})));
    nullable<partita::violation> violation{shrunk.report.violation};
    std::string trace_hash = to_hex(shrunk.report.trace_hash);
    const partita::schedule& schedule = shrunk.smallest;
    std::uint64_t shrink_trials = shrunk.trials;
};
PARTITA_PARTIAL_MESSAGE(finding_report, violation, trace_hash, schedule, generated, shrink_trials,
                        delay_min_us)

struct group_report {
    const bug_group& group;
    flattened<finding_report> finding;
    nullable<std::string> id;  ///< in the corpus
    std::uint64_t failures = group.failures;
    flattened<power_loss_report> power_loss = group.power_loss;
};
PARTITA_PARTIAL_MESSAGE(group_report, id, failures, finding, power_loss)

std::uint64_t failures_in(const exploration& result) {
    std::uint64_t count = result.groups.empty() && result.outcome.found ? 1 : 0;
    for (const bug_group& each : result.groups) count += each.failures;
    return count;
}

struct explore_report {
    const session& invocation;
    const explore_arguments& args;
    const subject& target;
    const exploration& result;
    bounds_report bounds;
    std::vector<std::string> counterexamples;
    std::optional<cli::nondeterminism> nondeterminism;
    flattened<extension_report> extension;
    std::optional<std::vector<group_report>> bugs;  ///< with --keep-going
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
    std::optional<std::uint64_t> known_failures = only_if(args.skips_known, result.known_failures);
    std::optional<std::string> found_by =
        only_if(result.outcome.found.has_value(), result.outcome.found_by);
    bool out_of_time = result.is_out_of_time;
    double shrink_seconds = result.shrink_seconds;
    std::optional<violation> reason = reason_of(target, bounds.plan, result, args);
    partita::verdict verdict = verdict_of(target.app, result, args, reason.has_value());
    flattened<finding_report> finding{
        result.smallest ? std::optional(finding_report{*result.smallest, *result.outcome.found,
                                                       result.delay_min})
                        : std::nullopt};
    flattened<power_loss_report> power_loss = result.power_loss;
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
        only_if(is_judged_by_delay(target.app), sensitive_reports(result, invocation, target));
    std::optional<std::uint64_t> delay_max_us =
        only_if(sensitive_to_time.has_value(), microseconds_in(result.delay_max));
    std::vector<first_start_report> first_start_failures =
        first_start_reports(result.outcome, invocation, target);
    std::optional<std::string> unshared_setup =
        only_if(!result.outcome.unshared.empty(), result.outcome.unshared);
};
PARTITA_PARTIAL_MESSAGE(explore_report, application, seed, trials, executions, digest, inconclusive,
                        first_inconclusive, interrupted, failing, verdict, finding, power_loss,
                        bounds, tested, sometimes, counterexamples, seconds, trials_per_second,
                        nondeterminism, not_controlled, extension, bugs, known_failures, found_by,
                        out_of_time, shrink_seconds, assertions, reason, sensitive_to_time,
                        delay_max_us, first_start_failures, unshared_setup, coverage, notes)

std::string workload_of(const subject& target, const explore_outcome& outcome,
                        std::size_t commands_max) {
    if (target.has_schedule && (outcome.draws_commands || !target.has_usual_workload))
        return "the given schedule";
    if (target.app.script) return "the commands of its script";
    if (target.app.commands.empty()) return "no commands";
    if (outcome.starts_clients && !target.has_schedule) return "drawn workloads";
    if (!outcome.draws_commands) return "the workload of the clients";
    return "up to " +
           counted(commands_max != 0 ? commands_max : target.app.commands_most, "command");
}

/// Names the world parameters that the search varies because the user did not set them.
std::string format_varied_parameters(const application_reference& reference) {
    const bool seed = !reference.parameters.contains("seed");
    const bool latency = !reference.parameters.contains("latency");
    if (!seed && !latency) return "";
    return std::string("some trials vary the ") + (latency ? "latency" : "") +
           (latency && seed ? " and " : "") + (seed ? "world seed" : "");
}

std::string format_delay(const std::optional<duration>& delay_min) {
    return delay_min > duration{0} ? format_least_delay(*delay_min) + "\n" : "";
}

/// The commands, faults and notes of the trial, if they fit on the screen below `result`. `why` is
/// the place for a longer account.
std::string format_account(const explore_report& report, const schedule& failing,
                           const std::string& result) {
    // Of 24 lines, the seed, the summary and the next commands take seven.
    constexpr std::ptrdiff_t lines_max = 17;
    const application& app = report.target.app;
    if (app.told.empty()) return "";
    const std::string text =
        format_history(app, run_isolated(app, failing, isolation_of(report.args.workers)));
    return report.args.is_verbose || std::ranges::count(result + text, '\n') <= lines_max ? text : "";
}

/// Formats the verdict, then the counterexample or the first inconclusive trial.
std::string format_result(const explore_report& report) {
    const auto& finding = report.finding.group;
    // The first of several bugs may be only a bound.
    std::string text = format_verdict(finding ? finding->shrunk.report.verdict : report.verdict,
                                      finding ? finding->violation.value_or_null : std::nullopt);
    if (report.reason && report.verdict == verdict::inconclusive)
        text = format_verdict(report.verdict, report.reason);
    if (report.verdict == verdict::holds) {
        text = report.known_failures.value_or(0) == 0
                   ? "verdict: holds in the trials that ran\n"
                   : "verdict: no new failure in the trials that ran\n";
        if (!report.first_start_failures.empty())
            text.insert(text.size() - 1, ", apart from the first start");
    }
    if (report.interrupted) text += "interrupted: the results are partial\n";
    if (finding) {
        text += "found with " + counted(fault_count(finding->generated), "fault");
        if (finding->shrink_trials != 0) {
            text += ", shrunk to " + grouped(fault_count(finding->schedule)) + " in " +
                    counted(finding->shrink_trials, "trial");
        }
        text += ":\n" + indented(report.target.app, finding->schedule) +
                format_delay(finding->delay_min) + format_power_loss(report.power_loss);
        if (report.args.no_shrink) return text;  // the rest takes further trials
        const application& app = report.target.app;
        const isolation_options isolation = isolation_of(report.args.workers);
        text += format_account(report, finding->schedule, text);
        text += format_model_need(app, finding->schedule, finding->shrunk.report, isolation);
    } else if (const auto& first = report.first_inconclusive.value_or_null) {
        text += format_first_inconclusive(first->reason.value_or_null);
        text += "replay: " + first->command;
    }
    return text;
}

/// The first bug is the result. The others follow it.
std::string format_bugs(const explore_report& report) {
    if (!report.bugs || report.bugs->empty()) return "";
    std::string text;
    for (std::size_t index = 0; index < report.bugs->size(); ++index) {
        const group_report& bug = report.bugs->at(index);
        const shrink_outcome& shrunk = bug.group.shrunk;
        text += "\nbug " + grouped(index + 1) + " of " + grouped(report.bugs->size()) + ", in " +
                counted(bug.failures, "trial") + (index == 0 ? ": see above\n" : ":\n");
        if (index == 0) continue;
        text += format_verdict(shrunk.report.verdict, shrunk.report.violation) +
                indented(report.target.app, shrunk.smallest) + format_delay(bug.group.delay_min) +
                format_power_loss(bug.power_loss);
        if (const auto& id = bug.id.value_or_null)
            text += replay_line(report.invocation, *id, report.args.corpus);
    }
    return text;
}

/// These failures are no findings, so the corpus does not have them.
std::string format_sensitive(const explore_report& report) {
    if (!report.sensitive_to_time) return "";
    std::string text;
    for (const sensitive_report& each : *report.sensitive_to_time) {
        text +=
            "\n" +
            wrapped("sensitive to time: " + format_least_delay(delay_of(each.schedule)) +
                    ", which is above " + delay_text(each.failure.delay_max) + " (--delay-max)") +
            wrapped("because: " + legible_lines(each.violation.value_or_null.value().explanation)) +
            "replay: " + each.replay;
    }
    return text;
}

std::string format_first_start(const explore_report& report) {
    std::string text;
    for (const first_start_report& each : report.first_start_failures) {
        text +=
            "\n" +
            wrapped("first start: " + std::string(to_text(each.verdict)) +
                    " after a fault in the very first start of a server; this counts only "
                    "with --first-start") +
            wrapped("because: " + legible_lines(each.violation.value_or_null.value().explanation)) +
            "replay: " + each.replay;
    }
    return text;
}

/// What has ended the search, unless that was --trials.
std::string format_search_limit(const explore_report& report) {
    const explore_arguments& args = report.args;
    if (report.result.outcome.found && !args.keeps_going) {
        return args.budget ? "until the first failure; --keep-going spends the rest of the budget "
                             "on other bugs"
                           : "until the first failure; --keep-going looks for other bugs";
    }
    if (report.out_of_time && args.budget)
        return "until the budget of " + to_text(*args.budget) + " was used up (--budget)";
    const bool has_work_limit =
        !args.trials && !detail::system_of(report.target.app).budgets.shares_worker;
    if (!has_work_limit || report.out_of_time || report.interrupted ||
        report.trials < args.options.trials_max)
        return "";
    if (report.result.outcome.is_saturated)
        return "until it was saturated; --trials searches for longer";
    return args.budget ? ""
                       : "until the default amount of work was done; --budget searches for longer";
}

std::string counts_of(const explore_report& report) {
    std::string counts = counted(report.trials, "trial") + ", " +
                         counted(report.executions, "execution") + ", " + grouped(report.failing) +
                         " failing";
    if (report.inconclusive != 0) counts += ", " + grouped(report.inconclusive) + " inconclusive";
    if (report.known_failures)
        counts += ", " + grouped(*report.known_failures) + " with a known failure";
    return counts;
}

/// What the user has set, apart from the target itself.
std::vector<std::string> chosen_settings(const explore_report& report) {
    trial_frame frame = report.bounds;
    std::erase_if(frame.parameters, [&](const std::string& it) {
        return it.starts_with("command=") || it.starts_with(report.target.app.file_parameter + "=");
    });
    return shared_settings(frame);
}

/// After a failure, what else the search has tried hardly matters.
std::string format_summary(const explore_report& report) {
    const std::string searched =
        fields("searched", {counts_of(report), format_search_limit(report)});
    const std::string remarks = format_uncontrolled(report.target.app, report.target.base);
    if (report.finding.group && !report.args.keeps_going) return searched + remarks;
    std::vector<occurrence_report> missed = report.sometimes;
    std::erase_if(missed, [](const occurrence_report& it) { return it.trials != 0; });
    return searched + fields("settings", chosen_settings(report)) +
           format_coverage_summary(report.tested) + format_occurrences(missed, report.trials) +
           remarks;
}

std::string format_search(const explore_report& report) {
    if (!report.args.is_verbose) return format_summary(report);
    const std::string counts = counts_of(report);
    const std::string limit = format_search_limit(report);
    const fault_plan searched = searched_part_of(report.bounds.plan, report.result.outcome);
    std::vector<std::string> fault_lines = random_bound_lines(
        searched, report.bounds.lengths,
        only_if(is_judged_by_delay(report.target.app), delay_reached_in(report.trials)));
    if (const std::size_t count = fault_count(report.target.base); count != 0)
        fault_lines.push_back("in addition, " + counted(count, "line") +
                              " of faults in every schedule, which these bounds do not count");
    const std::string scope = "at random: " + format_scope(report.bounds) +
                              (report.bounds.membership ? "" : ", except by lasting faults");
    return fields("searched", {counts, limit, scope,
                               report.result.outcome.has_other_worlds
                                   ? format_varied_parameters(report.target.base.application)
                                   : ""}) +
           fields("settings", shared_settings(report.bounds)) +
           fields("limits", {format_limits(report.target.app.bounds)}) +
           fields("faults", fault_lines) + format_coverage(report.tested) +
           format_assertions(report.assertions) +
           format_occurrences(report.sometimes, report.trials) +
           format_uncontrolled(report.target.app, report.target.base);
}

std::string format_report(const explore_report& report) {
    const extension_report extension = report.extension.group.value_or(extension_report{});
    std::string text = format_result(report) + format_bugs(report) + format_sensitive(report) +
                       format_first_start(report);
    if (report.unshared_setup)
        text += wrapped("note: trials repeat the set-up: " + *report.unshared_setup);
    for (const std::string& each : extension.notes) text += wrapped("note: " + each);
    return text + "\n" + format_search(report) + format_code(report.coverage) +
           (extension.statistics ? extension.statistics->text : "");
}

void write_finding(const explore_report& report, const findings& store) {
    const explore_arguments& args = report.args;
    if (store.all().empty() || report.interrupted)
        return complain(*args.html + ": not written: no counterexample was found and shrunk");
    const counterexample& first = store.all().front();
    const stored_schedule input =
        as_stored(first, store.name_of(first).value_or("-"), args.no_save ? "" : args.corpus);
    const isolation_options isolation = isolation_of(args.workers);
    const replayed replay = replay_stored(report.invocation, input, isolation);
    write_page(*args.html, diagnose(replayed_subject(report.invocation, input, replay, args.corpus,
                                                     isolation)));
}

std::vector<group_report> group_reports(const exploration& result, const findings& store) {
    std::vector<group_report> reports;
    for (std::size_t index = 0; index < result.groups.size(); ++index) {
        const bug_group& each = result.groups[index];
        reports.push_back({each,
                           {finding_report{each.shrunk, each.generated, each.delay_min}},
                           {store.name_of(store.all().at(index))}});
    }
    return reports;
}

/// The commands of a cluster file are the work of its clients.
bool can_draw_commands(const application& app) {
    return !app.script && !app.commands.empty() &&
           detail::system_of(app).faults->exhaustive_plan().allows(fault_kind::omission);
}

int explore_with(const session& invocation, explore_arguments args) {
    if (!args.seed) args.seed = std::random_device{}();
    const subject target = subject_of(invocation, args.trial);
    const fault_plan plan = random_plan_of(args.plan, target);
    warn_of_idle_options(args.plan, target);
    if (args.options.commands_max != 0 && !can_draw_commands(target.app))
        warn_of_idle_option("--commands", "the search draws no commands for this target");
    if (args.trial.latency && is_judged_by_delay(target.app))
        warn_of_idle_option("--latency", "a single program has no links");
    check_delay_max(target.app, args.delay_max);
    check_first_start(target.app, target.base, args.options.judges_first_start);
    start_coverage(target.app, args.code);
    if (!args.budget && !args.trials)
        args.budget = detail::system_of(target.app).budgets.search_time;
    if (args.options.commands_max != 0 && (args.trial.file || !args.trial.lines.empty()))
        throw failure("--commands: with --schedule or --with, the workload is fixed");
    const isolation_options isolation = isolation_of(args.workers);
    search_extension* const extension = invocation.extension;
    findings store(target.app, isolation,
                   {args.corpus, !args.no_save, 1, "random", std::to_string(*args.seed), extension,
                    origin_of(target, plan)});
    const auto setup = extension != nullptr ? extension->prepare(target, isolation)
                                            : search_extension::preparation{};
    if (!args.json) print(target.note + "seed: " + std::to_string(*args.seed) + "\n");
    const interruptions signal_guard;
    const exploration result = search(target, plan, args, setup, store);
    const auto leak = leak_in(target.app, result, isolation);
    if (leak || (result.smallest && result.smallest->report.verdict == verdict::holds)) {
        if (store.all().size() > result.groups.size()) store.withdraw();
    } else if (result.smallest && result.groups.empty()) {
        (void)store.replace(result.smallest->smallest, result.smallest->report);
    }
    flattened<extension_report> additions;
    if (extension != nullptr) additions.group = extension->conclude(result);
    const std::string workload = workload_of(target, result.outcome, args.options.commands_max);
    const fault_lengths lengths =
        result.outcome.draws_lengths ? fault_lengths::all_drawn : fault_lengths::stalls_drawn;
    const explore_report report{.invocation = invocation,
                                .args = args,
                                .target = target,
                                .result = result,
                                .bounds = {frame_of(target, args.plan, workload), plan, lengths},
                                .counterexamples = store.stored_ids(),
                                .nondeterminism = leak,
                                .extension = additions,
                                .bugs = only_if(args.keeps_going, group_reports(result, store))};
    if (args.json) {
        print_json(report);
    } else if (leak) {
        print(format_nondeterminism(invocation, *leak, args.trial.property));
    } else {
        print(format_report(report));
        if (!store.all().empty()) {
            if (const auto id = store.name_of(store.all().front()))
                print(explain_line(invocation, *id, args.corpus));
            print(store.replay_of_first(invocation)
                      .value_or(
                          "replay: " +
                          run_document(
                              invocation,
                              with_host_names(target.app.host_names,
                                              result.smallest ? canonical(result.smallest->smallest)
                                                              : store.all().front().schedule),
                              args.trial.property)));
        }
    }
    store.warn_if_unsaved();
    if (leak && report.coverage)
        complain("a program that reads its own code notices --coverage: try without it");
    finish_coverage(report.coverage, args.code);
    if (args.html) write_finding(report, store);
    if (leak) return exit_code::nondeterministic;
    return interruptions::came() != 0 ? exit_code::inconclusive : exit_code_of(report.verdict);
}

}  // namespace

void add_explore(declaration& parser, session& invocation, detail::code_mapper mapper) {
    declaration command = parser.sub("explore", "Search for a failure with random faults",
                                     "lampson-2pc --kinds omission --seed 1 --trials 10000");
    auto& args = command.runs<explore_arguments>(invocation, explore_with);
    declare(command, args.trial);
    declare(command, args.plan);
    command.number(
        {"--seed", "S", "Seed that makes the search repeatable (default: random, and printed)"}, {},
        args.seed);
    command.number({"--trials", "N", "At most N trials (default for actors: about 20 s of work)"},
                   {1, UINT64_MAX}, args.trials);
    command.duration(
        {"--budget", "DURATION",
         "Stop after this real time, such as 60s (default for programs, without --trials: 3m)"},
        {1ms, 24h * 365}, args.budget);
    declare_delay_max(command, args.delay_max);
    command.toggle("--keep-going", "Continue after a failure, and group the failures by cause",
                   args.keeps_going);
    declare_first_start(command, args.options.judges_first_start);
    command.toggle("--skip-known",
                   "Ignore failures with the cause of a counterexample in the corpus",
                   args.skips_known);
    command.number({"--commands", "N", "At most N commands in one workload"}, {1, 10'000},
                   args.options.commands_max);
    command.toggle("--no-shrink", "Skip the final shrinking of the counterexample", args.no_shrink);
    command.toggle("--no-save", "Do not save counterexamples to the corpus", args.no_save);
    command.toggle("--all-occur",
                   "Exit 4 if one of the application's 'sometimes' conditions never occurred",
                   args.all_occur);
    declare(command, args.workers, true);
    declare_progress(command, args.progress);
    declare_corpus(command, args.corpus);
    declare(command, args.code, mapper);
    declare_html(command, args.html);
    command.toggle("--verbose", "Also print all bounds, settings and counters", args.is_verbose);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
