// `partita logs`: what the programs of a trial have printed, with its faults and operations.
#include <algorithm>
#include <utility>

#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/replay_text.hpp>
#include <cli/report/terminal.hpp>
#include <cli/why/page.hpp>
#include <engine/explaining/diagnosis.hpp>
#include <engine/replaying/replaying.hpp>
#include <engine/wording/layout.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/sim/event_groups.hpp>

#include "commands.hpp"

namespace partita::cli {
namespace {

struct logs_arguments {
    std::string target;
    std::vector<std::string> nodes;
    worker_options workers;
    std::string corpus;
    bool json = false;
};

struct log_entry {
    time_point at_ns;
    std::string_view kind;  ///< `output`, `fault`, `operation` or `note`
    std::string node;       ///< empty for a fault of several nodes
    std::size_t event = 0;  ///< for output, the last event before it
    std::string text;
};
PARTITA_MESSAGE(log_entry, at_ns, kind, node, event, text)

std::vector<log_entry> entries_of(const timeline& run) {
    using enum event_kind;
    std::vector<bool> is_operation(run.events.size() + 1);
    for (const auto& [call, response] : run.operation_ends)
        is_operation[call] = is_operation[response] = true;
    std::vector<log_entry> entries;
    auto line = run.lines.begin();
    const auto add_lines_before = [&](std::size_t number) {
        for (; line != run.lines.end() && line->events_before < number; ++line) {
            entries.push_back({line->at, "output", run.columns[line->column].name,
                               line->events_before, line->text});
        }
    };
    bool has_fault = false;  // since the faults last ended
    for (const timeline_event& each : run.events) {
        add_lines_before(each.number);
        const bool is_fault =
            is_one_of(each.kind, fault, crash, restart, pause, resume, disk_fault) ||
            (!each.request.empty() && (each.arrow == "late" || each.arrow == "lost"));
        // The faults also end after the last step, which can be before any has begun.
        const bool is_end = each.reason == "resolve_all";
        if (is_end && !std::exchange(has_fault, false)) continue;
        const bool ends_fault = is_one_of(each.kind, restart, resume) || each.reason == "heal" ||
                                each.reason.starts_with("resolve_all");
        has_fault = has_fault || (is_fault && !ends_fault);
        const bool is_note = each.kind == note && !each.clause.empty();
        if (!is_operation[each.number] &&
            ((!is_fault && !is_note) || each.minor || each.restarts_at_once))
            continue;
        const auto column = each.kind == fault ? each.subject : each.column;
        entries.push_back({each.at,
                           is_fault  ? "fault"
                           : is_note ? "note"
                                     : "operation",
                           column ? run.columns[*column].name : "", each.number,
                           each.clause.empty() ? each.sentence() : each.clause});
    }
    add_lines_before(SIZE_MAX);
    return entries;
}

std::string text_of(const std::vector<log_entry>& entries) {
    constexpr int decimals = 6;
    constexpr std::size_t time_width = 12;
    std::size_t node_width = 0;
    for (const log_entry& each : entries) node_width = std::max(node_width, each.node.size() + 1);
    std::string text;
    for (const log_entry& each : entries) {
        const double seconds = std::chrono::duration<double>(each.at_ns.time_since_epoch()).count();
        const bool is_output = each.kind == "output";
        text +=
            padded(with_decimals(seconds, decimals), time_width) + padded(each.node, node_width) +
            (is_output              ? "| "
             : each.kind == "fault" ? "! "
                                    : "> ") +
            each.text + (is_output ? "" : "  (event " + std::to_string(each.event) + ")") + "\n";
    }
    return text;
}

int show_logs(const session& invocation, const logs_arguments& args) {
    const isolation_options isolation = isolation_of(args.workers);
    const stored_schedule input = find_schedule(args.target, args.corpus);
    const replayed replay = replay_stored(invocation, input, isolation, 0);
    const why_subject trial = replayed_subject(invocation, input, replay, args.corpus, isolation);
    const outcome result = run_isolated(trial.app, trial.schedule, isolation);
    refuse_bad_input(result);
    const timeline run = timeline_of(trial.app, trial.schedule, result);
    std::vector<std::string> names;
    for (const timeline_column& each : run.columns) {
        if (!each.client) names.push_back(each.name);
    }
    for (const std::string& each : args.nodes) {
        if (std::ranges::count(names, each) == 0)
            throw failure(
                fail_unknown("--node: unknown node '" + each + "'", names).value().message);
    }
    std::ranges::for_each(trial.notices, complain);
    if (result.is_output_cut)
        complain("the programs have printed more than 64 MiB; the rest is left out");
    std::vector<log_entry> entries = entries_of(run);
    std::erase_if(entries, [&](const log_entry& it) {
        return !args.nodes.empty() && it.kind != "fault" &&
               std::ranges::count(args.nodes, it.node) == 0;
    });
    if (args.json) {
        print_json(entries);
    } else {
        print(text_of(entries));
    }
    return exit_code_of(replay);
}

}  // namespace

void add_logs(declaration& parser, session& invocation) {
    declaration command = parser.sub(
        "logs", "Print the logs of all nodes in virtual time, with faults and operations", "3f9c");
    auto& args = command.runs<logs_arguments>(invocation, show_logs);
    command.path({"ID|FILE", "", "A counterexample, a schedule file or a cluster file", true},
                 args.target);
    command.words({"--node", "NAME", "Only this node and the faults; may be repeated"}, args.nodes);
    declare(command, args.workers, false);
    declare_corpus(command, args.corpus);
    command.toggle("--json", "Print JSON: an array of entries", args.json);
}

}  // namespace partita::cli
