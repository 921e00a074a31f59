#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <optional>
#include <span>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/own_program.hpp>
#include <partita/text/quote.hpp>

#include "commands.hpp"
#include "starter_files.hpp"

namespace partita::cli {
namespace {

/// The name becomes that of an application, of a CMake target and of a file in the build folder.
void check_project_name(const std::string& name) {
    constexpr std::size_t size_max = 64;
    const auto is_allowed = [](unsigned char it) {
        return std::isalnum(it) != 0 || it == '-' || it == '_';
    };
    if (name.size() > size_max || !std::ranges::all_of(name, is_allowed) ||
        std::isalpha(name[0]) == 0)
        throw failure(
            shown(name) +
            ": expected a name such as my-app: a letter, then up to 63 letters, digits, - or _");
    const auto reserved = words_in(
        "all clean help install preinstall package test edit_cache rebuild_cache Makefile "
        "CMakeFiles Testing partita rapidcheck");
    if (std::ranges::count(reserved, name) != 0)
        throw failure(name + ": the build uses this name; choose another");
}

/// The option that makes CMake find Partita's libraries: those next to this program, or else those
/// of the system, which need none. Returns nullopt if there are no libraries.
std::optional<std::string> prefix_option() {
    const auto has_libraries = [](const std::filesystem::path& prefix) {
        std::error_code ignored;
        return std::filesystem::exists(prefix / "include/partita", ignored);
    };
    const auto own = find_own_program().name.parent_path().parent_path();
    if (own != "/usr" && has_libraries(own))
        return " " + legible_command({"-DCMAKE_PREFIX_PATH=" + own.string()});
    return has_libraries("/usr") || has_libraries("/usr/local") ? std::optional<std::string>("")
                                                                : std::nullopt;
}

/// A project that tests unchanged programs, and so needs no compiler.
struct script_project {
    const char* flag;
    const char* help;
    std::span<const project_file> files;
    const char* advice;  ///< introduces `command`
    const char* command;
};

constexpr auto script_projects = std::to_array<script_project>({
    {.flag = "--service",
     .help = "Test an unchanged service with a cluster file, instead of actors",
     .files = service_files,
     .advice = "Search its service for the planted bug",
     .command = "partita explore test.cluster"},
    {.flag = "--workload",
     .help = "Test a store with a generated workload and an adapter",
     .files = workload_files,
     .advice = "Search its store for a lost commit",
     .command = "partita explore test.cluster"},
    {.flag = "--crash-test",
     .help = "Test what a crash of a command leaves on the disk",
     .files = crash_test_files,
     .advice = "Test its command for the planted bug",
     .command = "sh test.sh"},
});

struct new_arguments {
    std::string path;
    bool is_compose = false;
    std::array<bool, script_projects.size()> has_flag{};  ///< for each of script_projects
};

/// Returns null for a project of actors.
const script_project* selected_project(const new_arguments& args) {
    if (std::ranges::count(args.has_flag, true) > 1)
        throw failure("expected only one of " +
                      joined_names(script_projects, &script_project::flag));
    const auto index =
        static_cast<std::size_t>(std::ranges::find(args.has_flag, true) - args.has_flag.begin());
    return index == script_projects.size() ? nullptr : &script_projects.at(index);
}

/// Replaces the word `starter` in the files with the name of the directory.
void write_project(const std::filesystem::path& directory, std::span<const project_file> files) {
    constexpr std::string_view placeholder = "starter";
    const std::string name = directory.filename();
    for (const auto& [file, contents] : files) {
        std::string text(contents);
        for (auto offset = text.find(placeholder); offset != text.npos;
             offset = text.find(placeholder, offset + name.size()))
            text.replace(offset, placeholder.size(), name);
        std::error_code ignored;  // write_file reports it
        std::filesystem::create_directories((directory / file).parent_path(), ignored);
        write_file(directory / file, text);
    }
}

/// Adds one file to a project that exists. The team's own files stay as they are.
int create_override(const new_arguments& args) {
    namespace fs = std::filesystem;
    if (selected_project(args) != nullptr)
        throw failure("--compose: expected no other kind of project");
    const fs::path directory = args.path;
    const auto names = words_in("compose.yaml compose.yml docker-compose.yml docker-compose.yaml");
    const auto base =
        std::ranges::find_if(names, [&](const auto& it) { return is_file(directory / it); });
    if (base == names.end())
        throw failure((args.path.empty() ? "." : args.path) +
                      ": expected a directory with one of " + joined(names));
    const auto& [name, text] = compose_files[0];
    if (fs::exists(directory / name))
        throw failure((directory / name).string() + ": already exists");
    write_file(directory / name, std::string(text));
    print("Created " + legible((directory / name).string()) +
          ". Name your end-to-end tests in it, or fill in the two `op` lines. Then:\n\n    " +
          legible_command({"partita", "doctor", directory / *base}) + "\n    " +
          legible_command({"partita", "explore", directory / *base}) + "\n");
    return exit_code::holds;
}

int create_project(const new_arguments& args) {
    namespace fs = std::filesystem;
    if (args.is_compose) return create_override(args);
    if (args.path.empty()) throw failure("new: DIR is required");
    const std::string& path = args.path;
    const fs::path directory = (fs::current_path() / path / "").lexically_normal().parent_path();
    const std::string name = directory.filename();
    const script_project* const project = selected_project(args);
    if (project == nullptr) check_project_name(name);
    if (fs::exists(directory) && (!fs::is_directory(directory) || !fs::is_empty(directory)))
        throw failure(path + ": already exists; expected a new or empty directory");
    if (project != nullptr) {
        write_project(directory, project->files);
        print("Created " + legible(name) + ". " + project->advice + ":\n\n    " +
              legible_command({"cd", path}) + "\n    " + project->command + "\n");
        return exit_code::holds;
    }
    write_project(directory, starter_files);
    const std::optional<std::string> option = prefix_option();
    print("Created " + name + ". Build it, search it and run its tests:\n\n    " +
          legible_command({"cd", path}) + "\n    cmake -B build" + option.value_or("") +
          "\n    cmake --build build\n    build/" + name + " explore " + name +
          "\n    ctest --test-dir build\n");
    if (!option) {
        print(
            "\nPartita's libraries were not found. Install them, or let CMake compile them: add\n"
            "-DPARTITA_GIT_URL=URL, with the address of Partita's repository. That needs the\n"
            "packages under \"From source\" in installing.md, and some minutes.\n");
    }
    return exit_code::holds;
}

}  // namespace

void add_new(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("new", "Create a project with an application, a property and a test", "my-app");
    auto& args = command.runs<new_arguments>(invocation, create_project);
    command.path({"DIR", "", "The directory to create; its name is the application's"}, args.path);
    command.toggle("--compose",
                   "Add a file for tests and checks to the Compose project in DIR (default: .)",
                   args.is_compose);
    for (std::size_t index = 0; index < script_projects.size(); ++index) {
        const script_project& each = script_projects.at(index);
        command.toggle(each.flag, each.help, args.has_flag.at(index));
    }
}

}  // namespace partita::cli
