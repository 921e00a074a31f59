#include "stored_image.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <functional>
#include <map>
#include <optional>

#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "real_files.hpp"
#include "tar_stream.hpp"

namespace partita::images {
namespace {

/// Returns the real file of a member, such as `index.json`.
using member_finder = std::function<std::filesystem::path(const std::string& name)>;
/// The same for a blob, by its digits.
using blob_finder = member_finder;

/// Go writes `null` for what is not set.
std::optional<json_reader> member_of(const json_reader& object, std::string_view key) {
    if (!object.has(key) || object[key].is_null()) return std::nullopt;
    return object[key];
}

std::string text_under(const json_reader& object, std::string_view key) {
    const auto value = member_of(object, key);
    if (value && value->text().find('\0') != std::string::npos)
        value->expected("a text without a null byte");
    return value ? value->text() : "";
}

std::vector<std::string> texts_under(const json_reader& object, std::string_view key) {
    std::vector<std::string> texts;
    const auto list = member_of(object, key);
    for (const json_reader& each : list ? list->items() : std::vector<json_reader>{}) {
        if (each.text().find('\0') != std::string::npos)
            each.expected("a text without a null byte");
        texts.push_back(each.text());
    }
    return texts;
}

// ---- OCI layouts ----

std::string verified_blob(const blob_finder& blobs, const std::string& digest) {
    std::string content = read_small_file(blobs(digits_of(digest)));
    if (digest_of(content) != digest) refuse("the blob " + digest + " does not have that digest");
    return content;
}

std::string platform_of(const json_reader& object) {
    return text_under(object, "os") + "/" + text_under(object, "architecture");
}

/// Returns the digest of the first one that is for our platform, or that names none. Attestations
/// have the platform unknown/unknown.
std::string select_platform(const std::vector<json_reader>& manifests) {
    std::vector<std::string> others;
    for (const json_reader& each : manifests) {
        const auto platform = member_of(each, "platform");
        if (!platform || is_own_platform(platform_of(*platform))) return each["digest"].text();
        others.push_back(shown(platform_of(*platform)));
    }
    refuse(others.empty()
               ? "its index has no image"
               : "found the platforms " + joined(others) + ", expected " + own_platform());
}

/// `text` is a manifest, or an index that leads to one.
stored_image read_manifest(const blob_finder& blobs, std::string text) {
    constexpr int indexes_max = 8;
    for (int depth = 0; depth <= indexes_max; ++depth) {
        const auto image = read_document(text, "its manifest", [&](const json_reader& root) {
            std::optional<stored_image> parts;
            if (root.has("manifests")) return parts;
            parts.emplace().configuration = verified_blob(blobs, root["config"]["digest"].text());
            const auto layers = member_of(root, "layers");
            for (const json_reader& each : layers ? layers->items() : std::vector<json_reader>{}) {
                const std::string& digest = each["digest"].text();
                parts->layers.push_back({blobs(digits_of(digest)), digest});
            }
            return parts;
        });
        if (image) return *image;
        text = verified_blob(blobs, read_document(text, "its index", [](const json_reader& root) {
                                 return select_platform(root["manifests"].items());
                             }));
    }
    refuse("expected at most 8 nested indexes");
}

/// Whether a stored name is meant by the user's: `docker.io/library/redis:8` by `redis:8`.
bool is_named(const std::string& stored, const std::string& wanted) {
    return std::ranges::any_of(std::vector{wanted, wanted + ":latest"}, [&](const std::string& it) {
        return stored == it || stored.ends_with("/" + it);
    });
}

[[noreturn]] void refuse_tag(const std::string& tag, std::vector<std::string> names) {
    std::erase(names, "");
    const std::string present = names.empty() ? "no named image" : joined_names(names, shown);
    refuse(tag.empty() ? "it has several images: append `:` and the name of one; it has " + present
                       : "it has no image " + shown(tag) + "; it has " + present);
}

stored_image read_index(const member_finder& members, const std::string& tag) {
    const blob_finder blobs = [&](const std::string& it) { return members("blobs/sha256/" + it); };
    const auto select = [&](const json_reader& root) {
        std::vector<json_reader> matches;
        std::vector<std::string> names;
        for (const json_reader& each : root["manifests"].items()) {
            const auto notes = member_of(each, "annotations");
            const std::string name =
                notes ? text_under(*notes, "org.opencontainers.image.ref.name") : "";
            if (tag.empty() || name == tag || is_named(name, tag)) matches.push_back(each);
            if (!name.empty() && std::ranges::count(names, name) == 0) names.push_back(name);
        }
        if (tag.empty() ? names.size() > 1 : matches.empty()) refuse_tag(tag, names);
        return select_platform(matches);
    };
    const std::string index = read_small_file(members("index.json"));
    return read_manifest(blobs, verified_blob(blobs, read_document(index, "index.json", select)));
}

// ---- archives ----

/// Docker's own list. Since version 25 an archive has an OCI index too, which has been unreliable.
stored_image read_docker_manifest(const member_finder& members, const std::string& tag) {
    const auto select = [&](const json_reader& root) {
        std::vector<json_reader> matches;
        std::vector<std::string> names;
        for (const json_reader& each : root.items()) {
            const std::vector<std::string> own = texts_under(each, "RepoTags");
            const auto is_wanted = [&](const std::string& it) { return is_named(it, tag); };
            if (tag.empty() || std::ranges::any_of(own, is_wanted)) matches.push_back(each);
            names.insert(names.end(), own.begin(), own.end());
        }
        if (root.items().empty()) refuse("manifest.json lists no image");
        if (matches.empty() || (tag.empty() && matches.size() > 1)) refuse_tag(tag, names);
        const std::filesystem::path name = matches.front()["Config"].text();
        stored_image image{read_small_file(members(name)), {}};
        // Each writer names the configuration by its digest.
        const std::string digits = digits_of(digest_of(image.configuration));
        if (name.stem().native().size() == digits.size() && name.stem() != digits)
            refuse("the configuration " + shown(name.string()) + " does not have that digest");
        for (const std::string& each : texts_under(matches.front(), "Layers"))
            image.layers.push_back({members(each), ""});
        return image;
    };
    return read_document(read_small_file(members("manifest.json")), "manifest.json", select);
}

struct archive_members {
    std::map<std::string, std::filesystem::path> files;
    std::map<std::string, std::string> links;  ///< to other members

