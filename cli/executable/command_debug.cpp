// `partita debug`: replays a trial of programs to an event, and examines one node there.
#include <sys/wait.h>

#include <algorithm>
#include <filesystem>
#include <iostream>

#include <cli/debug/bug_folder.hpp>
#include <cli/debug/core_file.hpp>
#include <cli/debug/disk_export.hpp>
#include <cli/debug/gdb_launcher.hpp>
#include <cli/debug/gdb_server.hpp>
#include <cli/debug/moment_finder.hpp>
#include <cli/debug/process_memory.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/why/page.hpp>
#include <engine/explaining/diagnosis.hpp>
#include <engine/explaining/disks/recorded_trial.hpp>
#include <engine/replaying/replaying.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/processes/call_support.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/trial_resources.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/live_trial.hpp>
#include <partita/trials/system_kind.hpp>

#include "program_commands.hpp"

namespace partita::cli {
namespace {

struct debug_arguments {
    std::string target;
    std::optional<std::string> node;
    std::optional<std::uint64_t> event;
    std::optional<std::string> process;
    std::optional<std::string> core;
    std::optional<std::string> files;
    std::optional<std::string> shell;
    std::optional<std::string> folder;
    gdb_options gdb;
    worker_options workers;
    std::string corpus;

    [[nodiscard]] bool uses_gdb() const { return !core && !files && !shell; }
};

void check_debug_arguments(const debug_arguments& args) {
    if (args.folder && (!args.uses_gdb() || args.event || args.process || args.gdb.socket ||
                        args.gdb.is_batch || !args.gdb.commands.empty()))
        throw failure("--export: expected no other option of debug but --node");
    if (args.folder) check_export_directory(*args.folder);
    if (!args.uses_gdb() && (args.gdb.socket || args.gdb.is_batch || !args.gdb.commands.empty()))
        throw failure(
            "--ex, --batch and --listen are for gdb: expected no --core, --files or --shell");
    if (args.gdb.socket && (args.gdb.is_batch || !args.gdb.commands.empty()))
        throw failure("--listen starts no gdb: expected no --ex or --batch");
    if (args.process && !args.core && !args.uses_gdb())
        throw failure("--process: expected it only for gdb or --core");
    if (args.shell && args.core)
        throw failure("--shell changes the node: expected no --core with it");
    if (args.files) check_export_directory(*args.files);
}

/// By default the event that shows the violation, and its node.
trial_moment select_moment(const why_subject& trial, const outcome& result,
                           const debug_arguments& args) {
    const std::span<const traced_event> events = result.trace.events();
    std::uint64_t number = args.event.value_or(result.citation.event);
    if (number > events.size())
        throw failure("--at " + std::to_string(number) + ": the trial has " +
                      counted(events.size(), "event"));
    if (number == 0 && !args.node)
        throw failure("expected --node or --at: no single event shows the result");
    if (number == 0) number = events.size();
    const traced_event& event = events[number - 1];
    if (!args.node) {
        if (event.kind == event_kind::fault && event.subject == node_id{})
            throw failure("expected --node: event " + std::to_string(number) +
                          " is a fault of several nodes");
        return moment_in(result.trace, event.kind == event_kind::fault ? event.subject : event.node,
                         number);
    }
    const settings config = value_or_throw(settings_of(trial.app, trial.schedule.application));
    std::vector<node_id> nodes = nodes_of(config);
    if (trial.app.outside_nodes)
        std::ranges::copy(trial.app.outside_nodes(config), std::back_inserter(nodes));
    std::vector<std::string> names;
    for (const node_id each : nodes) {
        names.push_back(host_name(trial.app.host_names, each));
        if (names.back() == *args.node || each.name() == *args.node)
            return moment_in(result.trace, each, number);
    }
    throw failure(fail_unknown("--node: unknown node '" + *args.node + "'", names).value().message);
}

/// By default the process that has stopped, or else the first one that does more than wait for a
/// child, as a shell does.
inspected_process select_process(const std::vector<inspected_process>& all, const thread_stop* stop,
                                 const std::optional<std::string>& name) {
    const auto describe = [](const inspected_process& it) {
        return legible(it.name) + " (" + std::to_string(it.id) + ")";
    };
    auto process = std::ranges::find_if(all, [&](const inspected_process& it) {
        if (name) return it.name == *name || std::to_string(it.id) == *name;
        return stop != nullptr ? it.id == stop->process
                               : !std::ranges::all_of(it.threads, &inspected_thread::awaits_child);
    });
    if (process == all.end() && name)
        throw failure("--process " + *name + ": expected one of " + joined_names(all, describe));
    if (process == all.end()) process = all.begin();
    if (!process_memory(process->real_id).is_open())
        throw failure("this system forbids a process to read the memory of its children (ptrace)");
    if (all.size() > 1 && !name)
        complain("examining " + describe(*process) + "; --process selects among " +
                 joined_names(all, describe));
    return *process;
}

/// Does what the arguments ask for, during one run of the trial in this process.
class examination {
   public:
    examination(const why_subject& trial, const trial_moment& moment, const debug_arguments& args)
        : trial_(trial),
          args_(args),
          finder_(moment),
          place_(host_name(trial.app.host_names, moment.node) + " at event " +
                 std::to_string(moment.event)) {
        if (args.uses_gdb()) {
            launcher_.emplace(
                args.gdb, std::filesystem::absolute(trial.app.file ? trial.app.file->path : "file")
                              .parent_path());
        }
        if (args.files || args.shell)
            finder_.at_event = [this](inspected_machine& it) { guard([&] { at_event(it); }); };
        if (args.core || args.uses_gdb()) {
            finder_.at_halt = [this](inspected_machine& machine, const thread_stop* stop) {
                guard([&] { at_halt(machine, stop); });
            };
        }
    }

