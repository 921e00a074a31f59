// CTest. Most of its tests are plain commands, which run without it.

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <variant>

#include <entrances/suites/runners/ctest_presets.hpp>
#include <entrances/suites/runners/runner.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/failure.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

namespace partita::engine::suites {
namespace {

/// The user's command, and the tests that it has listed.
struct ctest_project {
    word_list command;    ///< without the options that repeat a failed test
    word_list retries;    ///< those options
    std::string timeout;  ///< of --timeout; may be empty
    bool is_parallel = false;
    /// Its variables and its time limit are not in the list, so only ctest can run a test.
    std::optional<ctest_execution> preset;
    std::map<std::string, word_list> dependencies;  ///< by the name of each listed test

    /// ctest adds the fixtures of a test by itself, but not what it only depends on.
    [[nodiscard]] word_list selecting(const word_list& names) const {
        if (names.empty()) return {};
        word_list all = names;
        std::set<std::string> included(names.begin(), names.end());
        for (std::size_t index = 0; index < all.size(); ++index) {
            const auto own = dependencies.find(all[index]);
            if (own == dependencies.end()) continue;
            for (const std::string& each : own->second) {
                if (dependencies.contains(each) && included.insert(each).second)
                    all.push_back(each);
            }
        }
        // Of two patterns, ctest takes the last.
        return {"-R", regex_for_any(all)};
    }
};

/// The words after `--` are arguments of the tests.
word_list ctest_options_in(const word_list& command) {
    return {command.begin(), std::ranges::find(command, "--")};
}

/// In these modes ctest ignores `--show-only`, or also builds and submits.
void refuse_other_modes(const word_list& options) {
    for (std::size_t index = 1; index < options.size(); ++index) {
        const std::string& word = options[index];
        const auto is_any_of = [&](const char* names) {
            return std::ranges::any_of(words_in(names),
                                       [&](const std::string& it) { return word.starts_with(it); });
        };
        const std::string next = index + 1 < options.size() ? options[index + 1] : "";
        const bool only_tests =
            lower_case(word).ends_with("test") || lower_case(next).ends_with("test");
        if (is_any_of("-S --script --build-and-test") ||
            (is_any_of("-D --dashboard -T --test-action") && !only_tests)) {
            throw failure("ctest cannot list its tests with " + shown(word) +
                          "; build them first, and run ctest without it");
        }
    }
}

ctest_project ctest_project_of(const word_list& command) {
    ctest_project project;
    if (const char* const jobs = std::getenv("CTEST_PARALLEL_LEVEL")) {
        project.is_parallel = std::string_view(jobs) != "1";
        project.command = user_variables({"CTEST_PARALLEL_LEVEL"});
    }
    const word_list options = ctest_options_in(command);
    project.preset = ctest_preset_in(options);
    if (project.preset)
        project.is_parallel = project.preset->is_parallel.value_or(project.is_parallel);
    for (std::size_t index = 0; index < options.size(); ++index) {
        const std::string& word = options[index];
        const std::string next = index + 1 < options.size() ? options[index + 1] : "";
        if (word == "--timeout") project.timeout = next;
        if (word.starts_with("-j") || word.starts_with("--parallel"))
            project.is_parallel = word != "-j1" && next != "1";
        if (word == "--repeat" && !next.starts_with("until-fail")) {
            project.retries = {word, next};
            ++index;
        } else if (word != "-Q" && word != "--quiet" && word != "--progress") {
            project.command.push_back(with_simulated_paths(word));
        }
    }
    project.command.emplace_back("--output-on-failure");
    std::transform(command.begin() + std::ssize(options), command.end(),
                   std::back_inserter(project.command), with_simulated_paths);
    return project;
}

/// `1/5 Test #3: name ....   Passed    0.01 sec`. ctest also reports the fixtures of a test.
std::optional<reported_test> read_ctest_report(std::string_view line) {
    // With -V, the output of a test follows its number and a colon.
    line.remove_prefix(std::min(line.find_first_not_of(" /0123456789"), line.size()));
    const auto test = line.starts_with("Test ") ? between(line, "Test ", "") : std::nullopt;
    const std::size_t end = test ? test->rfind(" .") : std::string::npos;
    if (end == std::string::npos || test->find(": ") >= end - 1 ||
        test->find('#') != test->find_first_not_of(' '))
        return std::nullopt;
    const auto has = [&](std::string_view word) {
        return test->find(word, end) != std::string::npos;
    };
    const test_event event = has("Skipped") || has("(Disabled)") ? test_event::is_skipped
                             : has("Passed")                     ? test_event::passes
                                                                 : test_event::fails;
    return reported_test{between(test->substr(0, end), ": ", "").value(), event};
}

std::string seconds_in(const json_reader& number) {
    const auto* const digits = std::get_if<json_digits>(&number.value().is);
    return digits != nullptr ? digits->text : std::to_string(number.count());
}

std::vector<json_reader> ctest_items(const json_reader& entry, std::string_view key) {
    return entry.has(key) ? entry[key].items() : std::vector<json_reader>{};
}

/// Nothing if only ctest can run or judge the test.
std::optional<listed_test> plain_ctest(const json_reader& entry, std::string timeout) {
    const word_list harmless = words_in(
        "LABELS WORKING_DIRECTORY ENVIRONMENT TIMEOUT COST PROCESSORS PROCESSOR_AFFINITY "
        "RUN_SERIAL "
        "RESOURCE_LOCK FIXTURES_SETUP ATTACHED_FILES ATTACHED_FILES_ON_FAIL MEASUREMENT "
        "DEF_SOURCE_LINE");
    constexpr std::string_view filter_flag = "--gtest_filter=";
    listed_test test{
        .runner = "ctest", .name = entry["name"].text(), .command = {}, .directory = "."};
    word_list words;
    for (const json_reader& each : ctest_items(entry, "command"))
        words.push_back(with_simulated_paths(each.text()));
    if (words.empty()) return std::nullopt;
    const auto filter = std::ranges::find_if(words, [&](const std::string& it) {
        return it.starts_with(filter_flag) && it.find_first_of("*?:") == std::string::npos;
    });
    if (filter != words.end()) use_googletest(test, filter->substr(filter_flag.size()));
    for (const json_reader& each : ctest_items(entry, "properties")) {
        const std::string& name = each["name"].text();
        const bool is_read_here = name == "SKIP_REGULAR_EXPRESSION" && filter != words.end();
        if (std::ranges::count(harmless, name) == 0 && !is_read_here) return std::nullopt;
        if (name == "TIMEOUT") timeout = seconds_in(each["value"]);
        if (name == "WORKING_DIRECTORY") test.directory = project_path(each["value"].text());
        if (name != "ENVIRONMENT") continue;
        for (const json_reader& variable : each["value"].items())
            test.command.push_back(with_simulated_paths(variable.text()));
    }
    // `timeout` starts in the directory of the test, so it needs the absolute path.
    if (!timeout.empty()) {
        test.command = test.command + word_list{"timeout", "--verbose", timeout} + words;
        return test;
    }
    words.front() = project_path(entry["command"].items().front().text());
    if (words.front().find('/') == std::string::npos) words.front().insert(0, "./");
    test.command = test.command + words;
    return test;
}

/// Also notes their dependencies.
std::vector<json_reader> enabled_ctests(const json_reader& root, ctest_project& project) {
    std::vector<json_reader> entries;
    for (const json_reader& entry : root["tests"].items()) {
        bool is_disabled = false;
        word_list& dependencies = project.dependencies[entry["name"].text()];
        for (const json_reader& each : ctest_items(entry, "properties")) {
            is_disabled = is_disabled || each["name"].text() == "DISABLED";
            if (each["name"].text() != "DEPENDS") continue;
            for (const json_reader& name : each["value"].items())
                dependencies.push_back(name.text());
        }
        if (!is_disabled) entries.push_back(entry);
    }
    return entries;
}

test_suite ctest_suite(const json_reader& root, const word_list& command) {
    const auto project = std::make_shared<ctest_project>(ctest_project_of(command));
    const auto launch_of = [project](const test_selection& it) {
        return test_launch{with_options(
            project->command,
            (it.retries ? project->retries : word_list{}) + project->selecting(it.names))};
    };
    const listed_test whole{.runner = "ctest",
                            .name = "*",
                            .command = {},
                            .body = "Start ",
                            .read_report = read_ctest_report};
    std::vector<listed_test> tests;
    std::map<std::string, int> uses;  // two directories may use one name
    for (const json_reader& each : enabled_ctests(root, *project)) {
        const std::string& name = each["name"].text();
        listed_test& test = tests.emplace_back(
            project->preset ? whole : plain_ctest(each, project->timeout).value_or(whole));
        if (test.command.empty()) {
            test.command = launch_of({.names = {name}}).command;
            test.body = ": " + name;
            test.reported_name = name;
        }
        test.name = test.member_name = name;
        if (const int use = ++uses[name]; use > 1) test.name += " (" + std::to_string(use) + ")";
    }
    test_suite suite;
    const ctest_execution preset = project->preset.value_or(ctest_execution{});
    // No option overrides it, and a retry would hide each failure of a search.
    if (preset.retries == true) add_ignored_setting(suite, "ctest", "the preset", "repeat");
    // Only its newer versions take a seed for a random order.
    const bool shuffles =
        (preset.shuffles == true || std::ranges::count(command, "--schedule-random") != 0) &&
        without_option(command, "--schedule-random-seed") == command;
    add_group(suite, std::move(tests), whole,
              {.launch_of = launch_of,
               .own_command_of =
                   [project, command](const test_selection& it, bool) {
                       return with_options(command, project->selecting(it.names));
                   },
               .shuffles = shuffles,
               .can_retry = !project->retries.empty(),
               .overlap = project->is_parallel ? test_overlap::all : test_overlap::none});
    return suite;
}

}  // namespace

bool is_ctest(const word_list& command) { return file_name_of(command.front()) == "ctest"; }

test_suite list_ctest(const word_list& command) {
    constexpr json_bounds bounds{.bytes_max = 64 << 20, .elements_max = 1'000'000};
    refuse_other_modes(ctest_options_in(command));
    // In the first place, it cannot be the value of another option or an argument of the tests.
    const std::string listing = output_of(word_list{command.front(), "--show-only=json-v1"} +
                                          word_list(command.begin() + 1, command.end()));
    // With --test-dir, a line of text precedes the JSON.
    const std::string_view json =
        std::string_view(listing).substr(std::min(listing.find('{'), listing.size()));
    return value_or_throw(read_json(json, "the list of ctest", bounds, [&](const json_reader& it) {
        return ctest_suite(it, command);
    }));
}

followed_suite follow_ctest(const word_list& command, test_machine&) {
    return {.runner = "ctest",
            .launch_of =
                [command](const word_list& names) {
                    // Of two patterns, ctest takes the last.
                    return test_launch{names.empty()
                                           ? command
                                           : with_options(command, {"-R", regex_for_any(names)})};
                },
            .read_report = read_ctest_report};
}

}  // namespace partita::engine::suites
