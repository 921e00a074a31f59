// pytest, with the plug-in partita_pytest.py. Only pytest knows its options, so they stay as they
// are, and the plug-in replaces the selection.

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include <models/replaying/files.hpp>
#include <models/suites/runners/runner.hpp>
#include <models/wording/failure.hpp>
#include <partita/text/json.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine::suites {
namespace {

constexpr const char* pytest_plugin =
#include "pytest_plugin.inc"
    ;

std::optional<reported_test> read_pytest_report(std::string_view line) {
    if (!line.starts_with("partita: ")) return std::nullopt;
    if (auto name = between(line, "partita: passed ", "")) return reported_test{std::move(*name)};
    if (auto name = between(line, "partita: skipped ", ""))
        return reported_test{std::move(*name), true};
    return std::nullopt;
}

/// Those that decide which tests there are, and what they import.
word_list pytest_variables() {
    const char* const path = std::getenv("PYTHONPATH");
    const std::string earlier = path != nullptr && *path != '\0' ? std::string(path) + ":" : "";
    word_list variables{"PYTHONPATH=" + earlier + std::string(suite_directory)};
    for (const char* const name :
         {"PYTEST_ADDOPTS", "PYTEST_PLUGINS", "PYTEST_DISABLE_PLUGIN_AUTOLOAD"}) {
        if (const char* const value = std::getenv(name))
            variables.push_back(std::string(name) + "=" + value);
    }
    return variables;
}

test_suite pytest_suite(const json_reader& root) {
    listed_test all{
        .runner = "pytest", .name = "*", .command = {}, .read_report = read_pytest_report};
    for (const std::string& each : pytest_variables())
        all.command.push_back(with_simulated_paths(each));
    const std::vector<json_reader> words = root["command"].items();
    all.command.push_back(project_path(words.at(0).text()));
    for (std::size_t index = 1; index < words.size(); ++index)
        all.command.push_back(with_simulated_paths(words[index].text()));
    test_suite suite{.tests = {}, .groups = {all}};
    for (const json_reader& each : root["tests"].items()) {
        listed_test& test = suite.tests.emplace_back(all);
        test.name = test.reported_name = each.text();
        test.command.insert(test.command.begin(), "PARTITA_TEST=" + test.name);
        test.body = "partita: the body begins";
        test.group = 0;
    }
    return suite;
}

}  // namespace

bool is_pytest(const word_list& command) {
    // It may follow `python -m` or `uv run`.
    constexpr std::ptrdiff_t words_max = 6;
    const auto is_its_name = [](const std::string& it) {
        const std::string name = file_name_of(it);
        return name == "pytest" || name == "py.test" || name == "-mpytest" ||
               name.starts_with("pytest-3");
    };
    return std::any_of(command.begin(), command.begin() + std::min(std::ssize(command), words_max),
                       is_its_name);
}

test_suite list_pytest(const word_list& command) {
    constexpr json_bounds bounds{.bytes_max = 256 << 20, .elements_max = 1'000'000};
    put_own_file(own_path("partita_pytest.py"), pytest_plugin, false);
    const std::filesystem::path file = absolute(own_path("list-" + std::to_string(::getpid())));
    word_list words = command;
    words.insert(std::ranges::find(words, "--"), {"-p", "partita_pytest"});
    std::error_code ignored;
    try {
        output_of(words, pytest_variables() + word_list{"PARTITA_LIST=" + file.string()});
    } catch (const failure&) {
        remove(file, ignored);
        throw;
    }
    if (!exists(file)) throw failure("pytest has collected no test");
    const std::string listing = read_file(file, bounds.bytes_max);
    remove(file, ignored);
    return value_or_throw(read_json(listing, "the list of pytest", bounds, pytest_suite));
}

}  // namespace partita::engine::suites
