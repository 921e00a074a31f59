#include "explore_report.hpp"

#include <engine/searching/findings.hpp>
#include <partita/text/legible.hpp>
#include <partita/trials/cluster_offer.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::cli::explored {

std::optional<violation> missed_condition(const application& app, const explore_outcome& outcome) {
    const auto goals = occurrences_of(app, outcome.occurred, outcome.assertions);
    const auto missed = std::ranges::find(goals, 0U, &occurrence_report::trials);
    if (missed == goals.end()) return std::nullopt;
    return violation{"bounds", "condition not met",
                     "no trial has met the condition '" + missed->name + "' (--all-occur)"};
}

std::vector<sensitive_report> sensitive_reports(const exploration& result,
                                                const session& invocation, const subject& target) {
    std::vector<sensitive_report> reports;
    reports.reserve(result.sensitive_to_time.size());
    for (const sensitive_failure& each : result.sensitive_to_time)
        reports.push_back({each, invocation, target});
    return reports;
}

std::vector<first_start_report> first_start_reports(const exploration& result,
                                                    const session& invocation,
                                                    const subject& target) {
    std::vector<first_start_report> reports;
    for (const bug_group& each : result.bugs) {
        if (!first_starts_in(target, each).empty())
            reports.push_back({each.shrunk, invocation, target});
    }
    return reports;
}

std::uint64_t failures_in(const exploration& result) {
    std::uint64_t count = 0;
    for (const bug_group& each : result.bugs) count += each.failures;
    return count;
}