    /// Throws failure if the moment did not come or the examination has failed.
    outcome run() {
        application app = trial_.app;
        app.start = [&](node& here, const settings& config) {
            here.resources()->inspector = &finder_;
            trial_.app.start(here, config);
        };
        // The command of --shell may outlast the trial.
        app.epilogue = [&](live_trial& trial, const settings& config) {
            if (trial_.app.epilogue) trial_.app.epilogue(trial, config);
            if (args_.shell)
                (void)trial.control()->run_until([this] { return shell_status_.has_value(); },
                                                 std::chrono::minutes(5));
        };
        outcome result =
            partita::run(app, trial_.schedule, {.record_sites = false, .listener = &finder_});
        server_.reset();
        launcher_.reset();
        if (problem_) throw failure(*problem_);
        if (finder_.at_event || finder_.at_halt)
            throw failure(place_ + " has no process, nor later in the trial");
        if (args_.shell && !shell_status_)
            throw failure("--shell: the command did not end before its node or the trial did");
        return result;
    }

    [[nodiscard]] std::optional<int> shell_status() const { return shell_status_; }

   private:
    /// An exception must not reach the trial, which would take it for the application's.
    void guard(const std::function<void()>& action) try { action(); } catch (const failure& error) {
        problem_ = error.what();
    }

    void at_event(inspected_machine& machine) {
        if (args_.files) {
            const std::size_t count = export_disk(machine.disk(), *args_.files);
            complain(*args_.files + " has " + counted(count, "file") + " of " + place_ +
                     (count == 0 && !args_.node ? "; --node selects another node" : ""));
        }
        if (!args_.shell) return;
        const auto on_line = [](output_stream stream, std::string_view line) {
            if (stream == output_stream::standard_output) return print(masked_output(line) + "\n");
            complain(legible(masked_output(line)));
        };
        machine.run_command({{"/bin/sh", "-c", *args_.shell},
                             on_line,
                             [this](const program_end& end) { shell_status_ = end.status; }});
    }

    void at_halt(inspected_machine& machine, const thread_stop* stop) {
        inspected_process process = select_process(machine.processes(), stop, args_.process);
        const bool is_stopped = stop != nullptr && stop->process == process.id;
        const std::int32_t thread = is_stopped ? stop->thread : process.threads.front().id;
        const int signal = is_stopped ? WTERMSIG(stop->status) : 0;
        if (args_.core) {
            write_core(*args_.core, process, thread, signal);
            return complain(*args_.core + " is " + place_ + ": " +
                            legible_command({"gdb", process.executable, *args_.core}));
        }
        complain("stopped in " + legible(process.name) + " on " + place_);
        const int socket = launcher_->connect(process);
        server_.emplace(socket, machine, std::move(process), thread, signal);
        finder_.afterwards = [this](const thread_stop* next) {
            return next != nullptr ? server_->on_stop(*next) : server_->on_idle();
        };
        finder_.at_shutdown = [this] {
            server_->end("The node has lost power, or the trial has ended.");
        };
        server_->serve();
        if (is_stopped && stop->reason == thread_stop::cause::dying)
            server_->end_process(stop->status);
    }

