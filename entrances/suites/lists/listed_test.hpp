#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The tests of a suite, whichever runner it has; see docs/programs/suites.md.
namespace partita::engine {

/// Has either a command, or the other two.
struct suite_source {
    std::optional<std::string> command;  ///< quoted as in a shell
    std::optional<std::string> list;     ///< a shell command that prints one name per line
    std::optional<std::string> run;      ///< one that runs a test
};

enum class test_event : std::uint8_t {
    begins,
    pauses,  ///< to run together with other tests that have paused
    passes,
    passes_with_program,  ///< it has passed if the whole program has
    is_skipped,
    fails
};
/// A line in which a runner reports on a test.
struct reported_test {
    std::string name;
    test_event event = test_event::passes;
};
using report_reader = std::optional<reported_test> (*)(std::string_view line);

/// Some tests of a group, to run in one process.
struct test_selection {
    std::vector<std::string> names{};  ///< see listed_test::member_name; empty: all
    /// 0: the runner's usual order. Otherwise a seed, with which any two tests have the same order
    /// in each selection that has both.
    std::uint32_t order = 0;
    bool retries = false;  ///< the runner may repeat a test that fails, as the user has configured
};

/// What a trial needs to run some tests.
struct test_launch {
    /// Variables, the executable relative to the working directory, and its arguments.
    std::vector<std::string> command;
    std::string selection{};  ///< see selection_parameter; may be empty
};

/// Which tests of a group the user's command runs at the same time.
enum class test_overlap : std::uint8_t { none, paused, all };

/// The tests that the user's command runs in one process, and what their runner can do with them.
struct test_group {
    std::function<test_launch(const test_selection&)> launch_of;
    /// The command that runs them on the user's computer, in the order of the names. With `repeats`
    /// it runs them repeatedly, if the runner can.
    std::function<std::vector<std::string>(const test_selection&, bool repeats)> own_command_of;
    std::uint32_t own_order = 0;   ///< that the user's command has, or one of those that it draws
    bool shuffles = false;         ///< the user's command can produce any order
    std::uint32_t orders_max = 0;  ///< the runner can produce the orders from 1 to this
    bool can_retry = false;
    test_overlap overlap = test_overlap::none;
    bool checks_more = false;  ///< the whole command also runs benchmarks, or checks coverage
    /// Not empty if it has no tests, but stands for all programs of the user's command. These are
    /// the names in its selections; see program_search.hpp.
    std::vector<std::string> programs{};
};

/// The runner of a command that Partita does not know.
inline constexpr const char* whole_program_runner = "program";

struct listed_test {
    std::string runner;  ///< with the name, it identifies the test in a corpus
    std::string name;
    std::vector<std::string> command;  ///< see test_launch
    std::string selection{};           ///< the same
    std::string directory{};           ///< in which it starts; empty: as for any single program
    std::string body{};                ///< see body_parameter; may be empty
    /// If so, the program may write that text too late or never, and is also searched without it.
    bool is_body_guessed = false;
    report_reader read_report = nullptr;  ///< null: only the exit code counts
    std::string reported_name{};          ///< in those reports; empty: any test counts
    /// The program has several tests that cannot run alone. Their failures name them.
    bool is_whole_program = false;
    std::shared_ptr<const test_group> group{};  ///< may be null
    std::string member_name{};                  ///< in the reports and selections of its group
    /// It is no test, but the user's command for all tests of its group.
    bool is_whole_group = false;
    std::string together{};  ///< see together_parameter; may be empty
    /// Variables that precede each of its commands, including those of its group.
    std::vector<std::string> outer_variables{};
    std::string obstacle{};  ///< unless empty, it is no test but a reason against `holds`
};

struct test_suite {
    /// A group with several tests also has an entry for the whole.
    std::vector<listed_test> tests;
    std::vector<std::string> notes{};  ///< on what the list lacks
};

/// Creates suite_directory if need be, and returns the path of that name in it.
[[nodiscard]] std::filesystem::path own_path(const std::string& name);

}  // namespace partita::engine
