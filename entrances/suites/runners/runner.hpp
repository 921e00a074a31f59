#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <entrances/suites/lists/listed_test.hpp>
#include <entrances/suites/runners/following.hpp>
#include <entrances/suites/runners/runner_variables.hpp>
#include <partita/text/failure.hpp>
#include <partita/text/files.hpp>

/// What the files of this folder share. Each has one runner: a function that recognises its
/// command, one that lists its tests, and one that follows it (see following.hpp). All may throw
/// failure.
///
/// Every runner keeps one contract, which tests/entrances/suites/check_runners.py checks:
///
/// - It lists each test that the user's command runs, under a name that is the same each time.
/// - No test runs on the real computer. It refuses a command that would defeat its listing.
/// - The command of a test runs exactly that test, once, with its fixtures and without a retry.
/// - It writes listed_test::body just before the test's own code.
/// - It reports each result, so that a test cannot pass without running.
/// - Its test_group does the same for any selection of tests.
/// - A test has the variables and the settings that the real runner gives it. A setting that it
///   cannot have is named by add_ignored_setting().
namespace partita::engine::suites {

using partita::detail::failure;
using partita::detail::read_file;
using partita::detail::value_or_throw;
using partita::detail::write_file;

using word_list = std::vector<std::string>;
/// Returns the path by which a command loads the first plug-in whose name begins so.
using plugin_finder = std::function<std::string(std::string_view prefix)>;
class test_machine;

[[nodiscard]] word_list operator+(word_list, const word_list&);
[[nodiscard]] std::string file_name_of(const std::string& path);
/// Without their ends, and without empty ones.
[[nodiscard]] word_list lines_in(const std::string& text);
/// Of a file in which a null byte ends each field.
[[nodiscard]] word_list fields_in(const std::filesystem::path&);
/// What lies between the two in a line that has them in this order.
[[nodiscard]] std::optional<std::string> between(std::string_view line, std::string_view before,
                                                 std::string_view after);

/// The first word of a command that sets no variable.
[[nodiscard]] word_list::iterator executable_in(word_list& command);
/// The index of the program that the word at `tool` starts with all further words, as `npx`,
/// `uv run` and `bundle exec` do. It is `tool` for any other word, and the size if none follows.
[[nodiscard]] std::size_t started_by(const word_list& command, std::size_t tool);
/// Follows such tools up to a program with one of these file names, or else to the last one.
[[nodiscard]] std::size_t program_in(const word_list& command, const word_list& names);
/// Whether that program has one of the names.
[[nodiscard]] bool names_program(const word_list& command, const word_list& names);
/// Adds them after the options of the last program: before its `--`, or else at the end.
[[nodiscard]] word_list with_options(word_list command, const word_list& options);
/// Removes each `NAME VALUE` and `NAME=VALUE`.
[[nodiscard]] word_list without_option(const word_list& command, const std::string& name);
/// Whether the command has `NAME VALUE` or `NAME=VALUE`.
[[nodiscard]] bool has_option(const word_list& command, const std::string& name,
                              const std::string& value);
/// A regular expression for exactly this text, in any of the usual dialects.
[[nodiscard]] std::string regex_for(const std::string& text);
/// `^(a|b)$`.
[[nodiscard]] std::string regex_for_any(const word_list& names);

/// Appends the tests. If there are several, it also appends `whole` as the entry of their group,
/// with the command of the group's own order.
void add_group(test_suite&, std::vector<listed_test> tests, listed_test whole, test_group);

/// Appends an entry that is not supported, and so keeps the suite from holding. `setting` is its
/// name, and `tool` is the part of the runner that has it.
void add_ignored_setting(test_suite&, const std::string& runner, const std::string& tool,
                         const std::string& setting);

/// If the suite has several programs, appends an entry that runs all of them on one machine: one
/// after the other, or some at once.
void add_all_programs(test_suite&, bool at_once);

/// One of the test programs that a command builds.
struct built_program {
    std::string directory;  ///< in which it starts
    word_list command;      ///< see test_launch
};
/// Runs each of them, one after the other, with these further arguments. It fails if one does.
[[nodiscard]] word_list command_of_programs(const std::vector<built_program>&,
                                            const word_list& arguments);

// ---- the real computer ----

inline constexpr std::size_t program_bytes_max = std::size_t{4} << 30;

/// `NAME=value` for those of the variables that the user has set.
[[nodiscard]] word_list user_variables(const word_list& names);
/// As a shell finds it.
[[nodiscard]] std::optional<std::filesystem::path> find_program(const std::string& name);
/// Whether it is an executable of ELF that contains the text.
[[nodiscard]] bool program_contains(const std::string& name, std::string_view text);
/// Runs a command that the user has given, or a program that it has built, and returns its output.
std::string output_of(const word_list& command, const word_list& variables = {},
                      const std::filesystem::path& directory = ".");
/// Leaves a file with this content as it is, because other trials may be reading it.
void put_own_file(const std::filesystem::path&, const std::string& content, bool is_executable);

/// A directory for one build, which is removed with this object.
struct build_directory {
    build_directory();
    build_directory(const build_directory&) = delete;
    build_directory& operator=(const build_directory&) = delete;
    ~build_directory();

