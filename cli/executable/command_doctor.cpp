// `doctor`: runs a program or a cluster in the simulator and reports what it uses.

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <set>
#include <span>

#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/searches/search_options.hpp>
#include <engine/replaying/application_files.hpp>
#include <engine/replaying/input_files.hpp>
#include <engine/wording/json_report.hpp>
#include <engine/wording/layout.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/applications/processes.hpp>
#include <partita/applications/program_nodes.hpp>
#include <partita/processes/call_support.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/runtime/node.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/isolation.hpp>

#include "compose_keys.hpp"
#include "computer_check.hpp"
#include "program_commands.hpp"

namespace partita::cli {
namespace {

struct doctor_arguments {
    std::vector<std::string> command;
    std::vector<std::string> input;
    std::vector<std::string> set;
    duration time = 5s;
    worker_options workers;
    bool table = false;
    bool checks_only_keys = false;
    bool prints_cluster = false;
    bool is_verbose = false;
    bool json = false;
};

// ---- the table ---------------------------------------------------------------------------------

constexpr std::array<std::string_view, 4> support_levels{"complete", "partial", "ignored",
                                                         "refused"};

constexpr const char* table_introduction = R"(# Linux calls

What a [program](cluster-files.md) can ask of the simulated Linux. `partita doctor --table`
generates this page from the table that the simulator uses.

| level | meaning |
|---|---|
| complete | behaves as on Linux |
| partial | the note says what is missing |
| ignored | succeeds without an effect; the note says why that is harmless |
| refused | fails with the error in the note |

A trial that fails after a program has used the missing part of a row marked **gap** is
inconclusive, unless the undisturbed trial does the same and holds. No other row changes a verdict.
A call or an option that is not listed is refused. That is a gap only if Linux 5.10 knows it, which
is the release that a program sees.
)";

std::string table_row(const call_support& row) {
    std::string note = row.error.empty() ? "" : row.error + (row.note.empty() ? "" : ": ");
    for (const char each : row.note) {
        if (std::string_view("|*<").find(each) != std::string_view::npos) note += '\\';
        note += each;
    }
    return "| `" + std::string(row.name) + "` | " + std::string(row.level) +
           (row.is_harmless ? "" : ", **gap**") + " | " + note + " |\n";
}

/// Lists the complete rows of a subject that need no note in one paragraph, and the rest as a
/// table.
std::string subject_section(std::span<const call_support> rows) {
    constexpr std::size_t columns_max = 100;
    std::string text = "\n## " + std::string(rows.front().subject) + "\n";
    std::string complete = "\nComplete:";
    std::string others;
    for (const call_support& each : rows) {
        if (each.level != "complete" || !each.note.empty()) {
            others += table_row(each);
            continue;
        }
        const std::string item = "`" + std::string(each.name) + "`,";
        const std::size_t column = complete.size() - complete.rfind('\n');
        complete += (column + item.size() > columns_max ? "\n" : " ") + item;
    }
    if (complete.ends_with(',')) text += complete.substr(0, complete.size() - 1) + ".\n";
    return others.empty() ? text : text + "\n| call | level | note |\n|---|---|---|\n" + others;
}

std::string table_as_markdown(const std::vector<call_support>& rows) {
    std::string text = table_introduction;
    for (auto first = rows.begin(); first != rows.end();) {
        const auto last = std::find_if(first, rows.end(), [&](const call_support& it) {
            return it.subject != first->subject;
        });
        text += subject_section({first, last});
        first = last;
    }
    return text;
}

struct row_report : call_support {
    bool gap = !is_harmless;
};
PARTITA_PARTIAL_MESSAGE(row_report, subject, name, level, gap, error, note)

void print_table(bool is_json) {
    const std::vector<call_support> rows = supported_calls();
    if (!is_json) return print(table_as_markdown(rows));
    std::vector<row_report> reports;
    reports.reserve(rows.size());
    for (const call_support& each : rows) reports.push_back({each});
    print_json(reports);
}

// ---- one program -------------------------------------------------------------------------------

struct program_ending {
    std::int32_t status = 0;
    std::string text;
};
PARTITA_MESSAGE(program_ending, status, text)

class examined_process final : public process_actor {
   public:
    examined_process(const doctor_arguments& args, const settings& parameters)
        : process_actor({.command = args.command,
                         .hosts = {{"n1", node_id("n1")}},
                         .traces_calls = true,
                         .notes_limits = true,
                         .loops = loop_sites_in(parameters)}),
          input_(args.input) {}
    void on_start(context& self) override {
        process_actor::on_start(self);
        for (const std::string& line : input_) write_input(self, line + "\n");
    }

