// `go test`, and the programs that `go test -c` builds.

#include <algorithm>
#include <cctype>
#include <climits>
#include <map>

#include <models/replaying/files.hpp>
#include <models/suites/runners/runner.hpp>
#include <partita/text/list.hpp>

namespace partita::engine::suites {
namespace {

/// The flags of a test program.
struct go_flags {
    word_list others;     ///< that each trial gets
    std::string pattern;  ///< of `-test.run`
};

/// Splits a pattern as Go does: not within brackets or parentheses, or after a backslash.
word_list parts_of_pattern(const std::string& pattern, char separator) {
    word_list parts(1);
    int brackets = 0;
    int parentheses = 0;
    for (std::size_t index = 0; index < pattern.size(); ++index) {
        const char each = pattern[index];
        if (each == separator && brackets == 0 && parentheses == 0) {
            parts.emplace_back();
            continue;
        }
        parts.back() += each;
        if (each == '\\' && index + 1 < pattern.size()) parts.back() += pattern[++index];
        brackets = std::max(brackets + (each == '[' ? 1 : 0) - (each == ']' ? 1 : 0), 0);
        if (brackets == 0) parentheses += (each == '(' ? 1 : 0) - (each == ')' ? 1 : 0);
    }
    return parts;
}

/// Leaves out what selects tests, and what writes files for the go command.
go_flags read_go_flags(const word_list& arguments) {
    const word_list with_value = words_in(
        "run list bench fuzz shuffle testlogfile coverprofile gocoverdir outputdir "
        "fuzzcachedir");
    go_flags flags{.others = {}, .pattern = "."};
    for (std::size_t index = 0; index < arguments.size(); ++index) {
        const std::string& word = arguments[index];
        const std::size_t sign = word.find('=');
        const std::string name =
            word.starts_with('-') ? between(word.substr(0, sign), "-test.", "").value_or("") : "";
        if (name == "v" || word == "-test.count=1") continue;
        if (std::ranges::count(with_value, name) == 0) {
            flags.others.push_back(word);
            continue;
        }
        const bool takes_next = sign == std::string::npos && index + 1 < arguments.size();
        const std::string value = takes_next ? arguments[++index] : word.substr(sign + 1);
        if (name == "run" && !value.empty()) flags.pattern = value;
    }
    return flags;
}

std::optional<reported_test> read_go_report(std::string_view line) {
    if (auto name = between(line, "--- PASS: ", " (")) return reported_test{std::move(*name)};
    if (auto name = between(line, "--- SKIP: ", " (")) return reported_test{std::move(*name), true};
    return std::nullopt;
}

/// The name at the end of a line. TestMain may have printed before it, without a line break.
std::optional<std::string> go_test_at_end(const std::string& line) {
    const auto is_foreign = [](char it) {
        const auto byte = static_cast<unsigned char>(it);
        return byte <= SCHAR_MAX && std::isalnum(byte) == 0 && it != '_';
    };
    const std::string word(std::find_if(line.rbegin(), line.rend(), is_foreign).base(), line.end());
    const std::size_t begin =
        std::min({word.find("Test"), word.find("Example"), word.find("Fuzz")});
    return begin == word.npos ? std::nullopt : std::optional(word.substr(begin));
}

/// `list` returns what the program prints for a pattern.
word_list go_tests_for(const std::string& pattern, const auto& list) {
    const word_list lines = lines_in(list(pattern.empty() ? "." : pattern));
    const auto is_name = [](const std::string& it) { return go_test_at_end(it) == it; };
    const auto may_have_name = [](const std::string& it) { return go_test_at_end(it).has_value(); };
    const bool is_noisy =
        std::ranges::count_if(lines, may_have_name) != std::ranges::count_if(lines, is_name);
    const word_list noise = is_noisy ? lines_in(list("^$")) : word_list{};
    word_list names;
    for (const std::string& each : lines) {
        const std::optional<std::string> name = go_test_at_end(each);
        if (name && std::ranges::count(noise, each) == 0) names.push_back(*name);
    }
    return names;
}

/// `program` has the runner, the directory, and the prefix of the names.
void add_go_tests(listed_test program, const std::string& executable, const word_list& arguments,
                  test_suite& suite) {
    const go_flags flags = read_go_flags(arguments);
    const auto command_for = [&](const std::string& pattern) {
        return word_list{executable, "-test.v", "-test.run=" + pattern} + flags.others;
    };
    const auto list = [&](const std::string& pattern) {
        return output_of(word_list{executable, "-test.list=" + pattern} + flags.others, {},
                         program.directory);
    };
    // Each alternative has a pattern for tests, and then one for each level of subtests.
    word_list alternatives = parts_of_pattern(flags.pattern, '|');
    if (flags.pattern.find('/') == std::string::npos) alternatives = {flags.pattern};
    word_list names;
    std::map<std::string, word_list> patterns;
    for (const std::string& each : alternatives) {
        const std::string selection = parts_of_pattern(each, '/').front();
        for (const std::string& name : go_tests_for(selection, list)) {
            if (!patterns.contains(name)) names.push_back(name);
            patterns[name].push_back("^" + name + "$" + each.substr(selection.size()));
        }
    }
    const std::string prefix = program.name.empty() ? "" : program.name + "::";
    program.read_report = read_go_report;
    for (const std::string& name : names) {
        listed_test& test = suite.tests.emplace_back(program);
        test.name = prefix + name;
        test.reported_name = name;
        test.command = command_for(joined(patterns[name], "|"));
        test.body = "=== RUN";
        test.group = suite.groups.size();
    }
    program.name = prefix + "*";
    program.command = command_for(flags.pattern);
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

}  // namespace partita::engine::suites
