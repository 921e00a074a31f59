#include "program_words.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>

#include <cli/options/variables.hpp>
#include <cli/report/failure.hpp>
#include <cli/searches/test_suite.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {
namespace {

constexpr std::array program_commands{"run", "explore", "exhaust", "trace"};
constexpr std::string_view variable_flag = "--env";

/// Removes each `--env` from the options, and returns the assignments in their order.
std::vector<std::string> take_variables(std::vector<std::string>& options) {
    const std::string prefix = std::string(variable_flag) + "=";
    std::vector<std::string> assignments;
    std::vector<std::string> others;
    for (std::size_t index = 0; index < options.size(); ++index) {
        const std::string& word = options[index];
        if (word.starts_with(prefix)) {
            assignments.push_back(assignment_for(word.substr(prefix.size())));
        } else if (word == variable_flag) {
            if (++index == options.size()) throw failure("--env: expected NAME or NAME=VALUE");
            assignments.push_back(assignment_for(options[index]));
        } else {
            others.push_back(word);
        }
    }
    options = std::move(others);
    return assignments;
}

}  // namespace

std::vector<std::string> with_program_target(const session& invocation,
                                             std::vector<std::string> words) {
    const auto mark = std::ranges::find(words, "--");
    if (mark != words.end() && mark + 1 != words.end() && words.front() == "crash-test") {
        // CLI11 would split an argument in brackets at its commas.
        const std::string line = shell_line({mark + 1, words.end()});
        words.erase(mark, words.end());
        words.insert(words.end(), {"--set", "command=" + line});
        return words;
    }
    if (mark != words.end() && words.front() == "test") return with_suite_command(std::move(words));
    if (mark == words.end() || std::ranges::count(program_commands, words.front()) == 0 ||
        !find_application(invocation, "program"))
        return words;
    std::vector<std::string> command(mark + 1, words.end());
    if (command.empty()) return words;
    // A single word after `--` may also be a target whose name looks like an option.
    const char* const first = command.front().c_str();
    const bool is_data_file = ::access(first, F_OK) == 0 && ::access(first, X_OK) != 0;
    if (command.size() == 1 &&
        (command.front().starts_with('-') || find_application(invocation, first) ||
         (is_data_file && !command.front().starts_with("./"))))
        return words;
    words.erase(mark, words.end());
    // As in a shell, assignments precede the program. So every schedule has them, and replays.
    const std::vector<std::string> assignments = take_variables(words);
    command.insert(command.begin(), assignments.begin(), assignments.end());
    words.insert(words.end(), {"program", "--set", "command=" + shell_line(command)});
    return words;
}

void declare_variables(const session& invocation, CLI::App& root) {
    if (!find_application(invocation, "program")) return;
    // with_program_target() has taken those that have a program.
    const auto refuse = [](const std::string&) {
        throw failure("--env: expected a program after --; a cluster file has the line `env:`");
    };
    for (const char* const name : program_commands) {
        root.get_subcommand(name)
            ->add_option_function<std::string>(
                std::string(variable_flag), refuse,
                "A variable for the program after --, by default with your value; schedules store "
                "it; may be repeated")
            ->option_text("NAME[=VALUE]")
            ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    }
}

}  // namespace partita::cli
