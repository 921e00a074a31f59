// The entry of a suite that runs all of its programs on one machine.

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>

#include <entrances/suites/runners/runner.hpp>
#include <partita/processes/inspection.hpp>
#include <partita/processes/program_start.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::engine::suites {
namespace {

/// Its first argument is how many commands run at once, and the others are the commands.
constexpr const char* programs_script =
    "most=$1 status=0; shift; "
    "finish() { for job in $jobs; do wait $job || status=1; done; jobs= count=0; }; "
    "finish; for each; do sh -c \"$each\" & jobs=\"$jobs $!\" count=$((count + 1)); "
    "[ $count -lt $most ] || finish; done; finish; exit $status";

/// Its arguments are the fields of a file of variables; see variables_file_word.
constexpr const char* variables_script =
    R"(for each; do shift; case $each in PATH=*) each=$each:$PATH ;; )"
    R"(LD_LIBRARY_PATH=*) each=$each${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH} ;; esac; )"
    R"(set -- "$@" "$each"; done; exec env "$@" )";

/// A command of the shell that starts in the directory of the project.
std::string shell_command_of(const std::string& directory, word_list words) {
    const auto executable = executable_in(words);
    if (executable->find('/') != std::string::npos)
        *executable = executable->starts_with('/')
                          ? with_simulated_paths(*executable)
                          : (simulated_directory() / std::filesystem::path(*executable))
                                .lexically_normal()
                                .string();
    const std::string start = one_line_of({"cd", "--", directory.empty() ? "." : directory});
    if (!words.front().starts_with(variables_file_word))
        return start + " && exec env " + one_line_of(words);
    const std::filesystem::path file = words.front().substr(variables_file_word.size());
    words.erase(words.begin());
    return start + " && exec " +
           one_line_of({"xargs", "-0", "-a", simulated_directory() / file, "sh", "-c",
                        variables_script + one_line_of(words), "sh"});
}

/// The name of its directory, file or executable.
std::string program_name_of(const listed_test& test) {
    const std::size_t end = test.name.find("::");
    if (end != std::string::npos) return test.name.substr(0, end);
    return test.group ? test.directory : test.name;
}

}  // namespace

word_list command_of_programs(const std::vector<built_program>& programs,
                              const word_list& arguments) {
    word_list words{"sh", "-c", programs_script, "sh", "1"};
    for (const built_program& each : programs)
        words.push_back(shell_command_of(each.directory, each.command + arguments));
    return words;
}

void add_all_programs(test_suite& suite, bool at_once) {
    constexpr int programs_at_once = 8;
    listed_test all{.runner = "", .name = "*::*", .command = {}, .is_whole_group = true};
    test_group group;
    group.shuffles = at_once;
    const auto commands = std::make_shared<std::map<std::string, std::string>>();
    for (const listed_test& each : suite.tests) {
        const std::string name = program_name_of(each);
        if (commands->contains(name) || !each.obstacle.empty()) continue;
        const test_launch launch = each.group
                                       ? each.group->launch_of({.order = each.group->own_order})
                                       : test_launch{each.command};
        commands->emplace(name, shell_command_of(each.directory, launch.command));
        group.programs.push_back(name);
        all.runner = each.runner;
        if (all.selection.empty()) all.selection = launch.selection;
        // A machine has one selection.
        if (!launch.selection.empty() && launch.selection != all.selection) return;
    }
    if (group.programs.size() < 2) return;
    group.launch_of = [commands, at_once](const test_selection& it) {
        word_list words{"sh", "-c", programs_script, "sh",
                        std::to_string(at_once ? programs_at_once : 1)};
        for (const std::string& each : it.names) words.push_back(commands->at(each));
        return test_launch{words};
    };
    all.command = group.launch_of({.names = group.programs}).command;
    all.directory = ".";
    all.group = std::make_shared<const test_group>(std::move(group));
    suite.tests.push_back(std::move(all));
}

}  // namespace partita::engine::suites
