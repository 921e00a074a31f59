// `npm test`, and the same of Yarn and pnpm.

#include <algorithm>

#include <entrances/suites/runners/runner.hpp>
#include <partita/text/files.hpp>
#include <partita/text/json.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::engine::suites {
namespace {

/// Nothing if it has a script that runs before or after that one.
std::optional<std::string> test_script(const std::string& package_file) {
    if (!std::filesystem::is_regular_file(package_file)) return std::nullopt;
    const auto read = [](const json_reader& root) -> std::optional<std::string> {
        const json_reader scripts = root["scripts"];
        if (scripts.has("pretest") || scripts.has("posttest")) return std::nullopt;
        return scripts["test"].text();
    };
    return read_json(read_file(package_file), "package.json", json_bounds{}, read)
        .value_or(std::nullopt);
}

/// Takes the place of the shell, and does not run the script.
constexpr const char* variables_keeper = R"sh(#!/bin/sh
cat "/proc/$$/environ" >"$PARTITA_KEPT/variables"
)sh";

/// The command by which the tool starts `keeper` where it would start the script.
word_list keeping_command(const std::string& tool, const std::string& keeper) {
    const std::string name = file_name_of(tool);
    if (name == "npm") return {tool, "test", "--no-update-notifier", "--script-shell=" + keeper};
    if (name == "pnpm")
        return {tool, "--config.script-shell=" + keeper, "--config.shell-emulator=false", "test"};
    // Later versions of Yarn have a shell of their own, which cannot be replaced.
    if (!output_of({tool, "--version"}).starts_with("1.")) return {tool, "exec", keeper};
    return {"env", "YARN_SCRIPT_SHELL=" + keeper, tool, "test"};
}

}  // namespace

std::optional<word_list> script_of_package(
    const word_list& command, const std::function<std::string(const std::string&)>& real_file) {
    if (!names_program({command.front()}, {"npm", "yarn", "pnpm"})) return std::nullopt;
    auto rest = command.begin() + 1;
    if (rest != command.end() && *rest == "run") ++rest;
    if (rest == command.end() || *rest++ != "test") return std::nullopt;
    if (rest != command.end() && *rest == "--") ++rest;
    const auto lines =
        spelled_words(test_script(real_file("package.json")).value_or(""), "package.json");
    if (!lines || lines->size() != 1) return std::nullopt;
    word_list words;
    for (const spelled_word& each : lines->front()) {
        if (each.unquoted.find_first_of("|&;<>$`*?") != std::string::npos) return std::nullopt;
        words.push_back(each.text);
    }
    if (words.front().find('=') != std::string::npos) return std::nullopt;
    if (const std::string own = "node_modules/.bin/" + words.front(); find_program(real_file(own)))
        words.front() = own;
    return words + word_list(rest, command.end());
}

bool has_package_script(const std::string& name) {
    const std::string file = "package.json";
    const auto read = [&](const json_reader& root) { return root["scripts"].has(name); };
    return std::filesystem::is_regular_file(file) &&
           read_json(read_file(file), file, json_bounds{}, read).value_or(false);
}

word_list variables_of_package(const std::string& tool) {
    const build_directory work;
    const std::filesystem::path keeper = work.path / keeper_name;
    put_own_file(keeper, variables_keeper, true);
    // Yarn puts a temporary directory into PATH.
    const tool_environment environment{
        .variables = {work.variable(), "TMPDIR=" + work.path.string()},
        .own_prefixes = {"npm_package_", "npm_lifecycle_", "INIT_CWD", "PWD"}};
    output_of(keeping_command(tool, keeper), environment.variables);
    if (!exists(work.store() / "variables"))
        throw failure(shown(file_name_of(tool)) + " has not started the script `test`");
    word_list variables = variables_added(work.store() / "variables", environment);
    // A further call of the tool, by a test, must get a real shell.
    std::erase_if(variables, [&](const std::string& it) { return it.ends_with(keeper.string()); });
    return variables;
}

}  // namespace partita::engine::suites
