// Programs of GoogleTest.

#include <algorithm>

#include <models/suites/runners/runner.hpp>

namespace partita::engine::suites {
namespace {

std::optional<reported_test> read_googletest_report(std::string_view line) {
    const auto first_word = [](const std::string& it) {
        return it.substr(0, it.find_first_of(" ,"));
    };
    if (const auto rest = between(line, "[       OK ] ", ""))
        return reported_test{first_word(*rest)};
    if (const auto rest = between(line, "[  SKIPPED ] ", ""))
        return reported_test{first_word(*rest), true};
    return std::nullopt;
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

test_suite list_googletest_program(const word_list& command) {
    word_list others = command;
    std::erase_if(others, [](const std::string& it) {
        return it.starts_with("--gtest_filter=") || it.starts_with("--gtest_repeat=") ||
               it.starts_with("--gtest_brief");
    });
    const bool runs_disabled = std::ranges::count(command, "--gtest_also_run_disabled_tests") != 0;
    const listed_test program{.runner = "googletest " + file_name_of(command.front()),
                              .name = "*",
                              .command = command,
                              .directory = ".",
                              .read_report = read_googletest_report};
    test_suite suite{.tests = {}, .groups = {program}};
    std::string prefix;
    // A line `Suite.` precedes the indented names of its tests. Each line may end in a comment.
    for (const std::string& line : lines_in(output_of(command + word_list{"--gtest_list_tests"}))) {
        const bool is_test = line.starts_with("  ");
        const std::string word = between(line + " ", is_test ? "  " : "", " ").value();
        if (!is_test) prefix = word.ends_with('.') ? word : "";
        const std::string name = prefix + word;
        if (!is_test || prefix.empty() || word.empty()) continue;
        if (!runs_disabled && name.find("DISABLED_") != std::string::npos) continue;
        listed_test& test = suite.tests.emplace_back(program);
        test.name = name;
        test.command = others + word_list{"--gtest_filter=" + name};
        test.group = 0;
        use_googletest(test, name);
    }
    return suite;
}

}  // namespace partita::engine::suites
