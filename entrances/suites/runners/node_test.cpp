// `node --test`. It starts a process for each file, which is therefore a group.

#include <algorithm>

#include <entrances/suites/runners/plugin.hpp>
#include <entrances/suites/runners/test_machine.hpp>

namespace partita::engine::suites {
namespace {

/// The processes for the files inherit the option.
word_list with_node_plugin(word_list command, const plugin_finder& path_of = absolute_plugin) {
    path_of("partita_protocol");
    const std::string plugin = path_of("partita_node");
    command.insert(std::ranges::find(command, "--test"), "--require=" + plugin);
    return command;
}

}  // namespace

bool is_node_test(const word_list& command) {
    return names_program(command, {"node", "nodejs"}) && std::ranges::count(command, "--test") != 0;
}

test_suite list_node_test(const word_list& command) {
    const word_list variables = user_variables({"NODE_OPTIONS", "NODE_PATH"});
    std::vector<plugin_list> lists = lists_of(with_node_plugin(command), variables);
    std::ranges::sort(lists, {}, [](const plugin_list& it) { return it.command.back(); });
    const auto own_command_of = [node = command.front()](const std::vector<plugin_test>& tests,
                                                         std::uint32_t) {
        word_list words{node, "--test"};
        // Older versions compare only the last title.
        for (const plugin_test& each : tests) {
            const std::size_t end = each.name.rfind(" > ");
            words.push_back(
                "--test-name-pattern=" +
                regex_for(end == std::string::npos ? each.title : each.name.substr(end + 3)) + "$");
        }
        if (!tests.empty()) words.push_back(tests.front().file);
        return words;
    };
    test_suite suite;
    for (const plugin_list& each : lists) {
        // node:test takes a file without tests for one test.
        const std::string file = project_path(each.command.back());
        if (each.tests.empty()) {
            suite.tests.push_back({.runner = "node",
                                   .name = file,
                                   .command = variables + word_list{each.command.front(), file}});
            continue;
        }
        add_plugin_group(suite,
                         {.name = "node",
                          .variables = variables,
                          .own_command_of = own_command_of,
                          .group_name = file + "::*"},
                         each);
    }
    add_all_programs(suite, !has_option(command, "--test-concurrency", "1"));
    return suite;
}

word_list observed_node_test(const word_list& command) { return with_node_plugin(command); }

followed_suite follow_node_test(const word_list& command, test_machine& machine) {
    return followed_by_plugin("node", with_node_plugin(command, machine.plugin_paths()));
}

}  // namespace partita::engine::suites
