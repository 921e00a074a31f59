// pytest. Only pytest knows its options, so they stay as they are, and the plug-in selects among
// the tests that it has collected.

#include <algorithm>
#include <cstdlib>

#include <entrances/suites/runners/plugin.hpp>
#include <entrances/suites/runners/test_machine.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine::suites {
namespace {

constexpr const char* pytest_coverage_off = "PARTITA_COVERAGE=off";

/// Those that decide which tests there are, and what they import.
word_list pytest_variables() {
    const char* const path = std::getenv("PYTHONPATH");
    const std::string earlier = path != nullptr && *path != '\0' ? std::string(path) + ":" : "";
    return word_list{"PYTHONPATH=" + earlier + std::string(suite_directory)} +
           user_variables({"PYTEST_ADDOPTS", "PYTEST_PLUGINS", "PYTEST_DISABLE_PLUGIN_AUTOLOAD"});
}

word_list with_pytest_plugin(word_list command) {
    // As an argument of `env`, it replaces the path that has the plug-in.
    for (std::string& each : command) {
        if (each.starts_with("PYTHONPATH=")) each.append(":").append(suite_directory);
    }
    return with_options(command, {"-p", "partita_pytest"});
}

}  // namespace

bool is_pytest(const word_list& command) {
    return names_program(command, {"pytest", "py.test", "-mpytest", "pytest-3"});
}

test_suite list_pytest(const word_list& command) {
    put_plugin("partita_pytest");
    word_list variables = pytest_variables() + word_list{pytest_coverage_off};
    const plugin_list list = lists_of(with_pytest_plugin(command), variables).front();
    // Without it, the whole command shares its start with the tests.
    if (!list.checks_coverage) variables.pop_back();
    word_list own = command;
    std::erase_if(own,
                  [&](const std::string& it) { return std::ranges::count(list.paths, it) != 0; });
    // pytest runs tests in the order of its arguments, unless a plug-in changes that.
    if (list.shuffles) own = with_options(own, {"-p", "no:randomly", "-p", "no:random_order"});
    test_suite suite;
    add_plugin_group(suite,
                     {.name = "pytest",
                      .variables = variables,
                      .coverage_off = pytest_coverage_off,
                      .can_retry = true,
                      .own_command_of = [own](const std::vector<plugin_test>& tests,
                                              std::uint32_t) { return own + titles_of(tests); }},
                     list);
    return suite;
}

followed_suite follow_pytest(const word_list& command, test_machine& machine) {
    std::string path = std::filesystem::path(machine.put_plugin("partita_pytest")).parent_path();
    const auto& variables = machine.start().variables;
    if (variables.contains("PYTHONPATH") && !variables.at("PYTHONPATH").empty())
        path.insert(0, variables.at("PYTHONPATH") + ":");
    return followed_by_plugin("pytest", word_list{"PYTHONPATH=" + path, pytest_coverage_off} +
                                            with_pytest_plugin(command));
}

}  // namespace partita::engine::suites
