#include <entrances/suites/runners/runner.hpp>

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <sstream>

#include <entrances/suites/runners/listing.hpp>
#include <partita/images/tool.hpp>
#include <partita/processes/inspection.hpp>
#include <partita/text/failure.hpp>
#include <partita/text/files.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine::suites {
namespace {

namespace fs = std::filesystem;

/// Notes how it was called, and keeps the program, which it does not run.
constexpr const char* keeper_script = R"sh(#!/bin/sh
set -e
kept=$(mktemp -d "$PARTITA_KEPT/XXXXXX")
ln "$1" "$kept/program" 2>/dev/null || cp "$1" "$kept/program"
printf '%s\0' "$(pwd -P)" "$@" >"$kept/words"
cat "/proc/$$/environ" >"$kept/variables"
)sh";

constexpr std::string_view build_prefix = "build-";

kept_program read_kept(const fs::path& directory, const tool_environment& tool) {
    const word_list words = fields_in(directory / "words");
    return {.original = fs::path(words.at(0)) / words.at(1),
            .copy = directory / "program",
            .arguments = {words.begin() + 2, words.end()},
            .directory = words.front(),
            .variables = variables_added(directory / "variables", tool)};
}

std::string search_path() {
    const char* const value = std::getenv("PATH");
    return value != nullptr ? value : "/usr/bin:/bin";
}

}  // namespace

word_list operator+(word_list first, const word_list& second) {
    first.insert(first.end(), second.begin(), second.end());
    return first;
}

std::string file_name_of(const std::string& path) { return fs::path(path).filename(); }

word_list lines_in(const std::string& text) {
    std::istringstream stream(text);
    word_list lines;
    for (std::string line; std::getline(stream, line);) {
        if (line.ends_with('\r')) line.pop_back();
        if (line.find_first_not_of(" \t") != std::string::npos) lines.push_back(line);
    }
    return lines;
}

word_list fields_in(const fs::path& file) {
    std::istringstream text(read_file(file));
    word_list fields;
    for (std::string each; std::getline(text, each, '\0');) fields.push_back(each);
    return fields;
}

std::optional<std::string> between(std::string_view line, std::string_view before,
                                   std::string_view after) {
    std::size_t begin = line.find(before);
    if (begin == line.npos) return std::nullopt;
    begin += before.size();
    const std::size_t end = after.empty() ? line.size() : line.find(after, begin);
    if (end == line.npos) return std::nullopt;
    return std::string(line.substr(begin, end - begin));
}

word_list::iterator executable_in(word_list& command) {
    return std::ranges::find_if(command, [](const std::string& it) {
        return it.find('=') == std::string::npos || it.find('/') < it.find('=');
    });
}

word_list without_option(const word_list& command, const std::string& name) {
    word_list words;
    for (std::size_t index = 0; index < command.size(); ++index) {
        if (command[index] == name) {
            ++index;
        } else if (!command[index].starts_with(name + "=")) {
            words.push_back(command[index]);
        }
    }
    return words;
}

bool has_option(const word_list& command, const std::string& name, const std::string& value) {
    const word_list apart{name, value};
    return std::ranges::count(command, name + "=" + value) != 0 ||
           std::search(command.begin(), command.end(), apart.begin(), apart.end()) != command.end();
}

word_list user_variables(const word_list& names) {
    word_list variables;
    for (const std::string& each : names) {
        if (const char* const value = std::getenv(each.c_str()))
            variables.push_back(each + "=" + value);
    }
    return variables;
}

std::string regex_for(const std::string& text) {
    std::string pattern;
    for (const char each : text) {
        if (std::string_view(R"(\^$.|?*+()[]{})").find(each) != std::string_view::npos)
            pattern += '\\';
        pattern += each;
    }
    return pattern;
}

std::string regex_for_any(const word_list& names) {
    return "^(" + joined_names(names, regex_for, "|") + ")$";
}

void add_group(test_suite& suite, std::vector<listed_test> tests, listed_test whole,
               test_group group) {
    whole.group = std::make_shared<const test_group>(std::move(group));
    const bool has_whole = tests.size() > 1 || whole.group->checks_more;
    for (listed_test& each : tests) {
        each.group = whole.group;
        if (each.member_name.empty()) each.member_name = each.reported_name;
        suite.tests.push_back(std::move(each));
    }
    if (!has_whole) return;
    test_launch launch = whole.group->launch_of({.order = whole.group->own_order});
    whole.command = std::move(launch.command);
    whole.selection = std::move(launch.selection);
    whole.is_whole_group = true;
    suite.tests.push_back(std::move(whole));
}

void add_ignored_setting(test_suite& suite, const std::string& runner, const std::string& tool,
                         const std::string& setting) {
    suite.tests.push_back({.runner = runner,
                           .name = setting,
                           .command = {},
                           .obstacle = "Partita cannot honour this setting of " + tool +
                                       ", so the tests have not run as your command runs them"});
}

