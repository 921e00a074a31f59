#include <entrances/suites/runners/plugin.hpp>

#include <unistd.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <memory>
#include <utility>

#include <partita/text/failure.hpp>
#include <partita/text/files.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita::engine::suites {
namespace {

constexpr auto plugin_files = std::to_array<plugin_file>({
#include "plugins.inc"
});

constexpr json_bounds list_bounds{.bytes_max = 256 << 20, .elements_max = 1'000'000};

word_list texts_in(const json_reader& root, std::string_view key) {
    word_list texts;
    if (!root.has(key)) return texts;
    for (const json_reader& each : root[key].items()) texts.push_back(each.text());
    return texts;
}

/// A line without a command continues the previous list.
void add_line(const json_reader& root, std::vector<plugin_list>& lists) {
    const auto number_at = [&](std::string_view key) {
        return root.has(key) ? root[key].count() : 0;
    };
    if (root.has("command") || lists.empty()) {
        lists.push_back({.command = texts_in(root, "command"),
                         .paths = texts_in(root, "paths"),
                         .tests = {},
                         .shuffles = number_at("shuffles") != 0,
                         .can_shuffle = number_at("can_shuffle") != 0,
                         .checks_coverage = number_at("checks_coverage") != 0,
                         .order = static_cast<std::uint32_t>(number_at("order")),
                         .overlaps = number_at("overlaps") != 0});
    }
    if (!root.has("tests")) return;
    for (const json_reader& each : root["tests"].items()) {
        const auto text_at = [&](std::string_view key) {
            return each.has(key) ? each[key].text() : "";
        };
        lists.back().tests.push_back({.name = each["name"].text(),
                                      .file = text_at("file"),
                                      .title = text_at("title"),
                                      .variable = text_at("variable")});
    }
}

std::filesystem::path variables_file_of(const std::filesystem::path& list) {
    return list.string() + ".variables";
}

/// See plugin_list::variables. Each command has a file of its own.
word_list variables_of_starters(const word_list& command, const std::filesystem::path& list,
                                const tool_environment& tool) {
    if (!exists(variables_file_of(list))) return {};
    const word_list added = variables_added(variables_file_of(list), tool);
    if (added.empty()) return {};
    const std::string name = to_hex(name_hash(joined_names(command, with_simulated_paths, "\n")));
    return {put_variables("runner-" + name + ".variables", added)};
}

}  // namespace

std::optional<reported_test> read_plugin_report(std::string_view line) {
    constexpr std::array<std::pair<std::string_view, test_event>, 4> marks{
        {{"partita: begins ", test_event::begins},
         {"partita: passed ", test_event::passes},
         {"partita: skipped ", test_event::is_skipped},
         {"partita: failed ", test_event::fails}}};
    // node:test passes the output of a child on as a comment.
    if (line.starts_with("# ")) line.remove_prefix(2);
    for (const auto& [mark, event] : marks) {
        if (line.starts_with(mark))
            return reported_test{std::string(line.substr(mark.size())), event};
    }
    return std::nullopt;
}

std::string selection_text(const test_selection& selection) {
    return joined(word_list{"*", std::to_string(selection.order), selection.retries ? "1" : "0"} +
                      selection.names,
                  "\t");
}

std::vector<plugin_file> plugin_files_with(std::string_view prefix) {
    std::vector<plugin_file> files;
    std::ranges::copy_if(plugin_files, std::back_inserter(files),
                         [&](const plugin_file& it) { return it.name.starts_with(prefix); });
    return files;
}

std::string put_plugin(std::string_view prefix) {
    std::string first;
    for (const auto& [name, text] : plugin_files_with(prefix)) {
        const std::filesystem::path file = own_path(std::string(name));
        put_own_file(file, std::string(text), false);
        if (first.empty()) first = "./" + file.string();
    }
    return first;
}

std::string absolute_plugin(std::string_view prefix) {
    return std::filesystem::absolute(put_plugin(prefix)).lexically_normal();
}

