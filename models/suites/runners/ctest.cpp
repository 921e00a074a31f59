// CTest. Most of its tests are plain commands, which run without it.

#include <algorithm>
#include <map>
#include <variant>

#include <models/suites/runners/runner.hpp>
#include <models/wording/failure.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>

namespace partita::engine::suites {
namespace {

std::string ctest_pattern_for(const std::string& name) {
    std::string pattern = "^";
    for (const char each : name) {
        if (std::string_view(R"(\^$.|?*+()[])").find(each) != std::string_view::npos)
            pattern += '\\';
        pattern += each;
    }
    return pattern + "$";
}

/// ctest reports the fixtures of a test too, but each of them under its own name.
std::optional<reported_test> read_ctest_report(std::string_view line) {
    const auto test = between(line, "Test ", "");
    const std::size_t end = test ? test->rfind(" .") : std::string::npos;
    if (end == std::string::npos || test->find(": ") > end) return std::nullopt;
    const bool is_skipped = test->find("Skipped", end) != std::string::npos;
    if (!is_skipped && test->find("Passed", end) == std::string::npos) return std::nullopt;
    return reported_test{between(test->substr(0, end), ": ", "").value(), is_skipped};
}

std::string seconds_in(const json_reader& number) {
    const auto* const digits = std::get_if<json_digits>(&number.value().is);
    return digits != nullptr ? digits->text : std::to_string(number.count());
}

std::optional<listed_test> ctest_entry(const json_reader& entry, const word_list& ctest) {
    // Only ctest can judge a test with one of these.
    const word_list special = words_in(
        "WILL_FAIL PASS_REGULAR_EXPRESSION FAIL_REGULAR_EXPRESSION SKIP_RETURN_CODE "
        "SKIP_REGULAR_EXPRESSION FIXTURES_REQUIRED ENVIRONMENT_MODIFICATION");
    constexpr std::string_view filter_flag = "--gtest_filter=";
    listed_test test{
        .runner = "ctest", .name = entry["name"].text(), .command = {}, .directory = "."};
    word_list words;
    if (entry.has("command")) {
        for (const json_reader& each : entry["command"].items())
            words.push_back(words.empty() ? project_path(each.text())
                                          : with_simulated_paths(each.text()));
    }
    const auto filter = std::ranges::find_if(words, [&](const std::string& it) {
        return it.starts_with(filter_flag) && it.find_first_of("*?:") == std::string::npos;
    });
    if (filter != words.end()) use_googletest(test, filter->substr(filter_flag.size()));
    bool needs_ctest = words.empty();
    word_list time_limit;
    for (const json_reader& each :
         entry.has("properties") ? entry["properties"].items() : std::vector<json_reader>{}) {
        const std::string& name = each["name"].text();
        if (name == "DISABLED") return std::nullopt;
        if (name == "TIMEOUT") time_limit = {"timeout", "--verbose", seconds_in(each["value"])};
        if (name == "WORKING_DIRECTORY") test.directory = project_path(each["value"].text());
        for (const json_reader& variable :
             name == "ENVIRONMENT" ? each["value"].items() : std::vector<json_reader>{})
            test.command.push_back(with_simulated_paths(variable.text()));
        const bool is_read_here = name == "SKIP_REGULAR_EXPRESSION" && filter != words.end();
        needs_ctest = needs_ctest || (std::ranges::count(special, name) != 0 && !is_read_here);
    }
    if (!needs_ctest) {
        if (words.front().find('/') == std::string::npos) words.front().insert(0, "./");
        test.command = test.command + time_limit + words;
        return test;
    }
    // Of two patterns, ctest takes the last.
    return listed_test{
        .runner = test.runner,
        .name = test.name,
        .command = ctest + word_list{"--output-on-failure", "-R", ctest_pattern_for(test.name)},
        .body = ": " + test.name,
        .read_report = read_ctest_report,
        .reported_name = test.name};
}

}  // namespace

bool is_ctest(const word_list& command) { return file_name_of(command.front()) == "ctest"; }

test_suite list_ctest(const word_list& command) {
    constexpr json_bounds bounds{.bytes_max = 64 << 20, .elements_max = 1'000'000};
    const std::string listing = output_of(command + word_list{"--show-only=json-v1"});
    word_list ctest;
    for (const std::string& each : command) ctest.push_back(with_simulated_paths(each));
    // With --test-dir, a line of text precedes the JSON.
    const std::string_view json =
        std::string_view(listing).substr(std::min(listing.find('{'), listing.size()));
    return value_or_throw(
        read_json(json, "the list of ctest", bounds, [&](const json_reader& root) {
            test_suite suite;
            std::map<std::string, int> uses;  // two directories may use one name
            for (const json_reader& each : root["tests"].items()) {
                std::optional<listed_test> test = ctest_entry(each, ctest);
                if (!test) continue;
                if (const int use = ++uses[test->name]; use > 1)
                    test->name += " (" + std::to_string(use) + ")";
                suite.tests.push_back(std::move(*test));
            }
            return suite;
        }));
}

}  // namespace partita::engine::suites
