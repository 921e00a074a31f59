// The keys that give a machine its files: the image, volumes, secrets and configs.

#include <algorithm>
#include <sstream>

#include <partita/images/image.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "project.hpp"
#include "project_secrets.hpp"

namespace partita::compose {
namespace {

bool is_below_any(const std::string& path, const word_list& directories) {
    return std::ranges::any_of(
        directories, [&](const std::string& it) { return (path + "/").starts_with(it + "/"); });
}

/// The entry with that name under a key of the top level.
std::optional<json_reader> definition_of(const project& whole, std::string_view key,
                                         const std::string& name) {
    const auto all = member(whole.root, key);
    return all ? member(*all, name) : std::nullopt;
}

void add_bind(machine_lines& lines, const std::string& source, const std::string& target,
              word_list options) {
    if (source.ends_with(".sock") || source.ends_with("/docker_engine")) {
        return lines.report(
            treatment::refused, "volumes",
            shown(source) + " is a socket of this computer, which no trial can reach");
    }
    if (source == "/" || is_below_any(source, {"/proc", "/sys", "/lib/modules"}) ||
        (is_below_any(source, {"/dev"}) && !is_below_any(source, {"/dev/shm"}))) {
        return lines.report(
            treatment::refused, "volumes",
            shown(source) + " shows the kernel of this computer, not the simulated one");
    }
    options.insert(options.begin(),
                   {portable_path(source, lines.project.around.directory), target});
    lines.add("mount", options);
}

void add_named_volume(machine_lines& lines, const json_reader& entry, word_list options) {
    const std::string name = text_at(entry, "source");
    const auto details = member(entry, "volume");
    if (details && member(*details, "subpath"))
        return lines.report(treatment::refused, "volumes", "a part of a volume cannot be mounted");
    const auto definition = definition_of(lines.project, "volumes", name);
    const auto driver = definition ? member(*definition, "driver_opts") : std::nullopt;
    if (driver && text_at(*driver, "o").find("bind") != std::string::npos)
        return add_bind(lines, text_at(*driver, "device"), text_at(entry, "target"), options);
    const std::string kind = definition ? text_at(*definition, "driver") : "";
    if (!kind.empty() && kind != "local")
        lines.report(treatment::noted, "volumes.driver", "each volume is on a local disk");
    if (driver)
        lines.report(treatment::noted, "volumes.driver_opts", "each volume is on a local disk");
    if (definition && is_set(*definition, "external"))
        lines.report(treatment::noted, "volumes.external", "such a volume is new in each trial");
    if (details && is_set(*details, "nocopy")) options.emplace_back("--empty");
    options.insert(options.begin(), text_at(entry, "target"));
    if (!name.empty()) options.insert(options.begin(), name);
    lines.add("volume", options);
}

/// `key` is `secrets` or `configs`. A relative target is below `directory`.
void add_granted_files(machine_lines& lines, const json_reader& value, const std::string& key,
                       const std::string& directory) {
    for (const json_reader& each : elements_of(value)) {
        const bool is_long = is_object(each);
        const std::string name = is_long ? text_at(each, "source") : text_of(each);
        std::string target = is_long && member(each, "target") ? text_at(each, "target") : name;
        if (!target.starts_with('/')) target.insert(0, directory);
        const auto definition = definition_of(lines.project, key, name);
        // Compose mounts such a file as it is, and ignores the owner and the mode.
        if (definition && member(*definition, "file")) {
            add_bind(lines, text_at(*definition, "file"), target, {"--read-only"});
            continue;
        }
        std::optional<std::string> content;
        const std::string variable = definition ? text_at(*definition, "environment") : "";
        if (definition && member(*definition, "content")) content = text_at(*definition, "content");
        if (!content && lines.project.result.secrets.contains(variable))
            content = mark_of(variable);
        if (!content) {
            lines.report(
                treatment::refused, key,
                shown(name) + (variable.empty() ? " has no file, variable or content"
                                                : " needs the variable " + shown(variable)));
            continue;
        }
        word_list words{target, *content};
        for (const std::string option : {"uid", "gid"}) {
            if (is_long && member(each, option))
                words.push_back("--" + option + "=" + text_at(each, option));
        }
        if (is_long && member(each, "mode")) words.push_back("--mode=" + mode_of(each["mode"]));
        lines.add("file", words);
    }
}

void report_tmpfs_option(machine_lines& lines, const std::string& name) {
    const word_list without_loss{"mode", "uid", "gid", "ro", "rw", "exec", "suid", "nodev", ""};
    if (std::ranges::count(without_loss, name) != 0) return;
    lines.report(treatment::noted, "tmpfs." + name,
                 name == "size" || name == "nr_inodes" ? "a tmpfs is never full"
                                                       : "a tmpfs has no such option");
}

void report_build_keys(machine_lines& lines, const json_reader& build) {
    const word_list passed = words_in(
        "context dockerfile target network args additional_contexts dockerfile_inline "
        "secrets ssh");
    const word_list without_effect = words_in("tags labels cache_from cache_to provenance sbom");
    for (const auto& [key, value] : build.members()) {
        const std::string name = "build." + std::string(key);
        if (std::ranges::count(passed, key) != 0) continue;
        if (key == "platforms") {
            if (std::ranges::none_of(texts_of(value), images::is_own_platform))
                lines.report(treatment::refused, name,
                             "expected " + images::own_platform() + " among them");
        } else if (std::ranges::count(without_effect, key) != 0) {
            lines.report(treatment::harmless, name, "it does not change the image's files");
        } else {
            lines.report(treatment::noted, name, "the build runs without it");
        }
    }
}

/// Returns nothing if only Compose can run this build, and then names the key in `obstacle`.
std::optional<word_list> build_words(const project& whole, const json_reader& build,
                                     std::string& obstacle) {
    const std::filesystem::path& directory = whole.around.directory;
    const auto local = [&](const std::string& path) {
        const bool is_remote = path.find("://") != std::string::npos || path.starts_with("git@");
        return is_remote ? path : portable_path(path, directory);
    };
    const std::string context = member(build, "context") ? text_at(build, "context") : ".";
    word_list words{local(context)};
    for (const auto& [key, value] : build.members()) {
        if (key == "dockerfile" && text_of(value) != "Dockerfile") {
            const bool is_local = words.front().starts_with('.') || words.front().starts_with('/');
            words.push_back("--file=" +
                            (is_local ? local(std::filesystem::path(context) / text_of(value))
                                      : text_of(value)));
        } else if (key == "target" || key == "network") {
            words.push_back("--" + std::string(key) + "=" + text_of(value));
        } else if (key == "dockerfile_inline" || key == "secrets" || key == "ssh") {
            obstacle = key;
        }
    }
    for (const auto& [name, value] : members_of(member(build, "args"))) {
        if (!value.is_null())
            words.push_back("--build-arg=" + std::string(name) + "=" +
                            hidden_value(whole, name, text_of(value)));
    }
    for (const auto& [name, value] : members_of(member(build, "additional_contexts"))) {
        if (text_of(value).starts_with("service:")) obstacle = "additional_contexts";
        words.push_back("--build-context=" + std::string(name) + "=" + local(text_of(value)));
    }
    return obstacle.empty() ? std::optional(words) : std::nullopt;
}

}  // namespace

void add_volumes(machine_lines& lines, const json_reader& value) {
    for (const json_reader& each : value.items()) {
        const std::string type = text_at(each, "type");
        const std::string target = text_at(each, "target");
        word_list options;
        if (is_set(each, "read_only")) options.emplace_back("--read-only");
        if (is_below_any(target, {"/proc", "/sys", "/dev"}) &&
            !is_below_any(target, {"/dev/shm"})) {
            lines.report(treatment::refused, "volumes",
                         shown(target) + " belongs to the simulated kernel");
        } else if (type == "bind") {
            // Only the short syntax creates a missing directory, and only that has this key anyway.
            const auto details = member(each, "bind");
            if (details && text_at(*details, "create_host_path") != "false")
                options.emplace_back("--create");
            add_bind(lines, text_at(each, "source"), target, options);
        } else if (type == "volume") {
            add_named_volume(lines, each, options);
        } else if (type == "tmpfs") {
            const auto details = member(each, "tmpfs");
            if (details && member(*details, "mode"))
                options.push_back("--mode=" + mode_of((*details)["mode"]));
            for (const auto& [name, setting] : members_of(details))
                report_tmpfs_option(lines, std::string(name));
            options.insert(options.begin(), target);
            lines.add("tmpfs", options);
        } else {
            lines.report(treatment::refused, "volumes",
                         "the type " + shown(type) + " is not simulated");
        }
    }
}

void add_tmpfs(machine_lines& lines, const json_reader& value) {
    for (const std::string& each : texts_of(value)) {
        const std::size_t colon = each.find(':');
        word_list words{each.substr(0, colon)};
        std::istringstream options(colon == std::string::npos ? "" : each.substr(colon + 1));
        for (std::string option; std::getline(options, option, ',');) {
            const std::string name = option.substr(0, option.find('='));
            if (name == "mode" || name == "uid" || name == "gid") words.push_back("--" + option);
            if (name == "ro") words.emplace_back("--read-only");
            report_tmpfs_option(lines, name);
        }
        lines.add("tmpfs", words);
    }
}

void add_secrets(machine_lines& lines, const json_reader& value) {
    add_granted_files(lines, value, "secrets", "/run/secrets/");
}

void add_configs(machine_lines& lines, const json_reader& value) {
    add_granted_files(lines, value, "configs", "/");
}

void add_image(machine_lines& lines) {
    const std::string image = text_at(lines.service.keys, "image");
    std::optional<json_reader> build = member(lines.service.keys, "build");
    // One service often builds the image that others only name.
    for (const auto& [name, other] : members_of(member(lines.project.root, "services"))) {
        if (!build && !image.empty() && text_at(other, "image") == image)
            build = member(other, "build");
    }
    if (!image.empty()) lines.add("image", {image});
    std::string obstacle;
    const auto words = build ? build_words(lines.project, *build, obstacle) : std::nullopt;
    if (words) lines.add("build", *words);
    if (words) report_build_keys(lines, *build);
    // The project cannot repair an image of others, and PostgreSQL's never ends a cut `initdb`.
    const auto& own_key = lines.project.own_key;
    const auto choice = own_key ? member(*own_key, "first-start") : std::nullopt;
    const bool is_chosen = choice && !is_object(*choice);  // for all machines
    if (!build && !is_chosen && lines.service.is_server()) lines.add("first-start", {"off"});
    if (!build && image.empty())
        lines.report(treatment::refused, "image", "expected it, or `build`");
    if (obstacle.empty()) return;
    lines.report(
        image.empty() ? treatment::refused : treatment::harmless, "build." + obstacle,
        "only Compose can build this: name the result with `image`, and run `docker compose "
        "build` first");
}

}  // namespace partita::compose
