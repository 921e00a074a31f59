// `go test`, and the programs that `go test -c` builds.

#include <algorithm>
#include <array>
#include <cctype>
#include <climits>
#include <iterator>
#include <map>

#include <entrances/suites/runners/runner.hpp>
#include <entrances/suites/runners/test_machine.hpp>
#include <partita/text/failure.hpp>
#include <partita/text/files.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::engine::suites {
namespace {

/// The flags of a test program.
struct go_flags {
    word_list others;        ///< that each trial gets
    std::string pattern;     ///< of `-test.run`
    std::string shuffle;     ///< `on`, `off` or a seed
    word_list benchmarks{};  ///< the flag that selects them, if there is one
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
    go_flags flags{.others = {}, .pattern = ".", .shuffle = "off"};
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
        if (name == "bench") flags.benchmarks = {"-test.bench=" + value, "-test.benchtime=1x"};
        if (name == "shuffle") flags.shuffle = value;
    }
    return flags;
}

/// A subtest runs with its parent, and fails it.
std::optional<reported_test> read_go_report(std::string_view line) {
    constexpr std::array<std::pair<std::string_view, test_event>, 5> marks{
        {{"=== RUN   ", test_event::begins},
         {"=== PAUSE ", test_event::pauses},
         {"--- PASS: ", test_event::passes},
         {"--- SKIP: ", test_event::is_skipped},
         {"--- FAIL: ", test_event::fails}}};
    // A test that logs the output of another one indents it.
    if (line.starts_with("    ")) return std::nullopt;
    for (const auto& [mark, event] : marks) {
        std::optional<std::string> name = between(line, mark, mark.starts_with('=') ? "" : " (");
        if (name && name->find('/') == std::string::npos)
            return reported_test{std::move(*name), event};
    }
    return std::nullopt;
}

/// A subtest that skips itself lets its parent pass.
std::optional<reported_test> read_go_report_with_skips(std::string_view line) {
    const auto skipped =
        line.starts_with("    ") ? between(line, "--- SKIP: ", " (") : std::nullopt;
    return skipped ? reported_test{*skipped, test_event::is_skipped} : read_go_report(line);
}

/// Go shuffles all tests before it selects some.
word_list go_order(const std::string& prefix, std::uint32_t order) {
    if (order == 0) return {};
    return {prefix + "shuffle=" + std::to_string(order)};
}

