// Programs of GoogleTest.

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>

#include <entrances/suites/runners/runner.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita::engine::suites {
namespace {

/// The summary has the same marks, before a number or a name.
std::optional<reported_test> read_googletest_report(std::string_view line) {
    constexpr std::array<std::pair<std::string_view, test_event>, 4> marks{
        {{"[ RUN      ] ", test_event::begins},
         {"[       OK ] ", test_event::passes},
         {"[  SKIPPED ] ", test_event::is_skipped},
         {"[  FAILED  ] ", test_event::fails}}};
    for (const auto& [mark, event] : marks) {
        const std::string rest = between(line, mark, "").value_or("");
        const std::string name = rest.substr(0, rest.find_first_of(" ,"));
        if (name.find('.') != std::string::npos) return reported_test{name, event};
    }
    return std::nullopt;
}

/// GoogleTest's rule, for the name of a suite or of a test.
bool is_disabled_in_googletest(const std::string& name) {
    return name.starts_with("DISABLED_") || name.find("/DISABLED_") != std::string::npos;
}

/// GoogleTest shuffles all tests, and then leaves out those that the filter lacks. Of two flags
/// it takes the last.
word_list googletest_flags(const test_selection& selection) {
    word_list flags;
    if (!selection.names.empty()) flags.push_back("--gtest_filter=" + joined(selection.names, ":"));
    if (selection.order == 0) return flags;
    return flags +
           word_list{"--gtest_shuffle", "--gtest_random_seed=" + std::to_string(selection.order)};
}

/// Empty if the command lacks the flag.
std::string googletest_value(const word_list& command, const std::string& flag) {
    std::string value;
    for (const std::string& each : command) {
        if (each == flag) value = "1";
        if (each.starts_with(flag + "=")) value = each.substr(flag.size() + 1);
    }
    return value;
}

/// Each flag has a variable, which the user's flags override.
word_list with_googletest_variables(word_list command) {
    for (const std::string& name : words_in("filter repeat shuffle random_seed")) {
        std::string variable = "GTEST_" + name;
        for (char& each : variable) each = static_cast<char>(std::toupper(each));
        if (const char* const value = std::getenv(variable.c_str()))
            command.insert(command.begin() + 1, "--gtest_" + name + "=" + value);
    }
    return command;
}

/// Without the flags that would hide or change the reports.
word_list with_plain_reports(word_list command) {
    std::erase_if(command, [](const std::string& it) {
        return it.starts_with("--gtest_brief") || it.starts_with("--gtest_color");
    });
    return command;
}

test_group googletest_group(const word_list& command, const word_list& plain) {
    constexpr std::uint32_t seed_max = 99'999;
    const std::string shuffle = googletest_value(command, "--gtest_shuffle");
    const bool has_order = !shuffle.empty() && shuffle != "0";
    const std::uint64_t seed =
        parse_number(googletest_value(command, "--gtest_random_seed")).value_or(0);
    const bool is_fixed = seed != 0 && seed <= seed_max;
    return {
        .launch_of =
            [plain](const test_selection& it) { return test_launch{plain + googletest_flags(it)}; },
        .own_command_of = [command](const test_selection& it,
                                    bool) { return command + googletest_flags(it); },
        .own_order = !has_order ? 0
                     : is_fixed ? static_cast<std::uint32_t>(seed)
                                : 1,
        .shuffles = has_order && !is_fixed,
        .orders_max = seed_max};
}

}  // namespace

void use_googletest(listed_test& test, const std::string& name) {
    test.body = "[ RUN      ]";
    test.read_report = read_googletest_report;
    test.reported_name = name;
}

bool is_googletest_program(const word_list& command) {
    // The second is in the name of a function, which a program has even if the library is shared.
    return program_contains(command.front(), "GTEST_SHARD_INDEX") ||
           program_contains(command.front(), "MakeAndRegisterTestInfo");
}

test_suite list_googletest_program(const word_list& user) {
    const word_list command = with_googletest_variables(user);
    const word_list plain = with_plain_reports(command);
    word_list others = plain;
    std::erase_if(others, [](const std::string& it) {
        return it.starts_with("--gtest_filter=") || it.starts_with("--gtest_repeat=");
    });
    const bool runs_disabled = std::ranges::count(command, "--gtest_also_run_disabled_tests") != 0;
    listed_test program{.runner = "googletest " + file_name_of(command.front()),
                        .name = "*",
                        .command = {},
                        .directory = "."};
    use_googletest(program, "");
    std::vector<listed_test> tests;
    std::string prefix;
    // If its main() keeps the flags from GoogleTest, the variable still lets no test run.
    const std::string listing =
        output_of(with_options(without_option(plain, "--gtest_repeat"), {"--gtest_list_tests"}),
                  {"GTEST_REPEAT=0"});
    // A line `Suite.` precedes the indented names of its tests. Each line may end in a comment.
    for (const std::string& line : lines_in(listing)) {
        const bool is_test = line.starts_with("  ");
        const std::string word = between(line + " ", is_test ? "  " : "", " ").value();
        if (!is_test) prefix = word.ends_with('.') ? word : "";
        const std::string name = prefix + word;
        if (!is_test || prefix.empty() || word.empty()) continue;
        if (!runs_disabled &&
            (is_disabled_in_googletest(prefix) || is_disabled_in_googletest(word)))
            continue;
        listed_test& test = tests.emplace_back(program);
        test.name = name;
        test.command = others + word_list{"--gtest_filter=" + name};
        use_googletest(test, name);
    }
    test_suite suite;
    add_group(suite, std::move(tests), program, googletest_group(command, plain));
    return suite;
}

followed_suite follow_googletest_program(const word_list& command, test_machine&) {
    return {.runner = "googletest",
            .launch_of =
                [plain = with_plain_reports(command)](const word_list& names) {
                    return test_launch{plain + googletest_flags({.names = names})};
                },
            .read_report = read_googletest_report};
}

}  // namespace partita::engine::suites
