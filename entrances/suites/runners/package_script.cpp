// `npm test`, and the same of Yarn and pnpm.

#include <algorithm>

#include <entrances/suites/runners/runner.hpp>
#include <partita/text/files.hpp>
#include <partita/text/json.hpp>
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

}  // namespace partita::engine::suites