   private:
    void on_line(context&, output_stream, std::string_view) override {}
    void on_exit(context& self, int status, const std::string& description) override {
        self.note(program_ending{status, description});
    }
    std::vector<std::string> input_;
};

subject program_subject(const doctor_arguments& args) {
    if (!args.set.empty()) throw failure("--set: expected a cluster file, not a program");
    value_or_throw(check_program({args.command}));
    const application app =
        with_loop_sites(define_application("doctor")
                            .nodes({.least = 1, .most = 1, .usual = 1})
                            .bounds({.settle_max = args.time})
                            .on_start([&args](node& host, const settings& parameters) {
                                host.spawn_behaviour("process", std::make_unique<examined_process>(
                                                                    args, parameters));
                            }));
    return {app, undisturbed(app), {}};
}

subject cluster_subject(const session& invocation, const doctor_arguments& args) {
    if (!args.input.empty()) throw failure("--input: expected a program, not a cluster file");
    trial_options options;
    options.target = args.command.front();
    options.set = args.set;
    subject target = subject_of(invocation, options);
    // A generated workload has no operations but those of the steps.
    if (target.app.find_command("op") == nullptr) target.base.steps.clear();
    target.base.steps.emplace_back(wait_step{args.time});
    for (const std::string& each : {target.app.detail_parameter, target.app.limits_parameter})
        target.base.application.parameters[each] = "on";
    return target;
}

// ---- the report --------------------------------------------------------------------------------

struct gap_report {
    std::string node;
    std::string program;
    std::string call;
    std::string text;
    auto operator<=>(const gap_report&) const = default;
};
PARTITA_MESSAGE(gap_report, node, program, call, text)

constexpr std::string_view still_running = "is still running";

struct doctor_report {
    std::string verdict = "supported";
    std::string ending{still_running};
    std::uint64_t threads = 0;
    std::set<std::string> simulated;  ///< system calls
    std::set<std::string> absent;     ///< those that returned ENOSYS
    std::set<std::string> rows;       ///< of the table; also commands and options
    std::map<std::string, std::vector<std::string>> levels;  ///< the same, by level
    std::set<gap_report> gaps;
    std::set<std::string> crashes;
    std::set<std::string> limits;
    std::set<std::string> files;
    std::string uncontrolled{uncontrolled_in_programs};
    std::optional<std::vector<std::string>> notes;
    std::optional<std::map<std::string, std::string>> images;  ///< their digests, by machine
    std::optional<compose_report> compose;
    std::string computer;
};
PARTITA_MESSAGE(doctor_report, verdict, ending, threads, simulated, absent, rows, levels, gaps,
                crashes, limits, files, uncontrolled, notes, images, compose, computer)

void add_calls(const trace& events, doctor_report& report) {
    std::set<std::pair<node_id, std::uint32_t>> threads;
    for (const auto& [host, time, call] : events.notes<system_call>()) {
        threads.emplace(host, call.thread);
        (call.result == -ENOSYS ? report.absent : report.simulated).insert(call.name);
        const bool is_installed = call.path.starts_with("/usr/") || call.path.starts_with("/lib");
        if (call.name.starts_with("open") && call.result >= 0 && !is_installed)
            report.files.insert(escaped(masked_output(call.path)));
    }
    report.threads = threads.size();
    for (const auto& each : events.notes<row_use>()) report.rows.insert(each.value.name);
    for (const call_support& each : supported_calls()) {
        if (report.rows.contains(std::string(each.name)))
            report.levels[std::string(each.level)].emplace_back(each.name);
    }
    for (auto& [level, names] : report.levels) std::ranges::sort(names);
}

doctor_report report_of(const application& app, const trace& events) {
    doctor_report report;
    add_calls(events, report);
    for (const auto& each : events.notes<program_limit>()) report.limits.insert(each.value.text);
    for (const auto& [host, time, gap] : events.notes<program_gap>())
        report.gaps.insert({host_name(app.host_names, host), gap.program, gap.call, gap.text});
    for (const auto& [host, time, child] : events.notes<child_crash>()) {
        report.crashes.insert(child.program + " on " + host_name(app.host_names, host) +
                              " was killed by " + child.signal);
    }
    for (const traced_event& each : events.events()) {
        if (const auto problem = sanitizer_finding(app.host_names, events, each))
            report.crashes.insert(masked_prose(problem->explanation));
    }
    return report;
}

bool has_orphans(const outcome& result) { return !result.trace.notes<program_orphans>().empty(); }

/// Whether the processes that a program leaves behind are helpers, which end soon after it, as
/// Erlang's erl_child_setup does. A trial kills them at once, so a shell here waits for a while.
bool leaves_only_helpers(doctor_arguments args) {
    constexpr std::chrono::seconds patience{1};
    const std::string script = "\"$@\" && sleep " + std::to_string(patience.count());
    args.command.insert(args.command.begin(), {"/bin/sh", "-c", script, "sh"});
    args.time += patience;
    if (!check_program({args.command})) return false;
    const subject target = program_subject(args);
    const outcome result = run_isolated(target.app, target.base, isolation_of(args.workers));
    const auto endings = result.trace.notes<program_ending>();
    return !endings.empty() && endings.front().value.status == 0 && !has_orphans(result);
}

/// A server of a cluster file that becomes a daemon has exited, which is a violation. Another
/// command may have left a helper or a daemon, so it only gets a note.
void note_orphans(const application& app, const trace& events, doctor_report& report) {
    std::set<std::string> machines;
    for (const auto& each : events.notes<program_orphans>())
        machines.insert(host_name(app.host_names, each.node));
    if (machines.empty()) return;
    if (!report.notes) report.notes.emplace();
    report.notes->push_back("a command on " + joined(machines) +
                            " left other processes behind. If one is a "
                            "server, it needs a line `node`, and must stay in the foreground");
}

/// Sets the verdict and the ending of the first run, and returns the exit code.
int judge(const subject& target, const outcome& result, bool has_daemon, doctor_report& report) {
    if (target.app.file)
        report.ending = "the servers are still running, and all clients have ended";
    bool has_failed = !report.crashes.empty() || has_daemon;
    for (const auto& each : result.trace.notes<program_ending>()) {
        const bool is_plain_exit = each.value.status == 0 && !has_daemon;
        report.ending = is_plain_exit ? "exited with code 0" : each.value.text;
        has_failed = has_failed || each.value.status != 0;
    }
    if (result.violation) report.ending = result.violation->explanation;
    if (!report.gaps.empty()) {
        report.verdict = "unsupported";
        return exit_code::inconclusive;
    }
    // The watchdog or a bound says nothing about the program.
    const bool is_bound =
        result.violation && result.violation->kind != setup_failed &&
        has_kind(result, violation_kind::bound, violation_kind::no_success, violation_kind::setup,
                 violation_kind::idle_workload, violation_kind::untested_store);
    const bool is_cut_short = is_bound || may_kill_worker(result);
    if (has_failed || (result.violation && !is_cut_short)) {
        report.verdict = "failed";
        return exit_code::violated;
    }
    if (!is_cut_short) return exit_code::holds;
    report.verdict = "inconclusive";
    return exit_code::inconclusive;
}

constexpr std::size_t label_columns = 17;

void print_row(std::string_view label, const std::string& text) {
    if (!text.empty()) print(hanging(std::string(label) + ":", text, label_columns));
}

/// The command is not wrapped, so that it can be copied.
void print_advice(const session& invocation, const doctor_arguments& args, bool is_cluster,
                  const doctor_report& report) {
    const auto advise = [&](const std::string& purpose, std::vector<std::string> words) {
        words.insert(words.begin(), invocation.program);
        print_row("next", purpose);
        print(std::string(label_columns, ' ') + legible_command(words) + "\n");
    };
    const auto on_target = [&](std::vector<std::string> words) {
        for (const std::string& each : args.set) words.insert(words.end(), {"--set", each});
        if (!is_cluster) words.emplace_back("--");
        words.insert(words.end(), args.command.begin(), args.command.end());
        return words;
    };
    if (!args.input.empty()) {
        print_row("next",
                  "other commands give a program no input; run it as sh -c 'COMMAND < FILE'");
    } else if (report.verdict == "unsupported") {
        advise(
            "switch off the feature that needs the gap, if the program has such an option. "
            "If it works in spite of the gap, search it:",
            on_target({"explore"}));
    } else if (report.verdict == "nondeterministic") {
        print_row("next",
                  "check that no other process changes the files that the program reads, and that "
                  "it has no random instruction in code that is generated, copied or unnamed");
    } else if (report.verdict != "supported") {
        advise("read what it prints:", on_target({"run", "--live"}));
    } else if (report.ending == still_running && !report.simulated.contains("bind")) {
        advise("let it run to its end:", on_target({"run", "--live"}));
    } else if (report.ending == still_running) {
        advise("a server needs clients, so start a project for it:",
               {"new", "my-test", "--service"});
    } else {
        advise("search it for failures:", on_target({"explore"}));
    }
}

void print_problems(const doctor_report& report) {
    print_row("verdict", report.verdict);
    print_row("program", report.ending);
    for (const gap_report& each : report.gaps) {
        print_row("gap", each.call + ", used by " + each.program + " on " + each.node +
                             (each.text.empty() ? "" : ": " + each.text));
    }
    for (const std::string& each : report.crashes) print_row("child", each);
    for (const std::string& each : report.notes.value_or(std::vector<std::string>{}))
        print_row("note", each);
}

void print_details(const doctor_report& report) {
    for (const auto& [machine, digest] :
         report.images.value_or(std::map<std::string, std::string>{}))
        print_row("image", std::string(machine).append(" ").append(digest));
    print_row("computer", report.computer);
    print_row("threads", std::to_string(report.threads));
    const std::vector<call_support> calls = supported_calls();
    std::set<std::string> limits = report.limits;  // those that no row below repeats
    for (const std::string_view level : support_levels) {
        const auto names = report.levels.find(std::string(level));
        if (names == report.levels.end()) continue;
        if (level == support_levels.front()) {
            print_row(level, joined(names->second));
            continue;
        }
        for (const std::string& name : names->second) {
            const call_support& call = *std::ranges::find(calls, name, &call_support::name);
            const std::string note(call.note);
            const char* const separator = level == "partial" ? "; lacks: " : ": ";
            print_row(level, name + (call.error.empty() ? "" : " (" + call.error + ")") +
                                 (note.empty() ? "" : separator + note));
            limits.erase(name + ": " + note);
        }
    }
    for (const std::string& each : limits) print_row("limit", each);
    print_row("opens", joined(report.files));
    print_row("not controlled", report.uncontrolled);
}

/// Prints what needs no image. Returns an exit code if the command ends with that.
std::optional<int> examine_compose(const doctor_arguments& args,
                                   std::optional<compose_report>& keys) {
    const std::string& path = args.command.front();
    if (args.command.size() != 1 || !compose::is_compose_file(path)) {
        if (!args.checks_only_keys) return std::nullopt;
        throw failure(path + ": --keys expects a Compose file");
    }
    if (args.prints_cluster) {
        print(value_or_throw(compose::cluster_text_of(path).value()));
        return exit_code::holds;
    }
    const compose::translation file = value_or_throw(compose::translate_file(path));
    keys = report_keys(file);
    const bool ends = args.checks_only_keys || file.refusal();
    compose_report shown_keys = *keys;
    if (!args.is_verbose && !args.checks_only_keys) {
        shown_keys.honoured.clear();
        shown_keys.harmless.clear();
    }
    if (!args.json) print(format_keys(shown_keys, label_columns));
    if (args.json && ends) print_json(*keys);
    (void)value_or_throw(compose::cluster_text_of(path).value());  // throws the refusal
    return ends ? std::optional<int>(exit_code::holds) : std::nullopt;
}

/// The same as `explore --print`.
int print_description(const session& invocation, const doctor_arguments& args, bool is_cluster) {
    trial_options trial;
    trial.target = is_cluster ? args.command.front() : "program";
    trial.set = args.set;
    if (!is_cluster) trial.set.push_back("command=" + shell_line(args.command));
    const subject target = subject_of(invocation, trial);
    print(description_of(target, random_plan_of({}, target)));
    return exit_code::holds;
}

struct computer_report {
    std::string verdict = "supported";
    std::string computer;
};
PARTITA_MESSAGE(computer_report, verdict, computer)

int examine_computer(const session& invocation, const doctor_arguments& args) {
    if (!args.set.empty() || !args.input.empty() || args.checks_only_keys || args.prints_cluster)
        throw failure("doctor: expected a program or a cluster file for these options");
    const computer_report report{.computer = check_with_planted_race(invocation, args.workers)};
    if (args.json) {
        print_json(report);
    } else {
        print_row("verdict", report.verdict);
        print_row("computer", report.computer);
    }
    return exit_code::holds;
}

int examine(const session& invocation, const doctor_arguments& args) {
    if (args.table) {
        if (!args.command.empty() || !args.set.empty() || !args.input.empty())
            throw failure("--table: expected no program, --set or --input");
        print_table(args.json);
        return exit_code::holds;
    }
    if (args.command.empty()) return examine_computer(invocation, args);
    if (args.prints_cluster && (args.json || args.checks_only_keys))
        throw failure("--print: expected no --json or --keys");
    std::optional<compose_report> keys;
    if (const auto code = examine_compose(args, keys)) return *code;
    const bool is_cluster = args.command.size() == 1 &&
                            application_in_file(invocation, args.command.front()) != nullptr;
    if (args.prints_cluster) return print_description(invocation, args, is_cluster);
    subject target = is_cluster ? cluster_subject(invocation, args) : program_subject(args);
    std::string computer = check_with_planted_race(invocation, args.workers);
    const auto run_once = [&] {
        return run_isolated(target.app, target.base, isolation_of(args.workers));
    };
    const outcome first = run_once();
    refuse_bad_input(first);
    doctor_report report = report_of(target.app, first.trace);
    const auto images = images_of(target.app, target.base);
    report.images = only_if(!images.empty(), images);
    report.notes = remarks_in(target.app);
    report.compose = std::move(keys);
    report.computer = std::move(computer);
    if (is_cluster) note_orphans(target.app, first.trace, report);
    const bool has_daemon = !is_cluster && has_orphans(first) && !leaves_only_helpers(args);
    int code = judge(target, first, has_daemon, report);
    // Real time finds the sites of loops, so the second run begins with those of the first.
    for (const auto& [name, value] : first.amendments)
        target.base.application.parameters[name] = value;
    const auto difference =
        may_kill_worker(first) ? std::nullopt : first_divergence(first.trace, run_once().trace);
    if (difference) {
        report.verdict = "nondeterministic";
        report.ending =
            "differs in a second run: " + difference->first + ", then " + difference->second;
        code = exit_code::nondeterministic;
    }
    if (args.json) {
        print_json(report);
    } else {
        print_problems(report);
        if (args.is_verbose) print_details(report);
        print_advice(invocation, args, is_cluster, report);
    }
    return code;
}

}  // namespace

void add_doctor(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("doctor", "Check whether a program or a cluster can run in the simulator",
                   "-- redis-server --port 7000");
    auto& args = command.runs<doctor_arguments>(invocation, examine);
    command.words(
        {"PROGRAM", "",
         "A cluster or Compose file, or -- PROGRAM ARGS; without one, checks only this computer"},
        args.command);
    command.words({"--input", "LINE", "A line for its standard input; may be repeated"},
                  args.input);
    command.words({"--set", "NAME=VALUE", "A parameter of the cluster; may be repeated"}, args.set);
    command.duration({"--for", "DURATION", "Virtual time to run it for (default: 5s)"}, {1ms, 1h},
                     args.time);
    command.toggle("--table", "Print the table of all simulated calls, by default as Markdown",
                   args.table);
    command.toggle("--keys", "Only say which keys of a Compose file are honoured; needs no image",
                   args.checks_only_keys);
    command.toggle("--print",
                   "Only print the description, such as the cluster file of a Compose file",
                   args.prints_cluster);
    declare(command, args.workers, false);
    command.toggle("--verbose", "Also list the calls, files and keys that work", args.is_verbose);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
