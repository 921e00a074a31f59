#include <algorithm>
#include <cctype>
#include <filesystem>

#include <cli/options/files.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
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

/// The option that makes CMake find the installation of this program, if it needs one.
std::string prefix_option() {
    std::error_code ignored;
    const auto prefix =
        std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path().parent_path();
    if (prefix == "/usr" || !std::filesystem::exists(prefix / "include/partita", ignored))
        return {};
    return " " + legible_command({"-DCMAKE_PREFIX_PATH=" + prefix.string()});
}

int create_project(const std::string& path) {
    namespace fs = std::filesystem;
    constexpr std::string_view placeholder = "starter";
    const fs::path directory = (fs::current_path() / path / "").lexically_normal().parent_path();
    const std::string name = directory.filename();
    check_project_name(name);
    if (fs::exists(directory) && (!fs::is_directory(directory) || !fs::is_empty(directory)))
        throw failure(path + ": already exists; expected a new or empty directory");
    for (const auto& [file, contents] : starter_files) {
        std::string text(contents);
        for (auto offset = text.find(placeholder); offset != text.npos;
             offset = text.find(placeholder, offset + name.size()))
            text.replace(offset, placeholder.size(), name);
        std::error_code ignored;  // write_file reports it
        fs::create_directories((directory / file).parent_path(), ignored);
        write_file(directory / file, text);
    }
    print("Created " + name + ". Build it, search it and run its tests:\n\n    " +
          legible_command({"cd", path}) + "\n    cmake -B build" + prefix_option() +
          "\n    cmake --build build\n    build/" + name + " explore " + name +
          "\n    ctest --test-dir build\n");
    return exit_code::holds;
}

}  // namespace

void add_new(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("new", "Create a project with an application, a property and a test", "my-app");
    auto& path = command.runs<std::string>(invocation, create_project);
    command.path({"DIR", "", "The directory to create; its name is the application's", true}, path);
}

}  // namespace partita::cli
