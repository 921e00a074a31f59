#include <cli/searches/crash_test_options.hpp>

#include <algorithm>

#include <cli/options/variables.hpp>
#include <cli/report/failure.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::cli {
namespace {

/// These parameters also have an option, and the last value would silently replace the others.
void refuse_repeated_parameters(const std::vector<std::string>& assignments) {
    for (const std::string name : {"command", "check", "setup", "env"}) {
        const auto sets_it = [&](const std::string& it) { return it.starts_with(name + "="); };
        if (std::ranges::count_if(assignments, sets_it) < 2) continue;
        throw failure("--set " + name + ": expected either this or " +
                      (name == "command" ? "a command after --" : "--" + name) + ", and only once");
    }
}

}  // namespace

void declare(declaration& command, crash_test_options& args) {
    command.words({"COMMAND", "", "After --: the program and its arguments"}, args.command);
    command.word({"--setup", "SHELL", "A shell command that runs first; its files are durable"},
                 args.setup);
    command.word({"--check", "SHELL",
                  "A shell command that must exit with 0 in each state; it reads what COMMAND had "
                  "printed until the crash",
                  true},
                 args.check);
    command.words({"--env", "NAME[=VALUE]",
                   "A variable for all three, by default with your value; schedules store it, "
                   "except for secret:NAME and names such as API_TOKEN; may be repeated"},
                  args.variables);
    command.words({"--set", "NAME=VALUE", "A parameter, such as disk=posix; may be repeated"},
                  args.set);
    command.toggle("--crash-recovery", "Also crash the check in each state, and run it again",
                   args.states.crashes_recovery);
    command.toggle("--disk-errors",
                   "Also make each disk operation fail once: full disk, I/O error, failed sync",
                   args.states.has_disk_errors);
    command.number({"--states-per-point", "N",
                    "If one power loss can leave more states, try only patterns (default: 1024)"},
                   {1, 1'000'000'000}, args.states.states_per_point_max);
    command.number({"--trials", "N", "Stop after N states"}, {1, UINT64_MAX},
                   args.states.trials_max);
}

subject crash_subject(const session& invocation, const crash_test_options& args) {
    if (args.check.find_first_not_of(" \t\n") == std::string::npos)
        throw failure("--check: expected a shell command");
    if (!args.command.empty())
        throw failure("found " + shown(args.command.front()) + ", expected -- before the command");
    trial_options trial;
    trial.target = "crash-test";
    trial.set = {"check=" + args.check};
    if (args.setup && !args.setup->empty()) trial.set.push_back("setup=" + *args.setup);
    std::vector<std::string> assignments;
    assignments.reserve(args.variables.size());
    for (const std::string& each : args.variables) assignments.push_back(assignment_for(each));
    if (!assignments.empty()) trial.set.push_back("env=" + shell_line(assignments));
    trial.set.insert(trial.set.end(), args.set.begin(), args.set.end());
    refuse_repeated_parameters(trial.set);
    return subject_of(invocation, trial);
}

}  // namespace partita::cli