/// `user` is a go command with the prefix `-`, or a test program with `-test.`.
word_list own_go_command(word_list user, const std::string& prefix, const test_selection& selection,
                         bool repeats) {
    const word_list flags = word_list{prefix + "run=" + regex_for_any(selection.names),
                                      prefix + (repeats ? "count=10000" : "count=1")} +
                            go_order(prefix, selection.order);
    user.insert(std::ranges::find(user, "-args"), flags.begin(), flags.end());
    return user;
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

/// `program` has the runner, the directory, the prefix of the names, and the user's command.
void add_go_tests(listed_test program, word_list command, test_suite& suite) {
    const word_list start(command.begin(), std::next(executable_in(command)));
    const go_flags flags = read_go_flags({command.begin() + std::ssize(start), command.end()});
    const auto list = [&](const std::string& pattern) {
        return output_of(word_list{start.back(), "-test.list=" + pattern} + flags.others, {},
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
    program.body = "=== RUN";
    const auto launch_of = [start, flags, patterns](const test_selection& selection) {
        word_list parts;
        for (const std::string& each : selection.names)
            parts = std::move(parts) + patterns.at(each);
        const std::string pattern = parts.empty() ? flags.pattern : joined(parts, "|");
        return test_launch{start + word_list{"-test.v", "-test.run=" + pattern} +
                           go_order("-test.", selection.order) + flags.others +
                           (parts.empty() ? flags.benchmarks : word_list{})};
    };
    std::vector<listed_test> tests;
    for (const std::string& name : names) {
        listed_test& test = tests.emplace_back(program);
        test.name = prefix + name;
        test.reported_name = name;
        test.command = launch_of({.names = {name}}).command;
    }
    const auto own_command_of = [user = program.command](const test_selection& it, bool repeats) {
        return own_go_command(user, is_go_test(user) ? "-" : "-test.", it, repeats);
    };
    // A seed that an order cannot hold counts as any.
    const std::optional<std::uint64_t> seed = parse_number(flags.shuffle);
    const bool is_fixed = seed > 0 && seed <= UINT32_MAX;
    const bool shuffles = flags.shuffle != "off" && !is_fixed;
    program.name = prefix + "*";
    add_group(suite, std::move(tests), std::move(program),
              {.launch_of = launch_of,
               .own_command_of = own_command_of,
               .own_order = is_fixed   ? static_cast<std::uint32_t>(seed.value())
                            : shuffles ? 1
                                       : 0,
               .shuffles = shuffles,
               .orders_max = INT32_MAX,
               .overlap = test_overlap::paused,
               .checks_more = !flags.benchmarks.empty()});
}

/// Those of GOFLAGS, which may also come from the configuration of Go.
word_list usual_go_flags(const word_list& command, const word_list& variables) {
    const auto lines =
        shell_words(output_of({command.front(), "env", "GOFLAGS"}, variables), "GOFLAGS");
    return !lines || lines->empty() ? word_list{} : lines->front().words;
}

/// Of two such flags, Go takes the last.
bool runs_packages_in_turn(const word_list& flags) {
    const auto last = std::find_if(flags.rbegin(), flags.rend(), [](const std::string& it) {
        return it == "-p" || it.starts_with("-p=");
    });
    return last != flags.rend() && has_option({std::prev(last.base()), flags.end()}, "-p", "1");
}

/// Without -c, the go command would strip the lines of the source. Of several `-ldflags` it takes
/// only the last, so each of the user's gets the flags against that too.
word_list with_source_lines(const word_list& usual, const word_list& flags) {
    const std::string keeps_lines = "-s=false -w=false";
    const auto value_in = [](const std::string& it) {
        return it.starts_with('-') ? between(it, "-ldflags=", "") : std::nullopt;
    };
    word_list words{"-ldflags="};
    std::ranges::copy_if(usual, std::back_inserter(words),
                         [&](auto& it) { return value_in(it).has_value(); });
    words = std::move(words) + flags;
    for (auto word = words.begin(); word != words.end() && *word != "-args"; ++word) {
        const bool follows_name = word != words.begin() && word[-1].ends_with("-ldflags");
        const std::optional<std::string> value = follows_name ? *word : value_in(*word);
        // Any other value begins with a pattern of packages.
        if (value && (value->empty() || value->starts_with('-')))
            word->insert(word->size() - value->size(), keeps_lines + " ");
    }
    return words;
}

/// Runs none of them. `usual` are the flags of GOFLAGS, and `folder` is a name in suite_directory.
std::vector<built_program> build_go_programs(const word_list& command, const word_list& usual,
                                             const word_list& variables,
                                             const std::string& folder) {
    // Of two such flags Go takes the last, which would run the tests on the real computer.
    for (const std::string& each :
         usual + word_list(command.begin(), std::ranges::find(command, "-args"))) {
        const std::string name = each.substr(0, each.find('='));
        if (name == "-exec" || name == "--exec")
            throw failure("found -exec, expected a `go test` without it: Partita starts the tests");
    }
    // `-C` must be the first flag.
    const auto flags = command.begin() + (command.size() > 3 && command[2] == "-C" ? 4 : 2);
    const word_list build = word_list(command.begin(), flags) +
                            word_list{"-exec", keeper_name, "-count=1"} +
                            with_source_lines(usual, {flags, command.end()});
    std::vector<built_program> programs;
    with_kept_programs(build, {variables, {"PWD"}}, [&](const kept_program& program) {
        const std::string directory = project_path(program.directory);
        const std::string name =
            (std::filesystem::path(folder) / std::filesystem::path(directory).relative_path() /
             program.original.filename())
                .lexically_normal();
        const std::filesystem::path file = own_path(name);
        put_own_file(file, read_file(program.copy, program_bytes_max), true);
        const std::string own = put_variables(name + ".variables", program.variables);
        programs.push_back({directory, word_list{own, file} + program.arguments});
    });
    return programs;
}

/// Of two such flags, Go takes the last. The user's `pattern` may also select subtests.
word_list go_selection(const std::string& prefix, const word_list& names,
                       const std::string& pattern) {
    word_list flags{prefix + "v"};
    if (names.empty()) return flags;
    const std::string tests = parts_of_pattern(pattern, '/').front();
    const bool is_single = parts_of_pattern(pattern, '|').size() == 1;
    flags.push_back(prefix + "run=" + regex_for_any(names) +
                    (is_single ? pattern.substr(tests.size()) : ""));
    return flags;
}

/// The programs of one command have the same flags.
word_list go_selection(const word_list& program, const word_list& names) {
    return go_selection("-test.", names, read_go_flags(program).pattern);
}

}  // namespace

bool is_go_test(const word_list& command) {
    return file_name_of(command.front()) == "go" && command.size() > 1 && command[1] == "test";
}

test_suite list_go_test(const word_list& command) {
    test_suite suite;
    const word_list usual = usual_go_flags(command, {});
    for (const built_program& each : build_go_programs(command, usual, {}, "bin")) {
        add_go_tests({.runner = "go",
                      .name = each.directory == "." ? "" : each.directory,
                      .command = command,
                      .directory = each.directory},
                     each.command, suite);
    }
    add_all_programs(suite, !runs_packages_in_turn(usual + command));
    return suite;
}

bool is_go_program(const word_list& command) {
    return program_contains(command.front(), "testing: invalid regexp in -test.list");
}

test_suite list_go_program(const word_list& command) {
    test_suite suite;
    add_go_tests({.runner = "go " + file_name_of(command.front()),
                  .name = "",
                  .command = command,
                  .directory = "."},
                 command, suite);
    return suite;
}

followed_suite follow_go_test(const word_list& command, test_machine& machine) {
    followed_suite suite{.runner = "go", .launch_of = {}, .read_report = read_go_report_with_skips};
    if (!machine.builds_on_computer()) {
        suite.launch_of = [command](const word_list& names) {
            // With several packages at once, the go command would print their reports late.
            const word_list flags = word_list{"-count=1", "-p=1"} + go_selection("-", names, ".");
            word_list words = command;
            words.insert(std::ranges::find(words, "-args"), flags.begin(), flags.end());
            return test_launch{words};
        };
        return suite;
    }
    const std::vector<built_program> programs = machine.built_programs([&](const word_list& it) {
        std::vector<built_program> built = build_go_programs(command, usual_go_flags(command, it),
                                                             it, machine.own_folder() + "/bin");
        if (built.empty()) throw failure("go has found no test");
        for (built_program& each : built) {
            const auto arguments = std::next(executable_in(each.command));
            const go_flags flags = read_go_flags({arguments, each.command.end()});
            each.command = word_list(each.command.begin(), arguments) +
                           word_list{"-test.run=" + flags.pattern} + flags.others;
        }
        return built;
    });
    suite.launch_of = [programs](const word_list& names) {
        return test_launch{
            command_of_programs(programs, go_selection(programs.at(0).command, names))};
    };
    return suite;
}

followed_suite follow_go_program(const word_list& command, test_machine&) {
    return {.runner = "go",
            .launch_of =
                [command](const word_list& names) {
                    return test_launch{command + go_selection(command, names)};
                },
            .read_report = read_go_report_with_skips};
}

}  // namespace partita::engine::suites
