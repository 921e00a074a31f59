// `cargo test`, and the programs that `rustc --test` builds.

#include <sys/utsname.h>

#include <algorithm>
#include <cctype>
#include <set>

#include <entrances/suites/runners/runner.hpp>
#include <entrances/suites/runners/rust_examples.hpp>
#include <entrances/suites/runners/test_machine.hpp>
#include <partita/text/list.hpp>

namespace partita::engine::suites {
namespace {

/// Only the usual harness reads this variable.
constexpr std::string_view rust_harness_mark = "RUST_TEST_THREADS";

std::optional<reported_test> read_rust_report(std::string_view line) {
    const std::size_t dots = line.find(" ... ");
    if (!line.starts_with("test ") || dots == line.npos) return std::nullopt;
    const std::string name = between(line, "test ", " ").value();
    if (line.substr(dots).starts_with(" ... ignored"))
        return reported_test{name, test_event::is_skipped};
    if (line.ends_with("FAILED")) return reported_test{name, test_event::fails};
    // With one thread, the name appears before the test runs, and the output of a child can follow.
    return reported_test{
        name, line.ends_with(" ok") ? test_event::passes : test_event::passes_with_program};
}

/// The option overrides the variable.
bool has_one_test_thread(const word_list& arguments, const word_list& variables) {
    const std::string option = "--test-threads";
    if (std::ranges::none_of(arguments, [&](auto& it) { return it.starts_with(option); }))
        return std::ranges::count(variables, std::string(rust_harness_mark) + "=1") != 0;
    return has_option(arguments, option, "1");
}

/// `program` has the runner, the directory, the prefix of the names, and the variables and the
/// executable. `variables` are the same on the real computer. The arguments of a test program may
/// follow the `user`'s command.
void add_rust_tests(listed_test program, const word_list& variables, const word_list& arguments,
                    const word_list& user, test_suite& suite) {
    const word_list kept_flags = words_in("--ignored --include-ignored");
    word_list flags;
    for (const std::string& each : arguments) {
        if (std::ranges::count(kept_flags, each) != 0) flags.push_back(each);
    }
    const std::string prefix = program.name.empty() ? "" : program.name + "::";
    program.read_report = read_rust_report;
    // In the first place, the option cannot be taken for a filter.
    const std::string listing = output_of(word_list{program.command.back(), "--list"} + arguments,
                                          variables, program.directory);
    std::vector<listed_test> tests;
    for (const std::string& line : lines_in(listing)) {
        if (!line.ends_with(": test")) continue;
        listed_test& test = tests.emplace_back(program);
        test.reported_name = line.substr(0, line.rfind(':'));
        test.name = prefix + test.reported_name;
        test.command = program.command + word_list{"--test-threads=1"} + flags +
                       word_list{"--exact", test.reported_name};
        test.body = "running 1 test";
    }
    const bool is_serial = has_one_test_thread(arguments, variables);
    if (is_serial) flags.emplace_back("--test-threads=1");
    const auto launch_of = [start = program.command, arguments, flags](const test_selection& it) {
        return test_launch{
            start + (it.names.empty() ? arguments : flags + word_list{"--exact"} + it.names)};
    };
    program.name = prefix + "*";
    program.body = "running ";
    // Only a nightly compiler has an option for the order.
    add_group(suite, std::move(tests), std::move(program),
              {.launch_of = launch_of,
               .own_command_of = [user](const test_selection& it,
                                        bool) { return user + word_list{"--exact"} + it.names; },
               .overlap = is_serial ? test_overlap::none : test_overlap::all});
}

/// The name of a build has a hash. A link keeps the program next to those that its tests start.
std::string link_to(const std::filesystem::path& build, const std::string& name) {
    const std::filesystem::path link = own_path(name);
    const std::string inside = project_path(build);
    const std::filesystem::path target =
        inside.starts_with('/')
            ? std::filesystem::path(inside)
            : std::filesystem::path(inside).lexically_relative(link.parent_path());
    if (std::error_code ignored; read_symlink(link, ignored) != target) {
        remove(link, ignored);
        create_symlink(target, link);
    }
    return link;
}

std::string own_architecture() {
    utsname system{};
    uname(&system);
    return system.machine;
}

tool_environment cargo_environment(const word_list& variables) {
    std::string target = "CARGO_TARGET_" + own_architecture() + "_UNKNOWN_LINUX_";
    for (char& each : target) each = static_cast<char>(std::toupper(each));
    return {.variables = variables + word_list{target + "GNU_RUNNER=" + keeper_name,
                                               target + "MUSL_RUNNER=" + keeper_name},
            .own_prefixes = {"CARGO_PKG_", "CARGO_MANIFEST_", "CARGO_BIN_EXE_",
                             std::string(rust_harness_mark)}};
}

/// The variables and the executable. `name` is one in suite_directory.
word_list start_of_program(const kept_program& program, const std::string& name) {
    return {put_variables(name + ".variables", program.variables), link_to(program.original, name)};
}

/// Further words are then arguments of the test programs.
word_list with_program_arguments(const word_list& cargo) {
    return std::ranges::count(cargo, "--") != 0 ? cargo : cargo + word_list{"--"};
}

/// With cargo_environment(), it passes each test program to the keeper.
word_list cargo_build_of(const word_list& cargo) {
    // The variables cover only the targets of this computer, and `--config` overrides them.
    word_list targets{"'cfg(all())'"};
    if (without_option(cargo, "--config") != cargo) {
        for (const char* const library : {"gnu", "musl"})
            targets.push_back(own_architecture() + "-unknown-linux-" + library);
    }
    word_list words = with_program_arguments(cargo);
    words.insert(std::ranges::find(words, "--") + 1, "--list");
    for (const std::string& each : targets)
        words =
            with_options(words, {"--config", "target." + each + ".runner='" + keeper_name + "'"});
    return words;
}

/// Adds it to `names`.
std::string new_name_of(const kept_program& program, std::set<std::string>& names) {
    const std::string file = program.original.filename();
    std::string name = (std::filesystem::path(project_path(program.directory)).relative_path() /
                        file.substr(0, file.rfind('-')))
                           .lexically_normal();
    // A library and its executable have one name.
    while (!names.insert(name).second) name += '+';
    return name;
}

/// A quiet program does not name the tests that it runs.
word_list running_arguments(word_list arguments) {
    std::erase_if(arguments,
                  [](const std::string& it) { return it == "--list" || it == "--quiet"; });
    return arguments;
}

/// Without the examples of the documentation.
std::vector<built_program> build_rust_programs(const word_list& cargo, const word_list& variables,
                                               const std::string& folder) {
    std::vector<built_program> programs;
    std::set<std::string> names;
    const word_list build = cargo_build_of(cargo);
    with_kept_programs(build, cargo_environment(variables), [&](const kept_program& program) {
        const word_list words =
            start_of_program(program, folder + "/bin/" + new_name_of(program, names));
        programs.push_back(
            {project_path(program.directory), words + running_arguments(program.arguments)});
    });
    return programs;
}

/// Only tests that run one after the other show which of them has caused a call.
followed_suite followed_rust(std::function<word_list(const word_list& arguments)> command_with) {
    return {.runner = "cargo",
            .launch_of =
                [command_with = std::move(command_with)](const word_list& names) {
                    return test_launch{
                        word_list{std::string(rust_harness_mark) + "=1"} +
                        command_with(names.empty() ? names : word_list{"--exact"} + names)};
                },
            .read_report = read_rust_report};
}

}  // namespace

bool is_cargo_test(const word_list& command) {
    const std::size_t verb = command.size() > 1 && command[1].starts_with('+') ? 2 : 1;
    return file_name_of(command.front()) == "cargo" && command.size() > verb &&
           command[verb] == "test";
}

test_suite list_cargo_test(const word_list& command) {
    const word_list user = with_program_arguments(command);
    const word_list build = cargo_build_of(command);
    test_suite suite;
    std::vector<listed_test> examples;
    std::set<std::string> names;
    with_kept_programs(
        build, cargo_environment(rustdoc_variables()), [&](const kept_program& program) {
            if (std::optional<listed_test> example = rust_example_of(program))
                return examples.push_back(std::move(*example));
            const std::string directory = project_path(program.directory);
            const std::string name = new_name_of(program, names);
            const word_list words = start_of_program(program, "bin/" + name);
            const word_list arguments = running_arguments(program.arguments);
            listed_test whole{
                .runner = "cargo", .name = name, .command = words, .directory = directory};
            if (program_contains(program.original, rust_harness_mark))
                return add_rust_tests(std::move(whole), program.variables, arguments, user, suite);
            whole.command = words + arguments;
            whole.is_whole_program = true;
            suite.tests.push_back(std::move(whole));
        });
    add_all_programs(suite, false);
    std::ranges::sort(examples, {}, &listed_test::name);
    suite.tests.insert(suite.tests.end(), examples.begin(), examples.end());
    return suite;
}

bool is_rust_program(const word_list& command) {
    return program_contains(command.front(), rust_harness_mark);
}

test_suite list_rust_program(const word_list& command) {
    test_suite suite;
    const word_list variables = user_variables({std::string(rust_harness_mark)});
    add_rust_tests({.runner = "rust " + file_name_of(command.front()),
                    .name = "",
                    .command = variables + word_list{command.front()},
                    .directory = "."},
                   variables, {command.begin() + 1, command.end()}, command, suite);
    return suite;
}

followed_suite follow_cargo_test(const word_list& command, test_machine& machine) {
    if (!machine.builds_on_computer()) {
        return followed_rust([user = with_program_arguments(command)](const word_list& arguments) {
            return user + arguments;
        });
    }
    const std::vector<built_program> programs =
        machine.built_programs([&](const word_list& variables) {
            return build_rust_programs(command, variables, machine.own_folder());
        });
    return followed_rust([programs](const word_list& arguments) {
        return command_of_programs(programs, arguments);
    });
}

followed_suite follow_rust_program(const word_list& command, test_machine&) {
    return followed_rust(
        [own = running_arguments(command)](const word_list& arguments) { return own + arguments; });
}

}  // namespace partita::engine::suites
