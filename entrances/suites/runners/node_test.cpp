// `node --test`. It starts a process for each file, which is therefore a group. A trial runs
// that process directly, unless the command needs the process that starts them.

#include <algorithm>
#include <cstdlib>

#include <entrances/suites/runners/plugin.hpp>
#include <entrances/suites/runners/test_machine.hpp>
#include <partita/text/list.hpp>

namespace partita::engine::suites {
namespace {

/// The processes for the files inherit the option.
word_list with_node_plugin(word_list command, const plugin_finder& path_of = absolute_plugin) {
    path_of("partita_protocol");
    const std::string plugin = path_of("partita_node");
    command.insert(std::ranges::find(command, "--test"), "--require=" + plugin);
    return command;
}

bool is_list_of_runner(const plugin_list& list) {
    return std::ranges::count(list.command, "--test") != 0;
}

/// Whether the process that starts the others does more than that. A file of settings may say so.
bool has_own_work(const word_list& runner) {
    return std::ranges::any_of(runner, [](const std::string& it) {
        return it.starts_with("--test-coverage-") || it.starts_with("--test-global-setup") ||
               (it.starts_with("--") && it.find("config-file") != std::string::npos);
    });
}

/// Returns the absolute path of a copy in a folder that Node.js leaves out of its coverage.
std::string put_uncovered_plugin() {
    std::filesystem::path file;
    for (const char* const prefix : {"partita_protocol", "partita_node"}) {
        const plugin_file plugin = plugin_files_with(prefix).front();
        file = own_path("node_modules/" + std::string(plugin.name));
        put_own_file(file, std::string(plugin.text), false);
    }
    return absolute(file);
}

/// node:test takes a file without tests for one test, which needs no plug-in.
word_list plain_command_of(const plugin_list& list) {
    word_list words{list.command.front()};
    for (std::size_t index = 1; index + 1 < list.command.size(); ++index) {
        if (!list.command[index].ends_with(absolute_plugin("partita_node")))
            words.push_back(with_simulated_paths(list.command[index]));
        else if (words.back() == "--require")
            words.pop_back();
    }
    words.push_back(project_path(list.command.back()));
    return words;
}

constexpr const char* node_seed_option = "--test-random-seed";

/// The user's seed, as an option.
word_list node_seed_in(const word_list& options) {
    const auto option = std::ranges::find_if(
        options, [](const std::string& it) { return it.starts_with(node_seed_option); });
    if (option == options.end()) return {};
    const bool is_apart = *option == node_seed_option && option + 1 != options.end();
    return {option, option + (is_apart ? 2 : 1)};
}

/// Requires: the command has no seed.
word_list with_node_order(const word_list& command, std::uint32_t order) {
    word_list words = command;
    if (order != 0)
        words.insert(executable_in(words) + 1, node_seed_option + ("=" + std::to_string(order)));
    return words;
}

/// The tests of all files become one group, which the user's command runs.
void add_whole_command(test_suite& suite, plugin_runner runner, plugin_list whole,
                       const std::vector<plugin_list>& files) {
    for (const plugin_list& each : files)
        whole.tests.insert(whole.tests.end(), each.tests.begin(), each.tests.end());
    if (const std::string coverage = "--experimental-test-coverage";
        std::erase(whole.command, coverage) != 0) {
        std::ranges::replace(whole.command, "--require=" + absolute_plugin("partita_node"),
                             "--require=" + put_uncovered_plugin());
        runner.coverage_off = "--no-experimental-test-coverage";
        whole.command.insert(std::ranges::find(whole.command, "--test"),
                             {coverage, runner.coverage_off});
    }
    whole.checks_coverage = true;
    add_plugin_group(suite, runner, whole);
}

}  // namespace

bool is_node_test(const word_list& command) {
    const word_list names{"node", "nodejs"};
    if (!names_program(command, names)) return false;
    // After the name of a script, the word is an argument of that script.
    const std::size_t script = started_by(command, program_in(command, names));
    return std::ranges::find(command, "--test") - command.begin() <
           static_cast<std::ptrdiff_t>(script);
}

test_suite list_node_test(const word_list& command) {
    const word_list variables = user_variables({"NODE_OPTIONS", "NODE_PATH"});
    std::vector<plugin_list> lists = lists_of(with_node_plugin(command), variables);
    std::ranges::sort(lists, {}, [](const plugin_list& it) { return it.command.back(); });
    const char* const usual = std::getenv("NODE_OPTIONS");
    const word_list options = command + words_in(usual != nullptr ? usual : "");
    const word_list seed = node_seed_in(options);
    if (seed.empty() && std::ranges::count(options, "--test-randomize") != 0) {
        // The process of each file has got the seed that this one run has drawn.
        for (plugin_list& each : lists) {
            each.command = without_option(each.command, node_seed_option);
            each.shuffles = each.can_shuffle = true;
        }
    }
    const auto own_command_of = [node = command[program_in(command, {"node", "nodejs"})], seed](
                                    const std::vector<plugin_test>& tests, std::uint32_t order) {
        word_list words = with_node_order(word_list{node, "--test"} + seed, order);
        // Older versions compare only the last title.
        for (const plugin_test& each : tests) {
            const std::size_t end = each.name.rfind(" > ");
            words.push_back(
                "--test-name-pattern=" +
                regex_for(end == std::string::npos ? each.title : each.name.substr(end + 3)) + "$");
        }
        for (const plugin_test& each : tests) {
            if (std::ranges::count(words, each.file) == 0) words.push_back(each.file);
        }
        return words;
    };
    plugin_runner runner{.name = "node",
                         .variables = variables,
                         .with_order = with_node_order,
                         .own_command_of = own_command_of};
    const auto own = std::ranges::find_if(lists, is_list_of_runner);
    const plugin_list whole = own == lists.end() ? plugin_list{} : *own;
    std::erase_if(lists, is_list_of_runner);
    test_suite suite;
    if (!whole.tests.empty() || has_own_work(whole.command)) {
        add_whole_command(suite, runner, whole, lists);
        return suite;
    }
    for (const plugin_list& each : lists) {
        const std::string file = project_path(each.command.back());
        runner.group_name = file + "::*";
        if (each.tests.empty()) {
            suite.tests.push_back({.runner = "node",
                                   .name = file,
                                   .command = each.variables + variables + plain_command_of(each)});
        } else {
            add_plugin_group(suite, runner, each);
        }
    }
    add_all_programs(suite, !has_option(command, "--test-concurrency", "1"));
    return suite;
}

word_list observed_node_test(const word_list& command) { return with_node_plugin(command); }

followed_suite follow_node_test(const word_list& command, test_machine& machine) {
    return followed_by_plugin("node", with_node_plugin(command, machine.plugin_paths()));
}

}  // namespace partita::engine::suites
