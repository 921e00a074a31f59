// `doctor`: runs one program in the simulator and reports what it uses.

#include <cerrno>
#include <set>

#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/json_report.hpp>
#include <cli/report/layout.hpp>
#include <cli/report/terminal.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/runtime/node.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/isolation.hpp>

#include "program_commands.hpp"

namespace partita::cli {
namespace {

struct doctor_arguments {
    std::vector<std::string> command;
    std::vector<std::string> input;
    duration time = 5s;
    worker_options workers;
    bool json = false;
};

struct doctor_report {
    std::string verdict = "supported";
    std::string ending = "is still running";
    std::uint64_t threads = 0;
    std::set<std::string> simulated;
    std::set<std::string> absent;
    std::set<std::string> limits;
    std::set<std::string> files;
    std::string uncontrolled{uncontrolled_in_programs};
};
PARTITA_MESSAGE(doctor_report, verdict, ending, threads, simulated, absent, limits, files,
                uncontrolled)

struct program_ending {
    std::int32_t status = 0;
    std::string text;
};
PARTITA_MESSAGE(program_ending, status, text)

class examined_process final : public process_actor {
   public:
    explicit examined_process(const doctor_arguments& args)
        : process_actor(
              {.command = args.command, .hosts = {{"n1", node_id("n1")}}, .traces_calls = true}),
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

doctor_report report_of(const trace& events) {
    doctor_report report;
    std::set<std::uint32_t> threads;
    for (const auto& [host, time, call] : events.notes<system_call>()) {
        threads.insert(call.thread);
        (call.result == -ENOSYS ? report.absent : report.simulated).insert(call.name);
        const bool is_installed = call.path.starts_with("/usr/") || call.path.starts_with("/lib");
        if (call.name.starts_with("open") && call.result >= 0 && !is_installed)
            report.files.insert(escaped(call.path));
    }
    report.threads = threads.size();
    for (const auto& each : events.notes<program_limit>()) report.limits.insert(each.value.text);
    for (const auto& each : events.notes<program_ending>()) {
        report.ending = each.value.text;
        if (each.value.status != 0) report.verdict = "failed";
    }
    return report;
}

void print_report(const doctor_report& report) {
    const auto row = [](const std::string& label, const std::string& text) {
        if (!text.empty()) print(hanging(label + ":", text, 17));
    };
    row("verdict", report.verdict);
    row("program", report.ending);
    row("threads", std::to_string(report.threads));
    row("simulated", joined(report.simulated));
    row("absent (ENOSYS)", joined(report.absent));
    for (const std::string& each : report.limits) row("limit", each);
    row("opens", joined(report.files));
    row("not controlled", report.uncontrolled);
}

int examine(const doctor_arguments& args) {
    value_or_throw(check_program({args.command}));
    const application target =
        define_application("doctor")
            .nodes({.least = 1, .most = 1, .usual = 1})
            .bounds({.settle_max = args.time})
            .on_start([&](node& host, const settings&) {
                host.spawn_behaviour("process", std::make_unique<examined_process>(args));
            });
    const auto run_once = [&] {
        return run_isolated(target, undisturbed(target), isolation_of(args.workers));
    };
    const outcome first = run_once();
    doctor_report report = report_of(first.trace);
    int code = report.verdict == "failed" ? exit_code::violated : exit_code::holds;
    if (first.violation) {
        report.verdict = "unsupported";
        report.ending = first.violation->explanation;
        code = exit_code::inconclusive;
    } else if (const auto difference = first_divergence(first.trace, run_once().trace)) {
        report.verdict = "nondeterministic";
        report.ending =
            "differs in a second run: " + difference->first + ", then " + difference->second;
        code = exit_code::nondeterministic;
    }
    if (args.json) {
        print_json(report);
    } else {
        print_report(report);
    }
    return code;
}

}  // namespace

void add_doctor(declaration& parser, session& invocation) {
    declaration command = parser.sub("doctor", "Check whether a program can run in the simulator",
                                     "-- redis-server --port 7000");
    auto& args = command.runs<doctor_arguments>(invocation, examine);
    command.words({"PROGRAM", "", "The program and its arguments, after --", true}, args.command);
    command.words({"--input", "LINE", "A line for its standard input; may be repeated"},
                  args.input);
    command.duration({"--for", "DURATION", "Virtual time to run it for (default: 5s)"}, {1ms, 1h},
                     args.time);
    declare(command, args.workers, false);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
