// `partita crash-test`: its options and its report.

#include <algorithm>
#include <cmath>

#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/searches/crash_test_options.hpp>
#include <cli/searches/search_report.hpp>
#include <engine/searching/findings.hpp>
#include <engine/wording/json_report.hpp>
#include <engine/wording/outcome_text.hpp>
#include <entrances/crash_test/crash_search.hpp>
#include <partita/applications/crash_test.hpp>
#include <partita/applications/processes.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/legible.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>

#include "command_crash_test.hpp"

namespace partita::cli {
namespace {

struct crash_arguments : search_options, crash_test_options {};

// ---- the report --------------------------------------------------------------------------------

/// Beyond this, a double is not exact.
constexpr double exact_count_max = 9e15;

struct counts_report : state_counts {
    bool complete = tried == listed && unlisted_max == 0 && !is_listing_cut;
    /// Null unless all have been listed.
    nullable<std::uint64_t> total{only_if(unlisted_max == 0 && !is_listing_cut, listed)};
    /// Null if no bound is known, or if it is too large.
    nullable<std::uint64_t> total_max{
        only_if(!is_listing_cut && unlisted_max < exact_count_max,
                listed + static_cast<std::uint64_t>(std::min(unlisted_max, exact_count_max)))};
};
PARTITA_PARTIAL_MESSAGE(counts_report, tried, failing, listed, total, total_max, complete, points,
                        cut_points)

/// g++ 12 fails on this initialisation within the default value of a member.
counts_report report_of_counts(const state_counts& counts) { return {counts}; }

/// `all 214 states`, `214 of 90,000 states`, `214 listed states, of at most 2^40`.
std::string states_text(const counts_report& counts, const unlisted_states& unlisted) {
    const std::string part = counts.tried != counts.listed ? grouped(counts.tried) + " of "
                             : counts.complete && unlisted.is_empty() ? "all "
                                                                      : "";
    if (counts.total.value_or_null) return part + counted(counts.listed, "state");
    const std::string listed = part + counted(counts.listed, "listed state");
    if (const auto& bound = counts.total_max.value_or_null)
        return listed + ", of at most " + grouped(*bound);
    if (counts.is_listing_cut || std::isinf(counts.unlisted_max)) return listed + ", of more";
    return listed + ", of at most 2^" + std::to_string(std::ilogb(counts.unlisted_max) + 1);
}

struct crash_failure_report {
    const bug_group& failure;
    bool has_tried_all_kills = false;
    nullable<std::string> id;  ///< in the corpus
    std::string replay;
    std::string explain{};  ///< a line, if it has an id
    partita::verdict verdict = failure.shrunk.report.verdict;
    nullable<partita::violation> violation{failure.shrunk.report.violation};
    const partita::schedule& schedule = failure.shrunk.smallest;
    std::string trace_hash = to_hex(failure.shrunk.report.trace_hash);
    std::uint64_t states = failure.failures;
    bool needs_disk_error = failure.has_disk_error;
    /// Null if a kill that has not been tried may be enough.
    nullable<bool> needs_power_loss{
        only_if(!failure.has_power_loss || has_tried_all_kills, failure.has_power_loss)};
};
PARTITA_PARTIAL_MESSAGE(crash_failure_report, id, verdict, violation, states, needs_power_loss,
                        needs_disk_error, schedule, trace_hash, replay)

std::string need_of(const crash_failure_report& report) {
    const bug_group& failure = report.failure;
    if (failure.has_disk_error)
        return failure.has_power_loss ? "needs a disk error and a power loss"
                                      : "a disk error is enough";
    if (failure.shrunk.smallest.deviations.empty()) return "another seed is enough";
    if (!failure.has_power_loss) return "a kill is enough";
    return report.has_tried_all_kills ? "needs a power loss"
                                      : "may need a power loss; not all kills were tried";
}

struct bound_report {
    std::string option;
    std::string text;
};
PARTITA_PARTIAL_MESSAGE(bound_report, option, text)

std::vector<bound_report> bounds_of(const crash_arguments& args,
                                    const crash_search_result& result) {
    const state_counts all = result.all();
    std::vector<bound_report> bounds;
    if (all.cut_points != 0) {
        bounds.push_back({"--states-per-point",
                          "at " + grouped(all.cut_points) + " of " +
                              counted(all.points, "crash point") +
                              ", only the usual patterns of lost and torn changes were listed, "
                              "because of the bound of " +
                              counted(args.states.states_per_point_max, "state")});
    }
    if (all.cut_kills != 0) {
        bounds.push_back({"--states-per-point", counted(all.cut_kills, "kill") +
                                                    " left out, because with a shared mapping or "
                                                    "files in memory each needs a whole trial"});
    }
    const bool has_only_cut_listing = result.stop == crash_stop::none && all.is_listing_cut;
    if (result.stop == crash_stop::budget || has_only_cut_listing) {
        bounds.push_back(
            {"--budget",
             std::string(has_only_cut_listing ? "listing used half of " : "the search used up ") +
                 "the budget of " + to_text(args.budget.value_or(usual_crash_budget))});
    }
    if (result.stop == crash_stop::after_failure) {
        bounds.push_back({"--budget", "without a budget or --keep-going, the search ends " +
                                          to_text(duration(time_after_failure)) +
                                          " after its first failure"});
    }
    if (result.stop == crash_stop::first_failure)
        bounds.push_back({"--stop-at-first", "the search ended at its first failure"});
    if (result.stop == crash_stop::trials)
        bounds.push_back({"--trials", "at most " + counted(args.states.trials_max, "state")});
    return bounds;
}

std::vector<std::string> untried_kinds(const crash_arguments& args, const unlisted_states& unlisted,
                                       const std::string& disk) {
    std::vector<std::string> kinds{
        unlisted.between_stores ? "states between the stores through a shared mapping" : "",
        unlisted.lost_attributes ? "a power loss that undoes a change of mode, owner or extended "
                                   "attributes, but no earlier change"
                                 : "",
        unlisted.cut_in_memory ? "writes to /dev/shm or /run that a kill has cut short" : "",
        unlisted.late_points
            ? "crashes at the later prints and changes of attributes or memory, which are too many"
            : "",
        unlisted.late_children ? "what the command's children do later: they were still running "
                                 "when the wait for them ended"
                               : "",
        unlisted.other_mount ? "a rename or a link between two file systems of this computer: "
                               "Linux refuses it, and `mv` then copies the file"
                             : "",
        unlisted.other_order
            ? "times at which asynchronous operations complete, beyond those of 33 seeds"
            : "",
        args.states.crashes_recovery ? "" : "crashes of the check (--crash-recovery)",
        args.states.has_disk_errors ? "a read or a sync_file_range that fails, and a second error, "
                                      "as on a disk that stays full"
                                    : "operations that fail (--disk-errors)",
        disk == "ext4" ? "other file systems (--set disk=posix)" : "",
        "other orders of threads and processes"};
    std::erase(kinds, "");
    return kinds;
}

/// A failure that could not be confirmed is listed with its own reason.
std::optional<violation> reason_of(const crash_search_result& result, const conclusion& end) {
    if (!result.bugs.empty() || end.is_nondeterministic) return std::nullopt;
    if (result.facts.is_interrupted)
        return bound_violation("interrupted", "the results are partial");
    return end.reason;
}

struct crash_report {
    const crash_arguments& args;
    const crash_search_result& result;
    const subject& target;
    const search_report& common;
    std::vector<crash_failure_report> failures;
    std::vector<std::string> counterexamples;
    std::string application = target.app.name;
    nullable<violation> reason{reason_of(result, common.end)};
    partita::verdict verdict = common.end.verdict;
    std::vector<excuse_report> excuses = common.excuses();
    std::string disk = target.config().value("disk");
    counts_report states = report_of_counts(result.all());
    counts_report command = report_of_counts(result.command);
    std::optional<counts_report> disk_errors =
        only_if(args.states.has_disk_errors, report_of_counts(result.disk_errors));
    std::optional<counts_report> recovery =
        only_if(args.states.crashes_recovery, report_of_counts(result.recovery));
    bool reads_input = result.reads_input;
    std::vector<bound_report> bounds = bounds_of(args, result);
    std::vector<std::string> not_tried = untried_kinds(args, result.unlisted, disk);
    std::uint64_t unlisted_failures = result.unlisted_failures;
    bool interrupted = result.facts.is_interrupted;
    std::optional<cli::nondeterminism> nondeterminism = result.leak;
    const schedule& description = target.base;
    double seconds = result.seconds;
    double listing_seconds = result.listing_seconds;
    double check_seconds = result.check_seconds;
};
PARTITA_PARTIAL_MESSAGE(crash_report, application, verdict, reason, disk, states, command,
                        disk_errors, recovery, reads_input, bounds, not_tried, failures,
                        unlisted_failures, counterexamples, interrupted, nondeterminism,
                        description, seconds, listing_seconds, check_seconds, excuses)

/// The words of a schedule for a power loss do not explain themselves.
std::string meaning_of(const deviation& line) {
    if (line.action == "withhold") return "  (the disk loses this change)";
    if (line.action == "keep") return "  (the disk keeps this change)";
    if (line.action != "crash") return "";
    const std::string place(line.site.parts().place());
    if (place == "timer children_ended") return "  (power loss after the command's children)";
    return place == "timer command_ended" ? "  (power loss after the command)" : "  (power loss)";
}

std::string format_failure(const crash_report& report, std::size_t index) {
    constexpr std::size_t lines_max = 12;
    const crash_failure_report& each = report.failures[index];
    const violation& problem = each.violation.value_or_null.value();
    std::string text = "\nfailure " + grouped(index + 1) + " of " +
                       grouped(report.failures.size() + report.unlisted_failures) + ", in " +
                       counted(each.states, "state") + ": " +
                       (each.verdict == verdict::violated ? need_of(each) : "inconclusive") + "\n" +
                       wrapped("because: " + legible_lines(problem.explanation));
    const std::vector<deviation>& lines = each.schedule.deviations;
    for (std::size_t line = 0; line < std::min(lines.size(), lines_max); ++line)
        text += "    " + to_text(with_host_names(report.target.app.host_names, lines[line])) +
                meaning_of(lines[line]) + "\n";
    if (lines.size() > lines_max)
        text += "    and " + counted(lines.size() - lines_max, "more line") + "\n";
    return text + each.explain + each.replay;
}

std::string format_states(const crash_report& report) {
    const auto line = [&](const std::optional<counts_report>& counts, const std::string& subject) {
        if (!counts) return std::string();
        if (counts->complete && counts->listed == 0) return subject + ": no new state";
        return subject + ": " + states_text(*counts, report.result.unlisted) + "; " +
               grouped(counts->failing) + " failing";
    };
    std::vector<std::string> bounds;
    bounds.reserve(report.bounds.size());
    for (const auto& [option, text] : report.bounds) bounds.push_back(text + " (" + option + ")");
    return fields("searched",
                  {line(report.command, "crashes of the command"),
                   line(report.disk_errors, "disk errors, and crashes after them"),
                   line(report.recovery, "further crashes of the check"),
                   "kills and power losses at " + counted(report.states.points, "crash point") +
                       " on " + report.disk + ", in " + rough_duration(report.seconds)}) +
           report.common.excuses_text() +
           fields("output", {report.reads_input ? "the check reads what the command had printed"
                                                : "the check does not read what the command had "
                                                  "printed, so only the files count"}) +
           fields("bounds", bounds) + fields("not tried", report.not_tried);
}

std::string format_report(const crash_report& report) {
    std::string text =
        format_verdict(report.verdict, report.reason.value_or_null) + report.common.base_line();
    if (report.result.undisturbed.violation) return text;
    const bool has_skipped = report.result.excuses.trials_of(excuse::known_failure) != 0 ||
                             report.result.excuses.trials_of(excuse::baseline) != 0;
    if (report.verdict == verdict::holds)
        text = wrapped((has_skipped ? "verdict: no new failure in " : "verdict: holds in ") +
                       states_text(report.states, report.result.unlisted));
    if (report.interrupted && !report.reason.value_or_null)
        text += "interrupted: the results are partial\n";
    const bool is_short = report.verdict == verdict::violated && !report.args.is_verbose;
    if (is_short) text += report.common.excuses_text();
    for (std::size_t index = 0; index < report.failures.size(); ++index)
        text += format_failure(report, index);
    if (report.unlisted_failures != 0)
        text += "\n" + counted(report.unlisted_failures, "further failure") + " not shown\n";
    if (is_short) return text;
    return text + "\n" + format_states(report);
}

// ---- the command -------------------------------------------------------------------------------

/// A limit of Partita is no fault of the input, and leaves the result inconclusive.
void refuse_failure_without_crash(const trial_report& report) {
    if (!report.violation) return;
    const violation& problem = *report.violation;
    if (kind_of(problem) == violation_kind::setup && problem.kind == setup_failed)
        throw failure(legible_lines(problem.explanation));
    if (problem.property == crash_check_property || problem.property == "exits")
        throw failure("without a crash, " + legible_lines(problem.explanation));
}

std::vector<crash_failure_report> failure_reports(const crash_search_result& result,
                                                  const search_report& common) {
    std::vector<crash_failure_report> reports;
    for (const bug_group& each : result.bugs) {
        const auto id = common.name_of(each);
        reports.push_back({each,
                           result.has_tried_all_kills,
                           {id},
                           common.replay_of(each),
                           id ? explain_line(common.invocation, *id, common.options.corpus) : ""});
    }
    return reports;
}

crash_search_result search(const session& invocation, const subject& target,
                           const crash_arguments& args, findings& store) {
    std::optional<known_bugs> skipped = skipped_bugs(invocation, target, args);
    progress_bar bar(args.progress);
    const auto show = [&](const progress& status) {
        bar.show(status);
        bar.log(grouped(status.trials) + " of " +
                counted(status.trials_total.value_or(0), "state") + ", " + grouped(status.failing) +
                " failing");
    };
    return search_crash_states({.target = target,
                                .isolation = isolation_of(args.workers),
                                .budget = args.budget.value_or(usual_crash_budget),
                                .keeps_going = args.keeps_going || args.budget.has_value(),
                                .skipped = skipped ? &*skipped : nullptr,
                                .base = args.base.get(),
                                .store = &store,
                                .on_progress = show},
                               args.states);
}

int run_crash_test(const session& invocation, crash_arguments args) {
    const subject target = crash_subject(invocation, args);
    if (args.prints) {
        print(args.json ? to_json(target.base) + "\n" : to_text(target.base));
        return exit_code::holds;
    }
    if (args.keeps_going && args.states.stops_at_first)
        throw failure("--keep-going, --stop-at-first: expected one of the two");
    check_files(args);
    if (const std::optional<int> code = begin_with_base(invocation, args)) return *code;
    findings store(target.app, isolation_of(args.workers),
                   {.corpus_file = args.corpus,
                    .save = !args.no_save,
                    .strategy = crash_strategy,
                    .seed = {},
                    .origin = {.inputs = args.states.inputs()}});
    const interruptions signal_guard;
    const crash_search_result result = search(invocation, target, args, store);
    refuse_failure_without_crash(result.undisturbed);
    const search_report common{invocation, args, target, result, store};
    const crash_report report{
        args, result, target, common, failure_reports(result, common), store.stored_ids()};
    if (args.json) {
        print_json(report);
    } else {
        print(result.leak ? format_nondeterminism(invocation, *result.leak, std::nullopt)
                          : format_report(report));
    }
    return common.finish("crash-test");
}

}  // namespace

void add_crash_test(declaration& parser, session& invocation) {
    invocation.run_whole_test = run_whole_crash_test;
    invocation.make_crash_source = make_crash_source;
    declaration command =
        parser.sub("crash-test", "Check each state in which a crash can leave a command's files",
                   "--setup 'echo old > a' --check 'test -s a' -- sed -i s/old/new/ a");
    auto& args = command.runs<crash_arguments>(invocation, run_crash_test);
    declare(command, static_cast<crash_test_options&>(args));
    command.duration({"--budget", "DURATION",
                      "Stop after this real time (default: 3m, or 20s after the first failure)"},
                     {1ms, 24h * 365}, args.budget);
    command.toggle("--stop-at-first", "Stop at the first failing state",
                   args.states.stops_at_first);
    declare_failures(command, args, "Use the whole budget after a failure too");
    declare_results(command, args);
    command.toggle("--verbose", "Print the counts and bounds after a failure too", args.is_verbose);
}

}  // namespace partita::cli
