// `go test`, and the programs that `go test -c` builds.

#include <algorithm>
#include <array>

#include <cli/options/files.hpp>
#include <cli/suites/runners/runner.hpp>
#include <partita/text/list.hpp>

namespace partita::cli::suites {
namespace {

/// The flags of a test program.
struct go_flags {
    word_list others;       ///< that each trial gets
    std::string selection;  ///< of tests, from `-test.run`
    std::string subtests;   ///< the rest of that, with its slash
};

/// Leaves out what selects or repeats tests, and what writes files for the go command.
go_flags read_go_flags(const word_list& arguments) {
    const word_list with_value = words_in(
        "run count list bench fuzz shuffle testlogfile coverprofile gocoverdir outputdir "
        "fuzzcachedir");
    go_flags flags{.others = {}, .selection = ".", .subtests = ""};
    for (std::size_t index = 0; index < arguments.size(); ++index) {
        const std::string& word = arguments[index];
        const std::size_t sign = word.find('=');
        const std::string name =
            word.starts_with('-') ? between(word.substr(0, sign), "-test.", "").value_or("") : "";
        if (name == "v") continue;
        if (std::ranges::count(with_value, name) == 0) {
            flags.others.push_back(word);
            continue;
        }
        const bool takes_next = sign == std::string::npos && index + 1 < arguments.size();
        const std::string value = takes_next ? arguments[++index] : word.substr(sign + 1);
        if (name != "run" || value.empty()) continue;
        flags.selection = value.substr(0, value.find('/'));
        flags.subtests = value.substr(flags.selection.size());
    }
    if (flags.selection.empty()) flags.selection = ".";
    return flags;
}

std::optional<reported_test> read_go_report(std::string_view line) {
    if (auto name = between(line, "--- PASS: ", " (")) return reported_test{std::move(*name)};
    if (auto name = between(line, "--- SKIP: ", " (")) return reported_test{std::move(*name), true};
    return std::nullopt;
}

/// `program` has the runner, the directory, and the prefix of the names.
void add_go_tests(listed_test program, const std::string& executable, const word_list& arguments,
                  test_suite& suite) {
    constexpr std::array prefixes{"Test", "Example", "Fuzz"};
    const go_flags flags = read_go_flags(arguments);
    const auto command_for = [&](const std::string& pattern) {
        return word_list{executable, "-test.v", "-test.run=" + pattern + flags.subtests} +
               flags.others;
    };
    const std::string prefix = program.name.empty() ? "" : program.name + "::";
    program.read_report = read_go_report;
    const std::string listing =
        output_of(word_list{executable, "-test.list=" + flags.selection} + flags.others, {},
                  program.directory);
    for (const std::string& name : lines_in(listing)) {
        // TestMain may print too.
        if (std::ranges::none_of(prefixes, [&](const char* it) { return name.starts_with(it); }) ||
            name.find_first_of(" \t:.") != std::string::npos)
            continue;
        listed_test& test = suite.tests.emplace_back(program);
        test.name = prefix + name;
        test.reported_name = name;
        test.command = command_for("^" + name + "$");
        test.body = "=== RUN";
        test.group = suite.groups.size();
    }
    program.name = prefix + "*";
    program.command = command_for(flags.selection);
    suite.groups.push_back(std::move(program));
}

}  // namespace

bool is_go_test(const word_list& command) {
    return file_name_of(command.front()) == "go" && command.size() > 1 && command[1] == "test";
}

test_suite list_go_test(const word_list& command) {
    constexpr std::size_t program_bytes_max = std::size_t{4} << 30;
    // `-C` must be the first flag. Without -c, the go command would strip the lines of the source.
    const auto flags = command.begin() + (command.size() > 3 && command[2] == "-C" ? 4 : 2);
    const word_list build =
        word_list(command.begin(), flags) +
        word_list{"-exec", keeper_name, "-count=1", "-ldflags=-s=false -w=false"} +
        word_list(flags, command.end());
    test_suite suite;
    with_kept_programs(build, {}, [&](const kept_program& program) {
        const std::string directory = project_path(program.directory);
        const std::filesystem::path file = own_path(
            (std::filesystem::path("bin") / std::filesystem::path(directory).relative_path() /
             program.original.filename())
                .lexically_normal());
        put_own_file(file, read_file(program.copy, program_bytes_max), true);
        add_go_tests({.runner = "go",
                      .name = directory == "." ? "" : directory,
                      .command = {},
                      .directory = directory},
                     file, program.arguments, suite);
    });
    return suite;
}

bool is_go_program(const word_list& command) {
    return program_contains(command.front(), "testing: invalid regexp in -test.list");
}

test_suite list_go_program(const word_list& command) {
    test_suite suite;
    add_go_tests({.runner = "go " + file_name_of(command.front()),
                  .name = "",
                  .command = {},
                  .directory = "."},
                 command.front(), {command.begin() + 1, command.end()}, suite);
    return suite;
}

}  // namespace partita::cli::suites
