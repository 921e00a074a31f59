#include <cli/searches/program_target.hpp>

#include <unistd.h>

#include <algorithm>
#include <utility>

#include <cli/options/variables.hpp>
#include <cli/report/failure.hpp>
#include <cli/searches/suite_options.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::cli {
namespace {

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
    words.insert(words.end(), {"program", "--set",
                               "command=" + masked_parameter("command", shell_line(command))});
    return words;
}

}  // namespace partita::cli
