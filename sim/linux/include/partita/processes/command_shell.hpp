#pragma once

#include <algorithm>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/file_log.hpp>

/// A program that runs each line of its input as a command. The faults of a program then reach the
/// commands, which are its children. After each it prints a newline, and a line with the exit code.
namespace partita::command_shell {

[[nodiscard]] inline std::vector<std::string> words() {
    return {"/bin/sh", "-c",
            R"(while IFS= read -r line; do (eval "exec $line") </dev/null; )"
            R"(printf '\n\036%d\n' $?; done)"};
}

/// Nothing if a command has printed the line.
[[nodiscard]] inline std::optional<std::string> exit_code_in(std::string_view line) {
    constexpr char exit_mark = '\036';  // ASCII's record separator, which no value has
    if (!line.starts_with(exit_mark)) return std::nullopt;
    return std::string(line.substr(1));
}

/// What such a shell has done.
struct session {
    std::vector<std::string> variables;  ///< `NAME=value`
    std::vector<std::string> commands{};
    std::string printed{};
    std::string last_exit_code = "0";
};

/// Nothing if the job is another program.
[[nodiscard]] inline std::optional<session> session_of(const logged_job& job) {
    const std::vector<std::string> shell = words();
    const auto own = std::search(job.words.begin(), job.words.end(), shell.begin(), shell.end());
    if (own == job.words.end()) return std::nullopt;
    session result{.variables = {job.words.begin(), own}};
    std::istringstream input(job.input);
    for (std::string line; std::getline(input, line);) result.commands.push_back(line);
    std::istringstream output(job.printed);
    for (std::string line; std::getline(output, line);) {
        const std::optional<std::string> code = exit_code_in(line);
        if (!code) result.printed += line + "\n";
        if (code && !result.printed.empty()) result.printed.pop_back();  // the shell's newline
        result.last_exit_code = code.value_or(result.last_exit_code);
    }
    return result;
}

}  // namespace partita::command_shell