// ---- the real computer ----

std::optional<fs::path> find_program(const std::string& name) {
    std::istringstream directories(name.find('/') != std::string::npos ? ":" : search_path());
    for (std::string each; std::getline(directories, each, ':');) {
        const fs::path file = fs::path(each) / name;
        if (std::error_code ignored;
            is_regular_file(file, ignored) && ::access(file.c_str(), X_OK) == 0)
            return file;
    }
    return std::nullopt;
}

bool program_contains(const std::string& name, std::string_view text) {
    constexpr std::size_t block_bytes = 1 << 20;
    std::ifstream file(find_program(name).value_or(""), std::ios::binary);
    std::string block(block_bytes, '\0');
    std::string window;  // the last block, after the end of the one before it
    while (file.read(block.data(), std::ssize(block)).gcount() != 0) {
        if (window.empty() && !block.starts_with("\177ELF")) return false;
        window.erase(0, window.size() - std::min(window.size(), text.size()));
        window.append(block, 0, static_cast<std::size_t>(file.gcount()));
        if (window.find(text) != std::string::npos) return true;
    }
    return false;
}

std::string output_of(const word_list& command, const word_list& variables,
                      const fs::path& directory) {
    const std::optional<fs::path> program = find_program(command.front());
    if (!program) throw failure("no program " + shown(command.front()));
    // `env` would take a path with an equals sign for a variable.
    word_list words = command;
    words.front() = fs::absolute(*program);
    if (!variables.empty())
        words = word_list{"env"} + variables + word_list{"sh", "-c", R"(exec "$0" "$@")"} + words;
    std::optional<images::tool_result> result = images::run_tool(words, directory);
    if (!result) throw failure(shown(command.front()) + " cannot be started");
    if (result->has_succeeded) return std::move(result->output);
    // A JVM announces these options, which is no complaint.
    if (result->errors.starts_with("Picked up JAVA_TOOL_OPTIONS"))
        result->errors.erase(0, result->errors.find('\n') + 1);
    if (result->errors.empty()) result->errors = result->output;
    throw failure(shown(file_name_of(command.front())) +
                  " could not build or list the tests: " + result->complaint());
}

void put_own_file(const fs::path& file, const std::string& content, bool is_executable) {
    if (is_regular_file(file) && file_size(file) == content.size() &&
        read_file(file, program_bytes_max) == content)
        return;
    const fs::path draft = file.string() + "." + std::to_string(::getpid());
    write_file(draft, content);
    using enum fs::perms;
    if (is_executable)
        permissions(draft, owner_exec | group_exec | others_exec, fs::perm_options::add);
    rename(draft, file);
}

build_directory::build_directory()
    : path(absolute(own_path(std::string(build_prefix) + std::to_string(::getpid())))) {
    remove_all(path);
    create_directories(store());
}

build_directory::~build_directory() {
    std::error_code ignored;
    remove_all(path, ignored);
}

bool build_directory::is_named_in(std::string_view text) {
    return text.find(std::string(suite_directory).append("/").append(build_prefix)) != text.npos;
}

void with_kept_programs(const word_list& command, tool_environment tool,
                        const std::function<void(const kept_program&)>& use) {
    const build_directory work;
    put_own_file(work.path / keeper_name, keeper_script, true);
    if (build_listener) build_listener(command.front());
    tool.variables.push_back("PATH=" + search_path() + ":" + work.path.string());
    tool.variables.push_back(work.variable());
    output_of(command, tool.variables);
    std::vector<kept_program> programs;
    for (const fs::directory_entry& each : fs::directory_iterator(work.store()))
        programs.push_back(read_kept(each, tool));
    std::ranges::sort(programs, {}, [](const kept_program& it) {
        return std::pair(it.directory, it.original.filename());
    });
    std::ranges::for_each(programs, use);
}

// ---- paths in schedules ----

std::string project_path(const fs::path& path) {
    const fs::path whole = absolute(path).lexically_normal();
    const fs::path relative = whole.lexically_relative(fs::current_path());
    return relative.empty() || *relative.begin() == ".." ? whole : relative;
}

std::string with_simulated_paths(std::string text) {
    const std::string real = fs::current_path();
    const std::string_view simulated = simulated_directory();
    for (std::size_t next = text.find(real); real != "/" && next != std::string::npos;) {
        const std::size_t end = next + real.size();
        const bool begins = next == 0 || text[next - 1] == '=' || text[next - 1] == ':';
        const bool ends = end == text.size() || text[end] == '/' || text[end] == ':';
        if (begins && ends) text.replace(next, real.size(), simulated);
        next = text.find(real, begins && ends ? next + simulated.size() : end);
    }
    return text;
}

}  // namespace partita::engine::suites
