#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <models/replaying/catalog.hpp>
#include <models/replaying/subject.hpp>
#include <partita/faults/plan.hpp>

/// The tests of a suite, whichever runner it has; see docs/suites.md.
namespace partita::engine {

/// Has either a command, or the other two.
struct suite_source {
    std::optional<std::string> command;  ///< quoted as in a shell
    std::optional<std::string> list;     ///< a shell command that prints one name per line
    std::optional<std::string> run;      ///< one that runs a test
};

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

/// How the tests of a suite become subjects, and what their searches share.
struct suite_context {
    const catalog& systems;
    /// The undisturbed trial of a test. `defaults` are assignments to parameters, which those of
    /// the user replace. Throws failure if the test cannot run.
    std::function<subject(const listed_test&, const std::vector<std::string>& defaults)> subject_of;
    std::function<fault_plan(const subject&)> plan_of;
    bool has_named_kinds = false;  ///< the user has chosen the faults
    std::string corpus_file{};
    bool skips_known = false;  ///< the stored failures are only counted
};

/// Creates suite_directory if need be, and returns the path of that name in it.
[[nodiscard]] std::filesystem::path own_path(const std::string& name);

/// The runner and the name, if the schedule is that of a test.
[[nodiscard]] std::optional<std::pair<std::string, std::string>> test_of(const schedule&);

}  // namespace partita::engine
