// The table of runners.

#include <models/suites/runners/listing.hpp>

#include <algorithm>
#include <array>
#include <set>

#include <models/suites/runners/runner.hpp>
#include <models/wording/failure.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::engine {
namespace {

struct runner_row {
    bool (*recognises)(const suites::word_list& command);
    test_suite (*list)(const suites::word_list& command);
    suites::word_list (*observed)(const suites::word_list& command) = nullptr;  ///< may be null
};

// Names come before the content of an executable.
constexpr std::array runner_table{
    runner_row{suites::is_go_test, suites::list_go_test},
    runner_row{suites::is_cargo_test, suites::list_cargo_test},
    runner_row{suites::is_pytest, suites::list_pytest},
    runner_row{suites::is_ctest, suites::list_ctest},
    runner_row{suites::is_maven, suites::list_maven},
    runner_row{suites::is_jest, suites::list_jest, suites::observed_jest},
    runner_row{suites::is_vitest, suites::list_vitest, suites::observed_vitest},
    runner_row{suites::is_node_test, suites::list_node_test, suites::observed_node_test},
    runner_row{suites::is_rspec, suites::list_rspec, suites::observed_rspec},
    runner_row{suites::is_go_program, suites::list_go_program},
    runner_row{suites::is_rust_program, suites::list_rust_program},
    runner_row{suites::is_googletest_program, suites::list_googletest_program}};

bool observe(suites::word_list& command) {
    for (const runner_row& each : runner_table) {
        if (each.observed == nullptr || !each.recognises(command)) continue;
        command = each.observed(command);
        return true;
    }
    return false;
}

test_suite list_command(const std::string& line) {
    const auto lines = value_or_throw(shell_words(line, "--command"));
    if (lines.size() != 1) throw failure("--command: expected one command");
    const suites::word_list& command = lines.front().words;
    if (command.front().find('=') != std::string::npos &&
        command.front().find('/') > command.front().find('='))
        throw failure("found " + shown(command.front()) +
                      ", expected a program; --env sets variables");
    const suites::word_list started = suites::script_of_package(command).value_or(command);
    for (const runner_row& each : runner_table) {
        if (each.recognises(started)) return each.list(started);
    }
    if (!suites::find_program(command.front()))
        throw failure("no program " + shown(command.front()));
    return {.tests = {suites::whole_program(command)},
            .notes = {"this runner is not known, so all its tests run together; --list and --run "
                      "would search each alone"}};
}

}  // namespace

test_suite list_suite(const suite_source& options) {
    constexpr std::size_t tests_max = 1'000'000;
    test_suite suite = options.list
                           ? suites::list_by_command(*options.list, options.run.value(), observe)
                           : list_command(options.command.value());
    std::set<std::string> names;
    std::erase_if(suite.tests,
                  [&](const listed_test& it) { return !names.insert(it.name).second; });
    if (suite.tests.empty()) throw failure("the command lists no test");
    if (suite.tests.size() > tests_max) throw failure("expected at most 1,000,000 tests");
    return suite;
}

}  // namespace partita::engine
