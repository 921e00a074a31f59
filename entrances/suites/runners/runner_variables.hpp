#pragma once

#include <filesystem>
#include <string>
#include <vector>

/// The variables that a tool such as cargo, Maven or npm gives its tests. They are taken from a
/// process that the tool has started, so no list of them can be out of date.
namespace partita::engine::suites {

/// What a tool has started with, apart from the environment of this process.
struct tool_environment {
    std::vector<std::string> variables{};  ///< `NAME=value`
    /// Of the names that the tool always sets. An outer call of it may have set the same values.
    std::vector<std::string> own_prefixes{};
};

/// `NAME=value` for each variable that the tool has set or changed. `environ_file` is a copy of
/// /proc/PID/environ of its child.
[[nodiscard]] std::vector<std::string> variables_added(const std::filesystem::path& environ_file,
                                                       const tool_environment&);

/// The entries that a tool has put into a list such as PATH, which was `original` before.
[[nodiscard]] std::vector<std::string> entries_added(const std::string& list,
                                                     const std::string& original);

/// Writes the variables to the file of this name in suite_directory, and returns the word by which
/// a command gets them in a trial. A schedule thus stays short, and has no secret of a build file.
[[nodiscard]] std::string put_variables(const std::string& name,
                                        const std::vector<std::string>& variables);

}  // namespace partita::engine::suites
