// The table of runners.

#include <entrances/suites/runners/listing.hpp>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <map>
#include <set>

#include <entrances/suites/runners/following.hpp>
#include <entrances/suites/runners/runner.hpp>
#include <entrances/suites/runners/test_machine.hpp>
#include <partita/text/failure.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::engine {

using partita::detail::failure;
using partita::detail::value_or_throw;

namespace {

struct runner_row {
    bool (*recognises)(const suites::word_list& command);
    test_suite (*list)(const suites::word_list& command);
    followed_suite (*follow)(const suites::word_list& command, suites::test_machine&);
    suites::word_list (*observed)(const suites::word_list& command) = nullptr;  ///< may be null
    bool reads_program = false;  ///< it recognises the content of the executable
};

// Names come before the content of an executable.
constexpr std::array runner_table{
    runner_row{suites::is_go_test, suites::list_go_test, suites::follow_go_test},
    runner_row{suites::is_cargo_test, suites::list_cargo_test, suites::follow_cargo_test},
    runner_row{suites::is_pytest, suites::list_pytest, suites::follow_pytest},
    runner_row{suites::is_ctest, suites::list_ctest, suites::follow_ctest},
    runner_row{suites::is_maven, suites::list_maven, suites::follow_maven},
    runner_row{suites::is_jest, suites::list_jest, suites::follow_jest, suites::observed_jest},
    runner_row{suites::is_vitest, suites::list_vitest, suites::follow_vitest,
               suites::observed_vitest},
    runner_row{suites::is_node_test, suites::list_node_test, suites::follow_node_test,
               suites::observed_node_test},
    runner_row{suites::is_rspec, suites::list_rspec, suites::follow_rspec, suites::observed_rspec},
    runner_row{suites::is_go_program, suites::list_go_program, suites::follow_go_program, nullptr,
               true},
    runner_row{suites::is_rust_program, suites::list_rust_program, suites::follow_rust_program,
               nullptr, true},
    runner_row{suites::is_googletest_program, suites::list_googletest_program,
               suites::follow_googletest_program, nullptr, true}};

bool observe(suites::word_list& command) {
    for (const runner_row& each : runner_table) {
        if (each.observed == nullptr || !each.recognises(command)) continue;
        command = each.observed(command);
        return true;
    }
    return false;
}

/// Sets variables of this process, for the tools that it starts.
class entered_variables {
   public:
    explicit entered_variables(const suites::word_list& variables) {
        for (const std::string& each : variables) {
            const std::string name = each.substr(0, each.find('='));
            const char* const value = std::getenv(name.c_str());
            previous_.emplace(name,
                              value != nullptr ? std::optional<std::string>(value) : std::nullopt);
            ::setenv(name.c_str(), each.substr(name.size() + 1).c_str(), 1);
        }
    }
    entered_variables(const entered_variables&) = delete;
    entered_variables& operator=(const entered_variables&) = delete;
    ~entered_variables() {
        for (const auto& [name, value] : previous_) {
            ::unsetenv(name.c_str());
            if (value) ::setenv(name.c_str(), value->c_str(), 1);
        }
    }

   private:
    std::map<std::string, std::optional<std::string>> previous_;
};

/// `tool` is npm or a relative, which would start `script`.
test_suite list_script(const runner_row& runner, const std::string& tool,
                       const suites::word_list& script) {
    const suites::word_list variables = suites::variables_of_package(tool);
    const std::string word = suites::put_variables("package.variables", variables);
    const entered_variables entered(variables);
    test_suite suite = runner.list(script);
    for (listed_test& each : suite.tests) each.outer_variables = {word};
    return suite;
}

test_suite list_command(const std::string& line) {
    const auto lines = value_or_throw(shell_words(line, "--command"));
    if (lines.size() != 1) throw failure("--command: expected one command");
    const suites::word_list& command = lines.front().words;
    if (command.front().find('=') != std::string::npos &&
        command.front().find('/') > command.front().find('='))
        throw failure("found " + shown(command.front()) +
                      ", expected a program; --env sets variables");
    const auto script = suites::script_of_package(command, std::identity{});
    for (const runner_row& each : runner_table) {
        if (each.recognises(script.value_or(command)))
            return script ? list_script(each, command.front(), *script) : each.list(command);
    }
    if (!suites::find_program(command.front()))
        throw failure("no program " + shown(command.front()));
    return {.tests = {suites::whole_program(command)},
            .notes = {"this runner is not known, so all its tests run together; --list and --run "
                      "would search each alone"}};
}

/// The runners take the current directory for that of the project.
class entered_directory {
   public:
    explicit entered_directory(const std::filesystem::path& directory) {
        std::filesystem::current_path(directory);
    }
    entered_directory(const entered_directory&) = delete;
    entered_directory& operator=(const entered_directory&) = delete;
    ~entered_directory() {
        std::error_code ignored;
        std::filesystem::current_path(previous_, ignored);
    }

