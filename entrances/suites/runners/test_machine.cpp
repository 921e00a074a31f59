#include <entrances/suites/runners/test_machine.hpp>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include <entrances/suites/runners/plugin.hpp>
#include <partita/text/files.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine::suites {
namespace {

bool is_twin() { return std::getenv("PARTITA_TWIN") != nullptr; }

/// The directory and the words of each program follow a `=`, so that an empty field can end it.
std::string text_of_programs(const std::vector<built_program>& programs) {
    std::string text;
    for (const built_program& each : programs) {
        for (const std::string& field : word_list{each.directory} + each.command)
            text.append("=").append(field).push_back('\0');
        text.push_back('\0');
    }
    return text;
}

std::vector<built_program> programs_in_file(const std::filesystem::path& file) {
    std::vector<built_program> programs;
    word_list fields;
    for (const std::string& each : fields_in(file)) {
        if (!each.empty()) {
            fields.push_back(each.substr(1));
        } else if (!fields.empty()) {
            programs.push_back({fields.front(), {fields.begin() + 1, fields.end()}});
            fields.clear();
        }
    }
    return programs;
}

}  // namespace

std::string test_machine::real_file(const std::string& path) const {
    program here = target_;
    here.directory = std::filesystem::current_path();
    return real_file_of(here, path);
}

std::string test_machine::put_plugin(std::string_view prefix) {
    // Plug-ins import the packages of the project, so they must lie within it.
    const std::filesystem::path folder = std::filesystem::path(start_.directory) / suite_directory;
    const std::vector<plugin_file> files = plugin_files_with(prefix);
    if (builds_on_computer()) {
        suites::put_plugin(prefix);
    } else {
        for (const plugin_file& each : files) {
            const std::string path = folder / each.name;
            if (std::ranges::count(plugins_, path, &container_mount::path) != 0) continue;
            plugins_.push_back({.path = path,
                                .content = container_mount::source::text,
                                .origin = std::string(each.text),
                                .is_read_only = true});
        }
    }
    return folder / files.at(0).name;
}

plugin_finder test_machine::plugin_paths() {
    return [this](std::string_view prefix) { return put_plugin(prefix); };
}

std::string test_machine::own_folder() const {
    return "tests-" + to_hex(name_hash(joined(target_.command, "\n")));
}

std::vector<built_program> test_machine::built_programs(
    const std::function<std::vector<built_program>(const word_list& variables)>& build) const {
    const auto assignments = std::ssize(target_.command) - std::ssize(start_.arguments);
    const word_list variables(target_.command.begin(), target_.command.begin() + assignments);
    const std::filesystem::path file = own_path(own_folder() + "/programs");
    if (is_twin()) return programs_in_file(file);
    std::vector<built_program> programs = build(variables);
    put_own_file(file, text_of_programs(programs), false);
    return programs;
}

std::string test_machine::package_variables(const std::string& tool) const {
    const std::string name = own_folder() + "/package.variables";
    if (is_twin()) return std::string(variables_file_word) + own_path(name).string();
    return put_variables(name, variables_of_package(tool));
}

followed_suite followed_by_plugin(std::string runner, word_list command) {
    return {.runner = std::move(runner),
            .launch_of =
                [words = std::move(command)](const word_list& names) {
                    return test_launch{words, selection_text({.names = names, .retries = true})};
                },
            .read_report = read_plugin_report};
}

}  // namespace partita::engine::suites
