#include <engine/replaying/stored_inputs.hpp>

#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>

#include <engine/replaying/input_files.hpp>
#include <engine/replaying/stored_secrets.hpp>
#include <engine/wording/failure.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/neighbourhood.hpp>
#include <partita/trials/requests.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {
namespace {

/// Each line of this input is `PATH<tab>DIGEST`, both escaped.
constexpr const char* files_input = "files";
constexpr const char* search_path_input = "search-path";
constexpr const char* processor_input = "processor";
constexpr const char* architecture_input = "architecture";

std::filesystem::path project_directory(const application& app) {
    return app.file ? std::filesystem::absolute(app.file->path).parent_path() : ".";
}

std::map<std::string, std::string> surroundings_for(const application& app, const schedule& input) {
    const result<settings> config = settings_of(app, input.application);
    if (!app.surroundings || !config) return {};
    return app.surroundings(*config);
}

std::string files_text(const input_files& files) {
    std::vector<std::string> lines;
    for (const auto& [path, digest] : files) {
        // Directories differ in nothing that is recorded.
        if (digest != "no regular file") lines.push_back(escaped(path) + "\t" + escaped(digest));
    }
    return joined(lines, "\n");
}

input_files stored_files(const counterexample& finding) {
    input_files files;
    std::istringstream lines(stored_input(finding, files_input));
    for (std::string line; std::getline(lines, line);) {
        const std::size_t tab = line.find('\t');
        const auto path = unescaped(line.substr(0, tab));
        const auto digest = unescaped(line.substr(tab + 1));
        if (path && digest) files.emplace(*path, *digest);
    }
    return files;
}

/// Interpreters and their libraries are large, and contain most short words.
bool is_system_file(const std::filesystem::path& file) {
    constexpr std::array directories{"/bin/",     "/etc/",     "/lib/",      "/lib64/",
                                     "/usr/bin/", "/usr/lib/", "/usr/share/"};
    const std::string path = std::filesystem::absolute(file).lexically_normal();
    return std::ranges::any_of(directories, [&](const char* it) { return path.starts_with(it); });
}

bool file_contains(const std::filesystem::path& path, const std::string& text) {
    constexpr std::size_t block_bytes = 1 << 20;
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(path, ignored)) return false;
    std::ifstream file(path, std::ios::binary);
    std::string block(block_bytes, '\0');
    std::string window;  // the last block, after the end of the one before it
    while (file.read(block.data(), std::ssize(block)).gcount() != 0) {
        window.erase(0, window.size() - std::min(window.size(), text.size()));
        window.append(block, 0, static_cast<std::size_t>(file.gcount()));
        if (window.find(text) != std::string::npos) return true;
    }
    return false;
}

/// A short program may be written in the cluster file itself.
bool programs_contain(const application& app, const input_files& files, const std::string& text) {
    if (app.file && app.file->text.find(text) != std::string::npos) return true;
    return std::ranges::any_of(files, [&](const auto& it) {
        const std::filesystem::path file = project_directory(app) / it.first;
        return !is_system_file(file) && file_contains(file, text);
    });
}

/// Names the first machine whose image is not the stored one.
std::string changed_image(const counterexample& finding,
                          const std::map<std::string, std::string>& present) {
    constexpr std::size_t shown_bytes = std::string_view("sha256:").size() + 12;
    std::vector<std::string> machines;
    std::string first;
    for (const auto& [machine, digest] : parse_images(stored_input(finding, images_input))) {
        const auto image = present.find(machine);
        if (image != present.end() && image->second == digest) continue;
        machines.push_back(escaped(machine));
        if (!first.empty()) continue;
        first = "the image of " + machines.front() + " was " +
                escaped(digest.substr(0, shown_bytes)) +
                " when the counterexample was stored, and " +
                (image == present.end() ? "now it has none"
                                        : "is now " + image->second.substr(0, shown_bytes));
    }
    if (machines.size() < 2) return first;
    return first + " (the images of " + joined(machines) + " differ)";
}