    /// Empty at first. A script that the build runs finds it in the variable.
    [[nodiscard]] std::filesystem::path store() const { return path / "kept"; }
    [[nodiscard]] std::string variable() const { return "PARTITA_KEPT=" + store().string(); }
    /// Whether the text has the path of any such directory.
    [[nodiscard]] static bool is_named_in(std::string_view text);

    std::filesystem::path path;
};

/// A test program that a build tool was about to run.
struct kept_program {
    std::filesystem::path original;  ///< which the tool may have removed
    std::filesystem::path copy;      ///< until the end of with_kept_programs()
    word_list arguments;
    std::filesystem::path directory;
    word_list variables;  ///< see variables_added()
};
/// The command runs each test program through the one with this name.
inline constexpr const char* keeper_name = "partita-keep";
/// Runs such a command, and passes each program to `use`, sorted by directory and name.
void with_kept_programs(const word_list& command, tool_environment,
                        const std::function<void(const kept_program&)>& use);

// ---- paths in schedules ----

/// Relative if it lies within the working directory.
[[nodiscard]] std::string project_path(const std::filesystem::path&);
/// Replaces the working directory in the text with the path that it has in a trial.
[[nodiscard]] std::string with_simulated_paths(std::string text);

// ---- the runners ----

[[nodiscard]] bool is_go_test(const word_list&);
[[nodiscard]] test_suite list_go_test(const word_list&);
[[nodiscard]] followed_suite follow_go_test(const word_list&, test_machine&);
[[nodiscard]] bool is_go_program(const word_list&);
[[nodiscard]] test_suite list_go_program(const word_list&);
[[nodiscard]] followed_suite follow_go_program(const word_list&, test_machine&);

[[nodiscard]] bool is_cargo_test(const word_list&);
[[nodiscard]] test_suite list_cargo_test(const word_list&);
[[nodiscard]] followed_suite follow_cargo_test(const word_list&, test_machine&);
[[nodiscard]] bool is_rust_program(const word_list&);
[[nodiscard]] test_suite list_rust_program(const word_list&);
[[nodiscard]] followed_suite follow_rust_program(const word_list&, test_machine&);

[[nodiscard]] bool is_pytest(const word_list&);
[[nodiscard]] test_suite list_pytest(const word_list&);
[[nodiscard]] followed_suite follow_pytest(const word_list&, test_machine&);

[[nodiscard]] bool is_googletest_program(const word_list&);
[[nodiscard]] test_suite list_googletest_program(const word_list&);
[[nodiscard]] followed_suite follow_googletest_program(const word_list&, test_machine&);
/// Sets the body and the reports of a command that runs this one test.
void use_googletest(listed_test&, const std::string& name);

[[nodiscard]] bool is_ctest(const word_list&);
[[nodiscard]] test_suite list_ctest(const word_list&);
[[nodiscard]] followed_suite follow_ctest(const word_list&, test_machine&);

[[nodiscard]] bool is_maven(const word_list&);
[[nodiscard]] test_suite list_maven(const word_list&);
/// Requires: test_machine::builds_on_computer().
[[nodiscard]] followed_suite follow_maven(const word_list&, test_machine&);

// The last function of each adds reports to a command of --run, which selects its tests itself.

[[nodiscard]] bool is_jest(const word_list&);
[[nodiscard]] test_suite list_jest(const word_list&);
[[nodiscard]] followed_suite follow_jest(const word_list&, test_machine&);
[[nodiscard]] word_list observed_jest(const word_list&);

[[nodiscard]] bool is_vitest(const word_list&);
[[nodiscard]] test_suite list_vitest(const word_list&);
[[nodiscard]] followed_suite follow_vitest(const word_list&, test_machine&);
[[nodiscard]] word_list observed_vitest(const word_list&);

[[nodiscard]] bool is_node_test(const word_list&);
[[nodiscard]] test_suite list_node_test(const word_list&);
[[nodiscard]] followed_suite follow_node_test(const word_list&, test_machine&);
[[nodiscard]] word_list observed_node_test(const word_list&);

[[nodiscard]] bool is_rspec(const word_list&);
[[nodiscard]] test_suite list_rspec(const word_list&);
[[nodiscard]] followed_suite follow_rspec(const word_list&, test_machine&);
[[nodiscard]] word_list observed_rspec(const word_list&);

/// What `npm test` or a relative runs, if the script is one simple command. `real_file` finds a
/// file of the project.
[[nodiscard]] std::optional<word_list> script_of_package(
    const word_list&, const std::function<std::string(const std::string&)>& real_file);
/// Whether the package in the working directory has a script of this name.
[[nodiscard]] bool has_package_script(const std::string& name);
/// What that tool adds to the variables of the script. Does not run the script.
[[nodiscard]] word_list variables_of_package(const std::string& tool);

/// `observe` may change a test's command, and returns whether it now has the reports of a plug-in.
using command_observer = bool (*)(word_list& command);
[[nodiscard]] test_suite list_by_command(const std::string& list, const std::string& run,
                                         command_observer observe);
/// For a program whose tests cannot be listed.
[[nodiscard]] listed_test whole_program(const word_list& command);

}  // namespace partita::engine::suites
