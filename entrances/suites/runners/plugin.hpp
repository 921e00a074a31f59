#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <entrances/suites/runners/runner.hpp>

/// Runners that take a plug-in, one of the files in plugins/. All plug-ins have one protocol.
///
/// With the variable PARTITA_LIST, a plug-in runs no test. It appends lines of JSON to that file,
/// whose keys are the members of plugin_list and plugin_test. It may copy the runner's
/// /proc/self/environ to the same name with `.variables`.
///
/// In a trial it reads /run/partita/test as late as it can, because all tests share what precedes
/// that. The file has the name of a test, or else fields that tabs separate: `*`, the order, 1 if
/// retries are allowed, and the names of a test_selection. With PARTITA_OBSERVE it selects nothing.
///
/// It prints `partita: EVENT NAME`, where EVENT is `begins`, `passed`, `skipped` or `failed`, and
/// plugin_body before a test's own code. No name has a control character.
namespace partita::engine::suites {

inline constexpr const char* plugin_body = "partita: the body begins";
inline constexpr const char* observing_variable = "PARTITA_OBSERVE=1";

[[nodiscard]] std::optional<reported_test> read_plugin_report(std::string_view line);
/// The content of /run/partita/test.
[[nodiscard]] std::string selection_text(const test_selection&);

struct plugin_file {
    std::string_view name;
    std::string_view text;
};
/// The files of plugins/ whose names begin so.
[[nodiscard]] std::vector<plugin_file> plugin_files_with(std::string_view prefix);
/// Writes those into suite_directory. Returns the path of the first, relative to the working
/// directory.
std::string put_plugin(std::string_view prefix);
/// The same with the absolute path.
std::string absolute_plugin(std::string_view prefix);

struct plugin_test {
    std::string name;
    std::string file;   ///< that defines it
    std::string title;  ///< by which the runner's own options select it
    /// A variable for the plug-in, which tests with the same fixtures share. May be empty.
    std::string variable;
};

struct plugin_list {
    /// With which the runner has been started, without the tools that have started it.
    word_list command;
    word_list paths;  ///< the words of the user's command that name files of tests
    std::vector<plugin_test> tests;
    bool shuffles = false;  ///< see test_group
    bool can_shuffle = false;
    bool checks_coverage = false;  ///< the user's command does, as far as the plug-in knows
    std::uint32_t order = 0;       ///< that the user has fixed, or 0
    bool overlaps = false;         ///< any of its tests may run at the same time
    /// What the tools that have started it add; see put_variables(). Empty if they add nothing.
    word_list variables{};
};

/// Runs the command on the real computer. Returns one list for each line with a `command`.
[[nodiscard]] std::vector<plugin_list> lists_of(const word_list& command,
                                                const word_list& variables,
                                                const std::string& directory = ".");

/// What differs between the runners with a plug-in.
struct plugin_runner {
    std::string name;
    word_list variables{};  ///< that each trial gets
    /// The word of the command that switches coverage off, because a part of the tests cannot reach
    /// a threshold. The whole command runs without it.
    std::string coverage_off{};
    bool can_retry = false;
    /// Gives a command an order other than 0. Null: the plug-in orders the tests.
    word_list (*with_order)(const word_list& command, std::uint32_t order) = nullptr;
    /// See test_group::own_command_of.
    std::function<word_list(const std::vector<plugin_test>&, std::uint32_t order)> own_command_of;
    std::string group_name = "*";
    std::string directory{};
    bool has_other_tests = false;       ///< the command also has tests that the list lacks
    std::uint32_t orders_max = 99'999;  ///< if the list can shuffle
};
/// Appends the tests of the list as one group.
void add_plugin_group(test_suite&, const plugin_runner&, const plugin_list&);

/// The titles of the tests.
[[nodiscard]] word_list titles_of(const std::vector<plugin_test>&);

}  // namespace partita::engine::suites