/// The files of the project come first, because they change most often.
std::string changed_file(const application& app, const counterexample& finding) {
    std::vector<std::string> changed;
    for (const auto& [path, digest] : stored_files(finding)) {
        if (changed_input({{path, digest}}, project_directory(app))) changed.push_back(path);
    }
    if (changed.empty()) return "";
    std::stable_partition(changed.begin(), changed.end(),
                          [](const auto& it) { return !it.starts_with('/'); });
    const bool exists = access((project_directory(app) / changed.front()).c_str(), R_OK) == 0;
    return "the file " + escaped(changed.front()) +
           (exists ? " is not as it was when the counterexample was stored"
                   : " is missing or unreadable") +
           (changed.size() == 1 ? "" : " (" + counted(changed.size(), "file") + " differ)");
}

std::string changed_feature(const std::string& stored, const std::string& present) {
    if (stored.empty() || stored == present) return "";
    const std::vector<std::string> lost = features_only_in(stored, present);
    const std::vector<std::string> gained = features_only_in(present, stored);
    return "this processor differs from the one that found the counterexample: it " +
           (!lost.empty()     ? "lacks " + escaped(joined(lost))
            : !gained.empty() ? "has " + joined(gained)
                              : "is from another vendor");
}

/// Empty unless it differs.
std::string changed_architecture(const counterexample& finding,
                                 const std::map<std::string, std::string>& present) {
    const auto own = present.find(architecture_input);
    std::string stored = stored_input(finding, architecture_input);
    if (stored.empty()) stored = "x86-64";  // the only one up to release 0.5
    if (own == present.end() || own->second == stored) return "";
    return "it was found on " + escaped(stored) + ", and this computer has " + own->second;
}

}  // namespace

std::vector<std::string> features_only_in(const std::string& one, const std::string& other) {
    std::vector<std::string> features = words_in(one);
    const std::vector<std::string> others = words_in(other);
    // The names of features have no capitals, unlike those of vendors.
    const auto is_capital = [](char it) { return it >= 'A' && it <= 'Z'; };
    std::erase_if(features, [&](const std::string& it) {
        return std::ranges::count(others, it) != 0 || std::ranges::any_of(it, is_capital);
    });
    return features;
}

std::optional<std::string> lost_features(const application& app, const counterexample& finding,
                                         const schedule& input) {
    const auto present = surroundings_for(app, input);
    if (!changed_architecture(finding, present).empty())
        return "programs run other code on another architecture, so a pass shows no fix";
    const auto processor = present.find(processor_input);
    if (processor == present.end()) return std::nullopt;
    const auto lost = features_only_in(stored_input(finding, processor_input), processor->second);
    if (lost.empty() || !finding.inputs.contains(files_input)) return std::nullopt;
    // Another processor is another computer, whose system files differ too.
    counterexample own = finding;
    input_files files = stored_files(finding);
    std::erase_if(files, [](const auto& it) { return is_system_file(it.first); });
    own.inputs[files_input] = files_text(files);
    if (!has_same_files(app, own)) return std::nullopt;
    return "no file of the project has changed, but this processor lacks " + escaped(joined(lost)) +
           ", so the program may have run other code";
}

std::optional<std::string> foreign_file(const application& app, const counterexample& finding,
                                        const schedule& input, const isolation_options& isolation) {
    namespace fs = std::filesystem;
    const auto is_outside = [](const std::string& path) {
        return path.starts_with('/') || path.starts_with("../");
    };
    std::error_code ignored;
    input_files own = stored_files(finding);
    std::erase_if(own, [&](const auto& it) {
        return is_outside(it.first) || !fs::is_regular_file(it.first, ignored);
    });
    if (own.empty()) return std::nullopt;
    input_recorder recorder(".");
    (void)run_warm(app, input, isolation);
    const input_files used = recorder.take_new();
    for (const auto& [path, digest] : used) {
        if (!is_outside(path) || is_system_file(path) || !fs::is_regular_file(path, ignored))
            continue;
        for (std::size_t slash = 0; (slash = path.find('/', slash)) != std::string::npos;) {
            const std::string name = path.substr(++slash);
            if (own.contains(name) && !used.contains(name) && changed_input({{name, digest}}, "."))
                return "the trial has used " + escaped(fs::weakly_canonical(path).string()) +
                       ", and not the file " + escaped(name) + " of this checkout";
        }
    }
    return std::nullopt;
}

