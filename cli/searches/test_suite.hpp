#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cli/options/declaration.hpp>
#include <cli/options/plan_options.hpp>
#include <cli/options/trial_options.hpp>

/// The tests of a suite, whichever runner it has; see docs/suites.md.
namespace partita::cli {

/// What selects a suite, and how its tests are searched.
struct suite_options {
    std::optional<std::string> command;  ///< the words after `--`, quoted as in a shell
    std::optional<std::string> list;
    std::optional<std::string> run;
    std::vector<std::string> variables;  ///< as given to --env
    std::vector<std::string> set;
    plan_options plan;
    std::optional<duration> delay_max;
};
void declare(declaration&, suite_options&);
/// Turns the words after `--` into an option, because CLI11 would split some at their commas.
[[nodiscard]] std::vector<std::string> with_suite_command(std::vector<std::string> words);

/// A line in which a runner reports a test that has not failed.
struct reported_test {
    std::string name;  ///< see listed_test::reported_name
    bool is_skipped = false;
    bool has_ended = true;  ///< otherwise it has passed only if the whole program has
};
using report_reader = std::optional<reported_test> (*)(std::string_view line);

/// The runner of a command that Partita does not know.
inline constexpr const char* whole_program_runner = "program";

struct listed_test {
    std::string runner;  ///< with the name, it identifies the test in a corpus
    std::string name;
    /// Variables, the executable relative to the working directory, and its arguments.
    std::vector<std::string> command;
    std::string directory{};  ///< in which it starts; empty: as for any single program
    std::string body{};       ///< see body_parameter; may be empty
    /// If so, the program may write that text too late or never, and is also searched without it.
    bool is_body_guessed = false;
    report_reader read_report = nullptr;  ///< null: only the exit code counts
    std::string reported_name{};
    /// The program has several tests that cannot run alone. Their failures name them.
    bool is_whole_program = false;
    std::optional<std::size_t> group{};  ///< an index of test_suite::groups
};

struct test_suite {
    std::vector<listed_test> tests;
    /// Commands that run several of them, and report each.
    std::vector<listed_test> groups{};
    std::vector<std::string> notes{};  ///< on what the list lacks
};

/// The undisturbed trial of the test. Throws failure if it cannot run.
[[nodiscard]] subject subject_of(const session&, const listed_test&, const suite_options&);
/// Throws failure if --set or --kinds is wrong, before anything is built.
void check_suite_options(const session&, const suite_options&);

/// The runner and the name, if the schedule is that of a test.
[[nodiscard]] std::optional<std::pair<std::string, std::string>> test_of(const schedule&);

}  // namespace partita::cli
