#include <entrances/suites/runners/ctest_presets.hpp>

#include <map>
#include <set>
#include <variant>

#include <entrances/suites/runners/runner.hpp>
#include <partita/text/json.hpp>

namespace partita::engine::suites {
namespace {

struct test_preset {
    ctest_execution execution;
    word_list parents;
};

struct preset_files {
    std::set<std::filesystem::path> paths;
    std::map<std::string, test_preset> presets;  ///< by name
};

test_preset test_preset_of(const json_reader& entry) {
    test_preset preset;
    if (entry.has("inherits")) {
        const json_reader parents = entry["inherits"];
        const bool is_single = std::holds_alternative<std::string>(parents.value().is);
        for (const json_reader& each : is_single ? std::vector{parents} : parents.items())
            preset.parents.push_back(each.text());
    }
    if (!entry.has("execution")) return preset;
    for (const auto& [key, value] : entry["execution"].members()) {
        const bool* const flag = std::get_if<bool>(&value.value().is);
        // An empty text stands for all processors.
        const bool is_text = std::holds_alternative<std::string>(value.value().is);
        if (key == "jobs") preset.execution.is_parallel = is_text || value.count() != 1;
        if (key == "scheduleRandom") preset.execution.shuffles = flag != nullptr && *flag;
        if (key == "repeat") preset.execution.retries = value["mode"].text() != "until-fail";
    }
    return preset;
}

/// Also reads the files that it includes. ctest has accepted them all.
void add_preset_file(const std::filesystem::path& file, preset_files& all) {
    if (!is_regular_file(file) || !all.paths.insert(canonical(file)).second) return;
    const auto read = [&](const json_reader& root) {
        for (const auto& [key, value] : root.members()) {
            if (key != "include" && key != "testPresets") continue;
            for (const json_reader& each : value.items()) {
                if (key == "testPresets") {
                    all.presets.emplace(each["name"].text(), test_preset_of(each));
                } else if (const auto inner = between(each.text(), "${sourceDir}/", "")) {
                    add_preset_file(*inner, all);
                } else {
                    const auto own = between(each.text(), "${fileDir}/", "");
                    add_preset_file(file.parent_path() / own.value_or(each.text()), all);
                }
            }
        }
        return true;
    };
    (void)value_or_throw(read_json(read_file(file), file.string(), json_bounds{}, read));
}

/// A preset overrides its parents, and an earlier parent a later one. Removes those that it visits.
void inherit_execution(const std::string& name, preset_files& all, ctest_execution& execution) {
    const auto entry = all.presets.extract(name);
    if (!entry) return;
    const ctest_execution& own = entry.mapped().execution;
    if (!execution.is_parallel) execution.is_parallel = own.is_parallel;
    if (!execution.shuffles) execution.shuffles = own.shuffles;
    if (!execution.retries) execution.retries = own.retries;
    for (const std::string& each : entry.mapped().parents) inherit_execution(each, all, execution);
}

std::optional<std::string> ctest_value(const word_list& options, const std::string& name) {
    for (std::size_t index = 0; index < options.size(); ++index) {
        if (options[index] == name && index + 1 < options.size()) return options[index + 1];
        if (options[index].starts_with(name + "=")) return options[index].substr(name.size() + 1);
    }
    return std::nullopt;
}

}  // namespace

std::optional<ctest_execution> ctest_preset_in(const word_list& options) {
    const std::optional<std::string> name = ctest_value(options, "--preset");
    if (!name) return std::nullopt;
    const std::optional<std::string> file = ctest_value(options, "--presets-file");
    preset_files all;
    for (const std::string& each :
         file ? word_list{*file} : word_list{"CMakeUserPresets.json", "CMakePresets.json"})
        add_preset_file(each, all);
    ctest_execution execution;
    inherit_execution(*name, all, execution);
    return execution;
}

}  // namespace partita::engine::suites