std::string stored_input(const counterexample& finding, const char* name) {
    const auto entry = finding.inputs.find(name);
    return entry == finding.inputs.end() ? "" : entry->second;
}

void add_program_inputs(const application& app, counterexample& finding) try {
    finding.inputs.merge(surroundings_for(app, finding.schedule));
    if (interruptions::came() != 0) return;
    input_recorder recorder(project_directory(app));
    const outcome trial = run_warm(app, finding.schedule, {});
    if (trial.trace_hash != finding.trace_hash) return;
    finding.inputs[landmarks_input] =
        landmarks_of(app, with_packet_sites(app, finding.schedule, trial.trace), trial);
    finding.inputs[files_input] = files_text(recorder.take_new());
} catch (const interrupted&) {
    return;
}

bool stored_files_contain(const application& app, const counterexample& finding,
                          const std::string& text) {
    // No counterexample lists the files of an image.
    if (!images_of(app, finding.schedule).empty())
        return trial_files_contain(app, finding.schedule, text, {});
    return programs_contain(app, stored_files(finding), text);
}

bool trial_files_contain(const application& app, const schedule& input, const std::string& text,
                         const isolation_options& isolation) {
    input_recorder recorder(project_directory(app));
    (void)run_warm(app, input, isolation);
    if (programs_contain(app, recorder.take_new(), text)) return true;
    return std::ranges::any_of(recorder.image_files(), [&](const auto& it) {
        return !is_system_file(it.first) && file_contains(it.second, text);
    });
}

void restore_surroundings(const application& app, const counterexample& finding, schedule& input) {
    const std::string stored = stored_input(finding, search_path_input);
    if (stored.empty() || !app.surroundings ||
        surroundings_for(app, input)[search_path_input] == stored)
        return;
    std::istringstream directories(stored == "none" ? "" : stored);
    for (std::string each; std::getline(directories, each, ':');) {
        if (access((project_directory(app) / each).c_str(), X_OK) != 0) return;
    }
    schedule restored = input;
    restored.application.parameters.try_emplace(search_path_input, stored);
    if (settings_of(app, restored.application)) input = std::move(restored);
}

void fix_date(const application& app, schedule& input) {
    const auto definition = std::ranges::find(app.parameters, date_input, &parameter::name);
    if (definition == app.parameters.end()) return;
    auto& parameters = input.application.parameters;
    if ((parameters.contains(date_input) ? parameters[date_input] : definition->usual) != "today")
        return;
    const auto present = surroundings_for(app, input);
    if (const auto date = present.find(date_input); date != present.end())
        parameters[date_input] = date->second;
}

bool has_same_files(const application& app, const counterexample& finding) {
    return finding.inputs.contains(files_input) && changed_file(app, finding).empty() &&
           changed_image(finding, images_of(app, finding.schedule)).empty() &&
           (!app.file ||
            is_same_description(*app.file, stored_input(finding, app.file_parameter.c_str())));
}

std::vector<std::string> suite_files_of(const counterexample& finding) {
    std::vector<std::string> paths;
    if (!finding.schedule.application.parameters.contains(std::string(test_parameter)))
        return paths;
    for (const auto& [path, digest] : stored_files(finding)) {
        if (path.starts_with(std::string(suite_directory) + "/") && digest != "missing" &&
            !path.ends_with(".pyc"))
            paths.push_back(path);
    }
    return paths;
}

std::vector<std::string> changed_inputs(const application& app, const counterexample& finding,
                                        const schedule& input) {
    std::map<std::string, std::string> present = surroundings_for(app, input);
    std::vector<std::string> changes{changed_image(finding, images_of(app, input)),
                                     changed_file(app, finding)};
    if (present.empty()) present = finding.inputs;
    if (std::string change = changed_architecture(finding, present); !change.empty())
        return {change};
    changes.push_back(
        changed_feature(stored_input(finding, processor_input), present[processor_input]));
    if (const std::string path = stored_input(finding, search_path_input);
        !path.empty() && path != present[search_path_input])
        changes.push_back("the programs were found with search-path=" + escaped(path) + ", not " +
                          escaped(present[search_path_input]));
    std::erase(changes, "");
    return changes;
}

}  // namespace partita::engine
