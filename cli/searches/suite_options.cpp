#include <cli/searches/suite_options.hpp>

#include <algorithm>

#include <cli/options/variables.hpp>
#include <cli/report/failure.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::cli {
namespace {

subject subject_of_test(const session& invocation, const listed_test& test,
                        const suite_options& options, const std::vector<std::string>& defaults) {
    std::vector<std::string> command;
    for (const std::string& each : options.variables) command.push_back(assignment_for(each));
    command.insert(command.end(), test.outer_variables.begin(), test.outer_variables.end());
    command.insert(command.end(), test.command.begin(), test.command.end());
    trial_options trial;
    trial.target = "program";
    trial.delay_max = options.delay_max;
    const auto set = [&](std::string_view name, const std::string& value) {
        if (!value.empty()) trial.set.push_back(std::string(name) + "=" + value);
    };
    // Few suites are run with one processor.
    set(processors_parameter, "4");
    set(body_parameter, test.body);
    set(work_time_parameter, "on");
    const auto is_date = [](const std::string& it) { return it.starts_with("start-date="); };
    if (std::ranges::none_of(options.set, is_date)) set(today_parameter, options.today);
    trial.set.insert(trial.set.end(), defaults.begin(), defaults.end());
    trial.set.insert(trial.set.end(), options.set.begin(), options.set.end());
    set(runner_parameter, test.runner);
    set(test_parameter, test.name);
    set(selection_parameter, test.selection);
    set(together_parameter, test.together);
    set(directory_parameter, test.directory);
    set("command", one_line_of(command));
    return subject_of(invocation, trial);
}

}  // namespace

void declare(declaration& command, suite_options& options) {
    command.word({"--command", "TEXT", "The same as the words after --, quoted as in a shell"},
                 options.command);
    command.word({"--list", "COMMAND",
                  "For any other runner: a shell command that prints one name per line"},
                 options.list);
    command.word({"--run", "COMMAND",
                  "With --list: runs one test, whose name replaces {} or else comes last"},
                 options.run);
    command.words({"--env", "NAME[=VALUE]",
                   "A variable for the tests, by default with your value; schedules store it, "
                   "except for secret:NAME and names such as API_TOKEN; may be repeated"},
                  options.variables);
    command.words({"--set", "NAME=VALUE", "A parameter of each test's machine; may be repeated"},
                  options.set);
    command.word(
        {"--kinds", "LIST", "Faults allowed, as for explore (default: those of a busy machine)"},
        options.plan.kinds);
    declare_delay_max(command, options.delay_max);
    command.toggle("--allow-leaks", "Pass tests of Go that leave goroutines blocked permanently",
                   options.allows_leaks);
}

std::vector<std::string> with_suite_command(std::vector<std::string> words) {
    const auto mark = std::ranges::find(words, "--");
    if (mark == words.end()) return words;
    const std::vector<std::string> command(mark + 1, words.end());
    words.erase(mark, words.end());
    if (!command.empty()) words.push_back("--command=" + one_line_of(command));
    return words;
}

suite_context context_of(const session& invocation, const suite_options& options) {
    return {.systems = invocation,
            .subject_of =
                [&](const listed_test& test, const std::vector<std::string>& defaults) {
                    return subject_of_test(invocation, test, options, defaults);
                },
            .plan_of = [&](const subject& it) { return random_plan_of(options.plan, it); },
            .has_named_kinds = options.plan.kinds.has_value(),
            .allows_leaks = options.allows_leaks};
}

void check_suite_options(const session& invocation, const suite_options& options) {
    if (options.list.has_value() != options.run.has_value())
        throw failure("--list, --run: expected both or neither");
    if (options.command.has_value() == options.list.has_value()) {
        throw failure(options.list
                          ? "expected a command after --, or --list and --run, but not both"
                          : "expected a command after --, as in: test -- go test ./...");
    }
    const listed_test example{.runner = "", .name = "", .command = {"true"}};
    (void)random_plan_of(options.plan, subject_of_test(invocation, example, options, {}));
}

}  // namespace partita::cli
