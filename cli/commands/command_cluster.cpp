#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/workers/messages.hpp>

#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/real_cluster/cluster_venue.hpp>
#include <cli/recordings/recording.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/site_check.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct cluster_arguments {
    trial_options trial;
    std::vector<std::string> parameters;
    std::optional<std::string> record;
    duration watchdog = 10s;
    bool trace = false;
    bool json = false;
    bool no_color = false;
};

/// A trial on real nodes, and how many processes it took.
struct cluster_run {
    outcome trial;
    std::size_t processes = 0;
};

cluster_run run_cluster(const subject& target, const cluster_arguments& args) {
    const interruptions signal_guard;
    const std::optional<std::string>& record = args.record;
    cluster_run result;
    cluster_venue cluster(target.app, target.base, args.watchdog);
    cluster.start();
    result.trial = drive(target.app, target.base, cluster);
    result.trial.met = cluster.met();
    for (std::size_t index = 0; index < result.trial.met.size(); ++index) {
        // Real nodes always keep their backlogs.
        if (is_site_of(site_place::backlog, target.base.deviations.at(index).site.parts()))
            result.trial.met[index] = true;
    }
    result.processes = cluster.incarnations();
    if (record && interruptions::came() == 0) {
        const std::string text = to_json(recording_of(target.base, result.trial, cluster.all(),
                                                      cluster.step_times(), cluster.over()));
        const std::size_t bytes_max = parse_bounds{}.bytes_max;
        if (text.size() > bytes_max) {
            throw failure(*record + ": the recording has " + std::to_string(text.size()) +
                          " bytes, expected at most " + std::to_string(bytes_max));
        }
        write_file(*record, text);
    }
    return result;
}

struct cluster_report : outcome_fields {
    std::size_t processes = 0;
    partita::verdict simulated_verdict{};
    bool differs_from_simulation = false;
    std::uint64_t events = result.counters.events;
    duration real_time_ns = result.counters.virtual_time;
};
PARTITA_PARTIAL_MESSAGE(cluster_report, application, verdict, violation, history, events,
                        real_time_ns, processes, not_met, simulated_verdict,
                        differs_from_simulation, schedule, trace)

bool has_same_end(const outcome& one, const outcome& other) {
    return one.verdict == other.verdict &&
           (!one.violation || one.violation->kind == other.violation.value().kind);
}

/// Requires: the two trials end differently.
std::string format_difference(const subject& target, const outcome& real, const outcome& simulated,
                              const isolation_options& isolation) {
    std::string text =
        "differs from the simulation, whose verdict is: " +
        std::string(to_text(simulated.verdict)) +
        (simulated.violation ? " (" + legible(simulated.violation->kind) + ")\n" : "\n");
    schedule with_backlogs = target.base;
    std::string lines;
    for (const std::string_view label : simulated.sites) {
        if (!is_site_of(site_place::backlog, label)) continue;
        const deviation line{"deliver", site_label(label), {}};
        if (std::ranges::count(with_backlogs.deviations, line) != 0) continue;
        with_backlogs.deviations.push_back(line);
        lines += "    " + to_text(line) + "\n";
    }
    if (!lines.empty() && has_same_end(run_isolated(target.app, with_backlogs, isolation), real))
        text += "the simulation agrees if its messages also reach a restarted node:\n" + lines;
    return text;
}

/// Returns the command that replays the recording, or else one that simulates the schedule if
/// that has the same result.
std::string replay_command(const session& invocation, const subject& target, bool differs,
                           const cluster_arguments& args) {
    if (args.record)
        return "replay: " + legible_command({invocation.program, "replay", *args.record}) + "\n";
    return differs ? "to replay, run with --record FILE\n"
                   : run_line(invocation, target, target.base);
}

