// What a trial takes from the machine that runs it, apart from files.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>
#include <utility>

#include <partita/processes/dates.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/text/list.hpp>

#include "../../processor/simulator.hpp"
#include "launch.hpp"

namespace partita {
namespace {

using detail::machine_files;

std::vector<std::string> directories_in(std::string_view search_path) {
    std::vector<std::string> directories;
    std::istringstream parts{std::string(search_path)};
    for (std::string each; std::getline(parts, each, ':');) directories.push_back(each);
    return directories;
}

/// The first of the directories that has the program, or an empty text.
std::string directory_with(const std::string& name, const std::vector<std::string>& directories,
                           const machine_files& files) {
    const auto match = std::ranges::find_if(directories, [&](const std::string& it) {
        const std::filesystem::path file = std::filesystem::path(it) / name;
        return files.allows(file, R_OK | X_OK) && files.is_regular_file(file);
    });
    return match == directories.end() ? "" : match->empty() ? "." : *match;
}

std::vector<std::string> shell_tokens(std::string text) {
    std::ranges::replace_if(
        text,
        [](char it) {
            return std::string_view("\n\r\t;|&()`'\"=").find(it) != std::string_view::npos;
        },
        ' ');
    return words_in(text);
}

/// The line `#!` of a script, and the rest too if it is for a shell.
std::string commands_in_script(const std::filesystem::path& file, const machine_files& files) {
    constexpr std::size_t bytes_max = 64 << 10;
    const std::string text = files.first_bytes(file, bytes_max);
    const std::string first_line = text.starts_with("#!") ? text.substr(0, text.find('\n')) : "";
    const auto is_shell = [](const std::string& it) { return it.ends_with("sh"); };
    return file.extension() == ".sh" || std::ranges::any_of(shell_tokens(first_line), is_shell)
               ? text
               : first_line;
}

/// Every word that may name a program: in the commands, and in the scripts that they name.
std::set<std::string> possible_programs(const std::vector<std::vector<std::string>>& commands,
                                        const machine_files& files) {
    constexpr std::size_t words_max = 10'000;
    std::set<std::string> words;
    std::vector<std::string> texts;
    texts.reserve(commands.size());
    for (const auto& each : commands) texts.push_back(joined(each, " "));
    while (!texts.empty() && words.size() < words_max) {
        const std::vector<std::string> tokens = shell_tokens(std::move(texts.back()));
        texts.pop_back();
        for (const std::string& each : tokens) {
            if (words.insert(each).second) texts.push_back(commands_in_script(each, files));
        }
    }
    std::erase_if(words, [](const std::string& it) { return it.find('/') != std::string::npos; });
    return words;
}

std::string needed_directories(const std::vector<std::vector<std::string>>& commands,
                               const machine_files& files) {
    const std::vector<std::string> usual = directories_in(detail::usual_search_path);
    std::vector<std::string> directories = directories_in(detail::users_search_path());
    std::set<std::string> needed;
    for (const std::string& name : possible_programs(commands, files)) {
        const std::string own = directory_with(name, directories, files);
        const std::string fixed = directory_with(name, usual, files);
        if (!own.empty() && (fixed.empty() || !files.are_same(own, fixed))) needed.insert(own);
    }
    std::ranges::replace(directories, std::string(), std::string("."));
    std::erase_if(directories, [&](const std::string& it) { return needed.erase(it) == 0; });
    return joined(directories, ":");
}

}  // namespace

/// Each boot asks, and one process must always get the same answer.
std::string detail::directories_for(const std::vector<std::vector<std::string>>& commands,
                                    const machine_files& files) {
    using question = std::pair<std::vector<std::vector<std::string>>, std::string>;
    static thread_local std::map<question, std::string> answers;
    const auto [entry, is_new] = answers.try_emplace({commands, files.project()});
    if (is_new) entry->second = needed_directories(commands, files);
    return entry->second;
}

std::string directories_for(const std::vector<std::vector<std::string>>& commands,
                            const std::string& working_directory) {
    return detail::directories_for(
        commands, detail::files_of({.command = {}, .directory = working_directory}));
}

std::chrono::sys_seconds end_of_today() {
    using namespace std::chrono;
    // A short trial then stays within the day.
    constexpr hours before_midnight(1);
    static const sys_seconds date =
        ceil<days>(system_clock::now() + before_midnight) - before_midnight;
    return date;
}

std::string processor_features() { return joined(detail::real_features(), " "); }

}  // namespace partita
