#include <entrances/suites/runners/runner_variables.hpp>

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <sstream>

#include <entrances/suites/runners/runner.hpp>
#include <partita/processes/program_start.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>

namespace partita::engine::suites {
namespace {

namespace fs = std::filesystem;

word_list entries_in(const std::string& list) {
    std::istringstream text(list);
    word_list entries;
    for (std::string each; std::getline(text, each, ':');) entries.push_back(each);
    return entries;
}

std::string user_value(const std::string& name) {
    const char* const value = std::getenv(name.c_str());
    return value != nullptr ? value : "";
}

/// Returns nothing if a trial does without it. The user's own directories stay out of a trial, and
/// so do those that do not exist, such as npm's guesses above the project.
std::optional<std::string> value_in_trial(const std::string& name, const std::string& value) {
    if (name == "PWD") return with_simulated_paths(fs::weakly_canonical(value));
    if (name != "PATH" && name != "LD_LIBRARY_PATH") {
        if (build_directory::is_named_in(value)) return std::nullopt;
        return with_simulated_paths(value);
    }
    word_list entries = entries_added(value, user_value(name));
    std::erase_if(entries, [](const std::string& it) {
        std::error_code ignored;
        return build_directory::is_named_in(it) || !fs::is_directory(it, ignored);
    });
    if (entries.empty()) return std::nullopt;
    return with_simulated_paths(joined(entries, ":"));
}

/// npm and Yarn repeat the user's `YARN_TOKEN` or `NPM_CONFIG_TOKEN` as `npm_config_token`.
bool repeats_user_variable(const std::string& variable) {
    const std::string prefix = "npm_config_";
    if (!variable.starts_with(prefix)) return false;
    const std::string setting = variable.substr(prefix.size(), variable.find('=') - prefix.size());
    for (char** each = environ; *each != nullptr; ++each) {
        const std::string name = lower_case(std::string_view(*each, std::strcspn(*each, "=")));
        if (name == prefix + setting || name == "yarn_" + setting) return true;
    }
    return false;
}

}  // namespace

word_list variables_added(const fs::path& environ_file, const tool_environment& tool) {
    const word_list of_shells = words_in("_ PWD OLDPWD SHLVL");
    word_list added = fields_in(environ_file);
    std::erase_if(added, [&](const std::string& variable) {
        const std::size_t sign = variable.find('=');
        if (sign == std::string::npos) return true;
        const std::string name = variable.substr(0, sign);
        const auto begins_name = [&](const std::string& it) { return name.starts_with(it); };
        if (std::ranges::any_of(tool.own_prefixes, begins_name)) return false;
        return std::ranges::count(of_shells, name) != 0 || repeats_user_variable(variable) ||
               std::ranges::count(tool.variables + user_variables({name}), variable) != 0;
    });
    std::ranges::sort(added);
    return added;
}

word_list entries_added(const std::string& list, const std::string& original) {
    word_list entries = entries_in(list);
    const word_list earlier = entries_in(original);
    // An entry that the tool has put in front counts even if the user has it too.
    const auto same = std::find_end(entries.begin(), entries.end(), earlier.begin(), earlier.end());
    if (same != entries.end()) {
        entries.erase(same, same + std::ssize(earlier));
    } else {
        std::erase_if(entries, [&](auto& it) { return std::ranges::count(earlier, it) != 0; });
    }
    return entries;
}

std::string put_variables(const std::string& name, const word_list& variables) {
    std::string fields;
    for (const std::string& each : variables) {
        const std::string own_name = each.substr(0, each.find('='));
        const auto value = value_in_trial(own_name, each.substr(own_name.size() + 1));
        if (value)
            fields.append(own_name).append("=").append(masked_output(*value)).push_back('\0');
    }
    const fs::path file = own_path(name).lexically_normal();
    put_own_file(file, fields, false);
    return std::string(variables_file_word) + file.string();
}

}  // namespace partita::engine::suites
