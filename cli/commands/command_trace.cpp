#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/replay_text.hpp>
#include <cli/report/terminal.hpp>
#include <engine/explaining/disks/call_text.hpp>
#include <engine/explaining/disks/recorded_trial.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/sim/masked_events.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct trace_arguments {
    trial_options trial;
    worker_options workers;
    std::string corpus;
    bool lines = false;
    bool all = false;
    bool json = false;
    bool no_color = false;
};

/// An application or a file, or else the id of a counterexample.
subject find_subject(const session& invocation, const trace_arguments& args) {
    const std::string& target = args.trial.target;
    if (find_application(invocation, target) || is_file(target))
        return subject_of(invocation, args.trial);
    stored_schedule input = find_schedule(target, args.corpus);
    value_or_throw(resolve(invocation, input));
    value_or_throw(check_schedule(*input.app, input.schedule));
    return {*input.app, input.schedule, {}};
}

int show_trace(const session& invocation, const trace_arguments& args) {
    const subject target = find_subject(invocation, args);
    const isolation_options isolation = isolation_of(args.workers);
    const outcome result = run_isolated(target.app, target.base, isolation);
    const std::optional<file_log> log = file_log_of(target.app, target.base, result, isolation);
    const disk_events events(result.trace, log);
    if (args.json) {
        print_json(events);
    } else if (args.lines) {
        for (const traced_event& each : result.trace.events()) {
            const std::string details = events.details_of(each);
            print(masked_line(result.trace, each) + (details.empty() ? "" : " " + details) + "\n");
        }
    } else {
        table_options options = events.with_details(table_for_output(args.no_color));
        options.all = args.all;
        print_with_table(table_of(target.app, target.base, result, options));
    }
    return exit_code_of(result.verdict);
}

}  // namespace

void add_trace(declaration& parser, session& invocation) {
    declaration command = parser.sub("trace", "Print the trace of a trial with one column per node",
                                     "lampson-2pc --with 'omit n1 -> n2 commit #1'");
    auto& args = command.runs<trace_arguments>(invocation, show_trace);
    args.trial.files = true;
    declare(command, args.trial);
    command.describe("TARGET",
                     "A counterexample, an application (see list), a cluster file, a schedule "
                     "file, or -- PROGRAM ARGS");
    declare(command, args.workers, false);
    declare_corpus(command, args.corpus);
    command.toggle("--lines", "Print all events, one per line", args.lines);
    declare_all_events(command, args.all);
    command.toggle("--json", "Print JSON: an array of events", args.json);
    command.toggle("--no-color", "Disable colours", args.no_color);
}

}  // namespace partita::cli