/// Real nodes use the local disk, where no faults are injected.
void warn_of_unsupported_faults(const schedule& input) {
    std::vector<std::string> lines;
    for (const step& each : input.steps) {
        const auto* const words = std::get_if<fault_step>(&each);
        const auto fault = words == nullptr ? std::nullopt : std::optional(parse_fault(*words));
        if (fault && *fault && (*fault)->acts<on_disk>()) lines.push_back(to_text(each));
    }
    for (const deviation& each : input.deviations) {
        if (is_site_of(site_place::disk, each.site.text())) lines.push_back(to_text(each));
        if (each.action == "hold" && is_site_of(site_place::local, each.site.text()))
            complain("'" + to_text(each) + "' has no effect: a real node holds no local events");
        if (depends_on_other_node(each))
            complain("'" + to_text(each) + "': a real node cannot observe another node's events");
    }
    for (const std::string& line : lines)
        complain("'" + line + "' has no effect: real nodes use the disk of this machine");
}

int cluster_command(const session& invocation, cluster_arguments args) {
    args.trial.set.insert(args.trial.set.end(), args.parameters.begin(), args.parameters.end());
    const subject target = subject_of(invocation, args.trial);
    if (target.app.outside_nodes) throw failure(target.app.name + " runs only in simulation");
    if (target.app.script) {
        throw failure(target.app.name +
                      " has a script, which may read the trace during the trial; real nodes report "
                      "their traces only at the end");
    }
    for (const step& each : target.base.steps) {
        if (std::holds_alternative<check_step>(each)) {
            throw failure("'" + to_text(each) +
                          "': a cluster checks properties at the end only, when the nodes report "
                          "their traces");
        }
    }
    const bool compares = target.has_expectations();
    const auto shows_notes = [](const scenario_block& block) {
        return std::ranges::count(block.directives, scenario_directive::kind::shows_notes,
                                  &scenario_directive::what) != 0;
    };
    if (compares && std::ranges::any_of(target.story->blocks, shows_notes))
        throw failure("'show notes': the notes of real nodes have no fixed order; use run");
    if (args.record) check_distinct(*args.record, args.trial.file.value_or(args.trial.target));
    warn_of_unsupported_faults(target.base);
    const cluster_run result = run_cluster(target, args);
    if (interruptions::came() != 0) interruptions::obey();
    process_runner trials(target.app, {}, {});
    value_or_throw(check_message_types(target.app, target.base, result.trial, trials));
    const int code = exit_code_of_run(target, result.trial);
    const isolation_options isolation = isolation_of({.watchdog = args.watchdog});
    const outcome simulated = run_isolated(target.app, target.base, isolation);
    const bool differs = !has_same_end(result.trial, simulated);
    if (args.json) {
        print_json(cluster_report{
            {target.base, result.trial, args.trace}, result.processes, simulated.verdict, differs});
        return code;
    }
    std::string table;
    if (args.trace)
        table = table_of(target.app, target.base, result.trial, table_for_output(args.no_color));
    print_with_table(
        compares ? table + format_scenario(*target.story, result.trial)
                 : format_trial(target.app, result.trial, target.base, table, result.processes));
    if (differs) print(format_difference(target, result.trial, simulated, isolation));
    if (!compares && code != exit_code::holds)
        print(replay_command(invocation, target, differs, args));
    return code;
}

}  // namespace

void add_cluster(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("cluster", "Run one trial with one process per node, connected over TCP",
                   "lampson-2pc --nodes 3 --record run.json");
    auto& args = command.runs<cluster_arguments>(invocation, cluster_command);
    args.trial.files = true;
    declare(command, args.trial);
    command.describe("TARGET", "An application of actors (see list), or a schedule file");
    command.describe("--latency", "Kept in the schedule; real links have their own latency");
    command.words({"PARAM", "", "Parameters of the application, NAME=VALUE"}, args.parameters);
    command.output({"--record", "FILE", "Record the trial for replay in simulation"}, args.record);
    command.duration(
        {"--watchdog", "DURATION", "Processor time after which a node hangs (default: 10s)"},
        {1ms, 24h}, args.watchdog);
    command.toggle("--trace", "Print the trace as a table with one column per node", args.trace);
    command.toggle("--json", "Print JSON", args.json);
    command.toggle("--no-color", "Disable colours", args.no_color);
}

}  // namespace partita::cli