    [[nodiscard]] std::filesystem::path find(const std::string& name) const {
        constexpr int links_max = 8;
        std::string current = std::filesystem::path(name).lexically_normal();
        for (int step = 0; step < links_max && links.contains(current); ++step)
            current = links.at(current);
        if (!files.contains(current)) refuse("the archive has no file " + shown(name));
        return files.at(current);
    }
};

archive_members copy_members(const std::filesystem::path& file,
                             const std::filesystem::path& scratch) {
    constexpr std::size_t members_max = 10'000;
    archive_members members;
    tar_stream archive(file, legible(file.string()));
    std::size_t count = 0;
    while (archive_entry* const entry = archive.next()) {
        if (++count > members_max)
            refuse("expected the result of `docker save`, with at most 10,000 files");
        if (static_cast<std::uint64_t>(archive_entry_size(entry)) > image_bytes_max)
            refuse("expected at most 32 GiB");
        const auto name = std::filesystem::path(archive_entry_pathname(entry)).lexically_normal();
        if (const char* const other = archive_entry_hardlink(entry)) {
            members.links[name] = std::filesystem::path(other).lexically_normal();
        } else if (const char* const target = archive_entry_symlink(entry)) {
            members.links[name] = (name.parent_path() / target).lexically_normal();
        } else if (archive_entry_filetype(entry) == AE_IFREG) {
            members.files[name] = scratch / std::to_string(count);
            archive.copy_content(entry, members.files[name]);
        }
    }
    return members;
}

// ---- the configuration ----

/// RFC 3339. A zone is ignored: trials begin later than any zone could shift the date.
std::chrono::sys_seconds date_in(const std::string& text) {
    constexpr int year_max = 2100 - 1900;
    std::tm parts{};
    if (::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts) == nullptr ||
        parts.tm_year >= year_max)
        return {};
    return std::chrono::sys_seconds(std::chrono::seconds(::timegm(&parts)));
}

health_check health_in(const json_reader& object) {
    const auto number = [&](std::string_view key) {
        const auto value = member_of(object, key);
        return value ? value->count() : 0;
    };
    health_check health{.interval = std::chrono::nanoseconds(number("Interval")),
                        .timeout = std::chrono::nanoseconds(number("Timeout")),
                        .start_period = std::chrono::nanoseconds(number("StartPeriod")),
                        .start_interval = std::chrono::nanoseconds(number("StartInterval")),
                        .retries = static_cast<std::uint32_t>(
                            std::min<std::int64_t>(number("Retries"), INT32_MAX))};
    const std::vector<std::string> test = texts_under(object, "Test");
    if (test.size() < 2) return health;
    if (test.front() == "CMD-SHELL") health.command = {"/bin/sh", "-c"};
    health.command.insert(health.command.end(), test.begin() + 1, test.end());
    return health;
}

}  // namespace