    const why_subject& trial_;
    const debug_arguments& args_;
    moment_finder finder_;
    std::string place_;
    std::optional<gdb_launcher> launcher_;
    std::optional<gdb_server> server_;
    std::optional<int> shell_status_;
    std::optional<std::string> problem_;
};

int debug_trial(const session& invocation, const debug_arguments& args) {
    check_debug_arguments(args);
    const isolation_options isolation = isolation_of(args.workers);
    const stored_schedule input = find_schedule(args.target, args.corpus);
    const replayed replay = replay_stored(invocation, input, isolation, 0);
    why_subject trial = replayed_subject(invocation, input, replay, args.corpus, isolation);
    if (!detail::system_of(trial.app).wording.is_debugged_remotely) {
        throw failure(trial.app.name + " consists of actors: use gdb --args " + invocation.program +
                      " replay " + args.target + " --until EVENT");
    }
    if (!has_single_steps())
        throw failure("debug: Partita has no debugger for programs on " +
                      std::string(processor_name()) + "; use `why`, or `replay --trace`");
    std::ranges::for_each(trial.notices, complain);
    const outcome first = run_isolated(trial.app, trial.schedule, isolation);
    refuse_bad_input(first);
    // The examined run must not start again to add the site of a loop.
    trial.schedule = amended(trial.schedule, first);
    if (args.folder) {
        exported_trial subject{trial.app, trial.schedule, first, isolation};
        if (args.node) subject.node = select_moment(trial, first, args).node;
        complain(export_bug_folder(subject, *args.folder));
        return exit_code::holds;
    }
    examination session(trial, select_moment(trial, first, args), args);
    const outcome result = session.run();
    if (const auto status = session.shell_status()) return *status;
    const bool is_same = result.trace_hash == first.trace_hash;
    complain("the trial has ended with the trace hash " + to_hex(result.trace_hash) +
             (is_same ? ", as without the debugger"
                      : ", but without the debugger it has " + to_hex(first.trace_hash)));
    return is_same ? exit_code::holds : exit_code::nondeterministic;
}

}  // namespace

void add_debug(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("debug", "Stop a program of a counterexample in gdb, or export its state",
                   "3f9c --node payments --at 120");
    auto& args = command.runs<debug_arguments>(invocation, debug_trial);
    command.path({"ID|FILE", "", "A counterexample, a schedule file or a cluster file", true},
                 args.target);
    command.word({"--node", "NAME", "The node to examine (default: that of the event)"}, args.node);
    command.number({"--at", "EVENT", "A number from why or logs (default: the violation)"},
                   {1, UINT64_MAX}, args.event);
    command.word({"--process", "NAME|ID", "One of several processes of the node"}, args.process);
    command.words({"--ex", "COMMAND", "A command for gdb; may be repeated"}, args.gdb.commands);
    command.toggle("--batch", "End gdb after those commands", args.gdb.is_batch);
    command.word(
        {"--listen", "SOCKET", "Wait for a debugger on this Unix socket instead of starting gdb"},
        args.gdb.socket);
    command.output({"--core", "FILE", "Write a core file instead"}, args.core,
                   "\x7f"
                   "ELF");
    command.word({"--files", "DIR", "Export the files that the node has written instead"},
                 args.files);
    command.word({"--export", "DIR",
                  "Write a folder that shows a failure after a crash on Linux, without Partita"},
                 args.folder);
    command.word({"--shell", "COMMAND",
                  "Run a shell command in the node instead, and discard the rest of the trial"},
                 args.shell);
    declare(command, args.workers, false);
    declare_corpus(command, args.corpus);
}

}  // namespace partita::cli