namespace {

/// Names the world parameters that the search varies because the user did not set them.
std::string format_varied_parameters(const application_reference& reference) {
    const bool seed = !reference.parameters.contains("seed");
    const bool latency = !reference.parameters.contains("latency");
    if (!seed && !latency) return "";
    return std::string("some trials vary the ") + (latency ? "latency" : "") +
           (latency && seed ? " and " : "") + (seed ? "world seed" : "");
}

std::string format_delay(const reduced_failure& failure) {
    if (failure.delay_min <= duration{0}) return "";
    return format_least_delay(failure.delay_min.value()) +
           (failure.sleep ? ": it " + format_sleep(*failure.sleep) : "") + "\n";
}

/// The commands, faults and notes of the trial, if they fit on the screen below `result`. `why` is
/// the place for a longer account.
std::string format_account(const explore_report& report, const schedule& failing,
                           const std::string& result) try {
    // Of 24 lines, the seed, the summary and the next commands take seven.
    constexpr std::ptrdiff_t lines_max = 17;
    const application& app = report.target.app;
    if (app.told.empty()) return "";
    const std::string text =
        format_history(app, run_warm(app, failing, isolation_of(report.args.workers)));
    const bool fits =
        std::ranges::count(result + text + report.common.excuses_text(), '\n') <= lines_max;
    return report.args.is_verbose || fits ? text : "";
} catch (const interrupted&) {
    return "";  // the result must be printed without it
}

/// Without a fault, such a command of an operator is what a failure needs.
std::string format_operations(const application& app, const schedule& input) {
    for (const step& each : input.steps) {
        const auto* const request = std::get_if<command>(&each);
        const command_definition* const definition =
            request == nullptr ? nullptr : app.find_command(request->name);
        if (definition != nullptr && definition->disturbs && fault_count(input) == 0)
            return "needs no fault, but `" + legible(to_text(*request)) + "`\n";
    }
    return "";
}

std::string format_first_start(const explore_report& report, const bug_group& bug) {
    const application& app = report.target.app;
    const bool has_line =
        app.file && !report.args.options.judges_first_start &&
        std::ranges::count(app.parameters, detail::first_start_parameter, &parameter::name) != 0;
    std::string text;
    for (const std::string& each : first_starts_in(report.target, bug)) {
        if (!has_line) break;
        const bool is_compose = app.translate && app.translate(app.file->path);
        text += "needs the first start of " + each + "; this line " +
                (is_compose ? "under x-partita " : "") + "leaves that out:\n    " +
                (is_compose ? "first-start: {" + each + ": \"off\"}\n"
                            : "first-start " + each + ": off\n");
    }
    return text;
}

/// A property that assumes one client looks like a race, and only its author can tell which it is.
std::string format_overlap(const application& app, const schedule& failing) {
    const auto is_background = [](const step& it) {
        const auto* const request = std::get_if<command>(&it);
        return request != nullptr && request->background;
    };
    if (app.clients_most != 0 || std::ranges::any_of(app.workload, is_background) ||
        std::ranges::none_of(failing.steps, is_background))
        return "";
    return "commands overlap (&); if they never do in use, declare .clients_most(1)\n";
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
        text =
            report.known_failures.value_or(0) + report.result.excuses.trials_of(excuse::baseline) ==
                    0
                ? "verdict: holds in the trials that ran\n"
                : "verdict: no new failure in the trials that ran\n";
    }
    text += report.common.base_line();
    if (report.interrupted) text += "interrupted: the results are partial\n";
    if (finding) {
        text += "found with " + counted(fault_count(finding->generated), "fault");
        if (finding->shrink_trials != 0) {
            const std::size_t left = fault_count(finding->schedule);
            text += ", shrunk " +
                    (left == fault_count(finding->generated) ? "" : "to " + grouped(left) + " ") +
                    "in " + counted(finding->shrink_trials, "trial");
        }
        text += ":\n" + indented(report.target.app, finding->schedule) +
                (finding->shrink_trials == 0
                     ? ""
                     : format_operations(report.target.app, finding->schedule)) +
                format_overlap(report.target.app, finding->schedule) + format_delay(finding->bug) +
                format_power_loss(report.power_loss) + format_first_start(report, finding->bug);
        if (report.args.no_shrink || report.interrupted)
            return text;  // the rest takes further trials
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
                indented(report.target.app, shrunk.smallest) +
                format_overlap(report.target.app, shrunk.smallest) + format_delay(bug.group) +
                format_power_loss(bug.power_loss) + format_first_start(report, bug.group);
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

/// What has ended the search, unless that was --trials.
std::string format_search_limit(const explore_report& report) {
    const explore_arguments& args = report.args;
    if (report.first != nullptr && !report.first->was_put_off && !args.keeps_going) {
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
    const trial_frame& whole = report.bounds;
    trial_frame frame = whole;
    std::erase_if(frame.parameters, [&](const std::string& it) {
        return it.starts_with("command=") || it.starts_with(report.target.app.file_parameter + "=");
    });
    return shared_settings(frame);
}

/// After a failure, what else the search has tried hardly matters.
std::string format_summary(const explore_report& report) {
    const std::string searched =
        fields("searched", {counts_of(report), format_search_limit(report)}) +
        report.common.excuses_text();
    const std::string remarks = format_uncontrolled(report.target.app, report.target.base);
    if (report.finding.group && !report.args.keeps_going) return searched + remarks;
    std::vector<occurrence_report> missed = report.sometimes;
    std::erase_if(missed, [](const occurrence_report& it) { return it.trials != 0; });
    coverage_report tested = report.tested;
    // The commands of programs only start their clients or wait for them, and so say nothing.
    if (!report.result.outcome.draws_commands) tested.commands.clear();
    return searched + fields("settings", chosen_settings(report)) +
           format_coverage_summary(tested) + format_occurrences(missed, report.trials) + remarks;
}

std::string format_search(const explore_report& report) {
    if (!report.args.is_verbose) return format_summary(report);
    const std::string counts = counts_of(report);
    const std::string limit = format_search_limit(report);
    const fault_plan searched = searched_part_of(report.bounds.plan, report.result.outcome);
    std::vector<std::string> fault_lines = random_bound_lines(
        searched, report.bounds.lengths,
        only_if(report.result.delay_max.has_value(), delay_reached_in(report.trials)));
    if (const auto& offer = report.target.app.cluster_offer; offer && offer->is_replicated())
        fault_lines.emplace_back("some may last for minutes, to outlast the programs' timers");
    if (const std::size_t count = fault_count(report.target.base); count != 0)
        fault_lines.push_back("in addition, " + counted(count, "line") +
                              " of faults in every schedule, which these bounds do not count");
    const std::string scope = "at random: " + format_scope(report.bounds) +
                              (report.bounds.membership ? "" : ", except by lasting faults");
    return fields("searched", {counts, limit, scope,
                               report.result.outcome.has_other_worlds
                                   ? format_varied_parameters(report.target.base.application)
                                   : ""}) +
           report.common.excuses_text() + fields("settings", shared_settings(report.bounds)) +
           fields("limits", {format_limits(report.target.app.bounds)}) +
           fields("faults", fault_lines) + format_coverage(report.tested) +
           format_assertions(report.assertions) +
           format_occurrences(report.sometimes, report.trials) +
           format_uncontrolled(report.target.app, report.target.base);
}

}  // namespace

std::string format_unshrunk(const application& app, const schedule& failing,
                            const trial_report& report) {
    constexpr std::size_t faults_max = 6;
    const violation& problem = report.violation.value();
    const schedule named = with_host_names(app.host_names, failing);
    std::vector<std::string> lines;
    lines.reserve(named.deviations.size() + named.steps.size());
    for (const deviation& each : named.deviations) lines.push_back(to_text(each));
    for (const step& each : named.steps) {
        const auto* const request = std::get_if<command>(&each);
        const command_definition* const definition =
            request != nullptr ? app.find_command(request->name) : nullptr;
        if (std::holds_alternative<fault_step>(each) ||
            (definition != nullptr && definition->disturbs))
            lines.push_back(to_text(each));
    }
    if (lines.size() > faults_max) {
        lines[faults_max - 1] = "and " + counted(lines.size() - faults_max + 1, "more line");
        lines.resize(faults_max);
    }
    const std::string reason = problem.explanation.substr(0, problem.explanation.find('\n'));
    std::string text = wrapped("a trial violates '" + problem.property + "': " + reason);
    for (const std::string& each : lines) text += "    " + each + "\n";
    return legible_lines(text) + "shrinking it; Ctrl-C keeps the shortest form so far";
}

std::string format_report(const explore_report& report) {
    const extension_report extension = report.extension.group.value_or(extension_report{});
    // The schedules of excused failures can be long, and must not push the excuses off the screen.
    const std::string excused = format_sensitive(report);
    const bool has_finding = report.finding.group.has_value();
    std::string text = format_result(report) + format_bugs(report) + (has_finding ? excused : "");
    if (report.unshared_setup)
        text += wrapped("note: trials repeat the set-up: " + *report.unshared_setup);
    // A short search is over before faster clients would matter.
    constexpr std::uint64_t client_work_min = 5'000'000;
    if (report.client_work_percent > 50 && report.result.outcome.client_work >= client_work_min)
        text += wrapped("note: the clients took " + std::to_string(report.client_work_percent) +
                        " % of the work; with clients that keep running, such as an `adapter`, the "
                        "search tries more faults in its time");
    for (const std::string& each : extension.notes) text += wrapped("note: " + each);
    return text + "\n" + format_search(report) + format_code(report.coverage) +
           (extension.statistics ? extension.statistics->text : "") + (has_finding ? "" : excused);
}

}  // namespace partita::cli::explored