std::vector<plugin_list> lists_of(const word_list& command, const word_list& variables,
                                  const std::string& directory) {
    const std::filesystem::path file = absolute(own_path("list-" + std::to_string(::getpid())));
    const std::unique_ptr<const std::filesystem::path, void (*)(const std::filesystem::path*)>
        cleanup(&file, [](const std::filesystem::path* it) {
            std::error_code ignored;
            remove(*it, ignored);
            remove(variables_file_of(*it), ignored);
        });
    write_file(file, "");
    const tool_environment tool{variables + word_list{"PARTITA_LIST=" + file.string()}};
    output_of(command, tool.variables, directory);
    std::vector<plugin_list> lists;
    for (const std::string& each : lines_in(read_file(file, list_bounds.bytes_max))) {
        (void)value_or_throw(
            read_json(each, "the list of tests", list_bounds, [&](const json_reader& it) {
                add_line(it, lists);
                return true;
            }));
    }
    if (lists.empty()) throw failure(shown(file_name_of(command.front())) + " has found no test");
    const word_list added = variables_of_starters(command, file, tool);
    for (plugin_list& each : lists) each.variables = added;
    return lists;
}

void add_plugin_group(test_suite& suite, const plugin_runner& runner, const plugin_list& list) {
    word_list command = list.variables;
    for (const std::string& each : runner.variables) command.push_back(with_simulated_paths(each));
    command.push_back(project_path(list.command.at(0)));
    for (std::size_t index = 1; index < list.command.size(); ++index)
        command.push_back(with_simulated_paths(list.command[index]));
    const listed_test whole{.runner = runner.name,
                            .name = runner.group_name,
                            .command = command,
                            .directory = runner.directory,
                            .body = plugin_body,
                            .read_report = read_plugin_report};
    const auto by_name = std::make_shared<std::map<std::string, plugin_test>>();
    std::vector<listed_test> tests;
    // The plug-in runs all tests that have one name as one.
    for (const plugin_test& each : list.tests) {
        if (!by_name->emplace(each.name, each).second) continue;
        listed_test& test = tests.emplace_back(whole);
        test.name = test.reported_name = each.name;
        if (!each.variable.empty()) test.command.insert(test.command.begin(), each.variable);
    }
    const bool shuffles = list.shuffles && list.can_shuffle;
    const std::uint32_t own_order = shuffles ? 1 : list.order;
    word_list all_names;
    if (runner.has_other_tests)
        std::ranges::transform(tests, std::back_inserter(all_names), &listed_test::name);
    const auto launch_of = [command, own_order, all_names, with_order = runner.with_order,
                            coverage_off = runner.coverage_off](const test_selection& it) {
        word_list words =
            with_order != nullptr && it.order != 0 ? with_order(command, it.order) : command;
        if (it.names.empty() && it.order == own_order && !coverage_off.empty())
            std::erase(words, coverage_off);
        test_selection selection = it;
        if (selection.names.empty()) selection.names = all_names;
        return test_launch{words, selection_text(selection)};
    };
    const auto own_command_of = [by_name, own = runner.own_command_of](const test_selection& it,
                                                                       bool) {
        std::vector<plugin_test> selected;
        for (const std::string& each : it.names) {
            if (by_name->contains(each)) selected.push_back(by_name->at(each));
        }
        return own(selected, it.order);
    };
    add_group(suite, std::move(tests), whole,
              {.launch_of = launch_of,
               .own_command_of = own_command_of,
               .own_order = own_order,
               .shuffles = shuffles,
               .orders_max = list.can_shuffle ? runner.orders_max : 0,
               .can_retry = runner.can_retry,
               .overlap = list.overlaps ? test_overlap::all : test_overlap::none,
               .checks_more = list.checks_coverage});
}

word_list titles_of(const std::vector<plugin_test>& tests) {
    word_list titles;
    for (const plugin_test& each : tests) titles.push_back(each.title);
    return titles;
}

}  // namespace partita::engine::suites