stored_image read_layout(const std::filesystem::path& directory, const std::string& tag) {
    return read_index([&](const std::string& name) { return directory / name; }, tag);
}

stored_image read_skopeo_directory(const std::filesystem::path& directory) {
    return read_manifest([&](const std::string& digits) { return directory / digits; },
                         read_small_file(directory / "manifest.json"));
}

stored_image read_archive(const std::filesystem::path& file, const std::string& tag,
                          const std::filesystem::path& scratch) {
    const archive_members members = copy_members(file, scratch);
    const member_finder find = [&](const std::string& name) { return members.find(name); };
    if (members.files.contains("manifest.json")) return read_docker_manifest(find, tag);
    if (members.files.contains("index.json")) return read_index(find, tag);
    refuse(
        "the archive has neither manifest.json nor index.json: expected the result of "
        "`docker save`");
}

image parse_configuration(const std::string& json) {
    return read_document(json, "its configuration", [&](const json_reader& root) {
        if (!is_own_platform(platform_of(root)))
            refuse("found the platform " + shown(platform_of(root)) + ", expected " +
                   own_platform());
        image result{.digest = digest_of(json),
                     .directory = {},
                     .date = date_in(text_under(root, "created"))};
        const auto settings = member_of(root, "config");
        if (!settings) return result;
        result.environment = texts_under(*settings, "Env");
        std::erase_if(result.environment,
                      [](const std::string& it) { return it.find('=') == std::string::npos; });
        result.entrypoint = texts_under(*settings, "Entrypoint");
        result.command = texts_under(*settings, "Cmd");
        result.user = text_under(*settings, "User");
        result.working_directory = text_under(*settings, "WorkingDir");
        result.stop_signal = text_under(*settings, "StopSignal");
        if (const auto volumes = member_of(*settings, "Volumes")) {
            for (const auto& [path, nothing] : volumes->members())
                result.volumes.emplace_back(std::filesystem::path("/") / path);
        }
        if (const auto ports = member_of(*settings, "ExposedPorts")) {
            for (const auto& [port, nothing] : ports->members()) result.ports.emplace_back(port);
        }
        if (const auto health = member_of(*settings, "Healthcheck"))
            result.health = health_in(*health);
        return result;
    });
}

std::vector<std::string> layer_digests(const std::string& json) {
    return read_document(json, "its configuration", [](const json_reader& root) {
        return texts_under(root["rootfs"], "diff_ids");
    });
}

}  // namespace partita::images