   private:
    std::filesystem::path previous_ = std::filesystem::current_path();
};

/// The first words of a container's command, which only start the rest.
std::ptrdiff_t count_entrypoint_words(const suites::word_list& command) {
    const auto is_own = [](const std::string& it) {
        const std::string name = suites::file_name_of(it);
        return name != "--" && name != "tini" && name != "dumb-init" &&
               name.find("entrypoint") == std::string::npos;
    };
    const auto first = std::ranges::find_if(command, is_own);
    return first == command.end() ? 0 : first - command.begin();
}

std::optional<followed_suite> follow_command(const program& target, planned_start start) {
    using suites::operator+;
    using suites::word_list;
    const entered_directory project(original_path(target.directory));
    suites::test_machine machine(target, std::move(start));
    const word_list& all = machine.start().arguments;
    word_list variables(target.command.begin(), target.command.end() - std::ssize(all));
    const word_list entrypoint(all.begin(),
                               all.begin() + (target.container ? count_entrypoint_words(all) : 0));
    const word_list own(all.begin() + std::ssize(entrypoint), all.end());
    const auto real_file = [&](const std::string& it) { return machine.real_file(it); };
    const std::optional<word_list> script = suites::script_of_package(own, real_file);
    const word_list command = script.value_or(own);
    const word_list real{machine.start().real_executable};
    const auto* const row = std::ranges::find_if(runner_table, [&](const runner_row& it) {
        return it.recognises(it.reads_program ? real : command);
    });
    if (row == runner_table.end() ||
        (row->follow == suites::follow_maven && !machine.builds_on_computer()))
        return std::nullopt;
    if (script && machine.builds_on_computer())
        variables.push_back(machine.package_variables(own.front()));
    followed_suite suite = row->follow(command, machine);
    suite.plugins = machine.plugins();
    suite.launch_of = [variables, entrypoint, plain = suite.launch_of](const word_list& names) {
        test_launch launch = plain(names);
        launch.command.insert(suites::executable_in(launch.command), entrypoint.begin(),
                              entrypoint.end());
        launch.command = variables + launch.command;
        return launch;
    };
    return suite;
}

}  // namespace

result<std::optional<followed_suite>> follow_suite(const program& target) {
    // A layout is built for each set of parameters, and a build takes seconds.
    static std::map<std::vector<suites::word_list>, std::optional<followed_suite>> on_computer;
    result<planned_start> start = planned_start_of(target);
    if (!start) return std::nullopt;  // check_program() reports that
    try {
        if (target.container) return follow_command(target, std::move(*start));
        const std::vector<suites::word_list> key{
            {std::filesystem::absolute(target.directory)}, target.command, target.environment};
        if (!on_computer.contains(key))
            on_computer[key] = follow_command(target, std::move(*start));
        return on_computer.at(key);
    } catch (const failure& error) {
        return tl::unexpected(error.cause());
    } catch (const std::filesystem::filesystem_error& error) {
        return fail(error_code::bad_input, error.path1().string() + ": " + error.code().message());
    }
}

test_suite list_suite(const suite_source& options) {
    constexpr std::size_t tests_max = 1'000'000;
    test_suite suite = options.list
                           ? suites::list_by_command(*options.list, options.run.value(), observe)
                           : list_command(options.command.value());
    for (listed_test& each : suite.tests) each.name = masked_argument(each.name);
    std::set<std::string> names;
    std::erase_if(suite.tests,
                  [&](const listed_test& it) { return !names.insert(it.name).second; });
    if (suite.tests.empty()) throw failure("the command lists no test");
    if (suite.tests.size() > tests_max) throw failure("expected at most 1,000,000 tests");
    return suite;
}

}  // namespace partita::engine
