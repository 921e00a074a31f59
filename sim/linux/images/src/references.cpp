// From what the user has written to an image in the cache.

#include <sys/stat.h>

#include <cstdlib>
#include <map>
#include <mutex>
#include <sstream>

#include <partita/images/cache.hpp>
#include <partita/images/image.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "cache_entries.hpp"
#include "engines.hpp"

namespace partita::images {
namespace {

/// Splits at the first colon. The second part is empty if there is none.
std::pair<std::string, std::string> split_at_colon(const std::string& text) {
    const std::size_t colon = text.find(':');
    return {text.substr(0, colon), colon == text.npos ? "" : text.substr(colon + 1)};
}

/// The name becomes an argument of other programs.
const std::string& checked_name(const std::string& name) {
    constexpr std::string_view characters =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-/:@";
    if (name.empty() || name.find_first_not_of(characters) != name.npos ||
        name.find_first_of(".-/:@") == 0) {
        refuse(
            "expected a name such as postgres:16, `oci:DIRECTORY[:TAG]` or "
            "`docker-archive:FILE`");
    }
    return name;
}

/// An archive must be read whole to find its manifest, so the cache knows it by its file's state.
shared_image archived_image(const std::filesystem::path& file, const std::string& tag) {
    struct stat status {};
    if (::stat(file.c_str(), &status) != 0) refuse_file(file);
    std::ostringstream key;
    key << "archive " << status.st_dev << ' ' << status.st_ino << ' ' << status.st_size << ' '
        << status.st_ctim.tv_sec << ' ' << status.st_ctim.tv_nsec << ' ' << tag;
    if (shared_image present = recall(key.str())) return present;
    const work_directory work(key.str());
    if (shared_image present = recall(key.str())) return present;
    shared_image result = unpack(read_archive(file, tag, work.path()), legible(file.string()));
    remember(key.str(), "", *result);
    return result;
}

/// `prefix` is a digest, or its beginning as `partita images` prints it.
shared_image image_with_digest(const std::string& prefix) {
    constexpr std::size_t digits_min = 12;
    const auto all = list_cache();
    for (const cached_image& each : all.value_or(std::vector<cached_image>{})) {
        if (prefix.size() >= digest_prefix.size() + digits_min && each.digest.starts_with(prefix))
            return cached(each.digest);
    }
    return local_image(checked_name(prefix));
}

/// Returns null for a plain name that no engine has.
shared_image image_at_hand(const std::string& reference, const std::filesystem::path& directory) {
    const auto [transport, rest] = split_at_colon(reference);
    const auto [path, tag] = split_at_colon(rest);
    const std::string label = legible(reference);
    if (transport == "oci") return unpack(read_layout(directory / path, tag), label);
    if (transport == "dir") return unpack(read_skopeo_directory(directory / rest), label);
    if (transport == "docker-archive" || transport == "oci-archive")
        return archived_image(directory / path, tag);
    if (reference.starts_with("docker://")) return pulled_image(checked_name(rest.substr(2)));
    const bool is_digest = reference.starts_with(digest_prefix);
    if (!is_digest && transport != "docker-daemon" && transport != "containers-storage")
        return local_image(checked_name(reference));
    shared_image result =
        is_digest ? image_with_digest(reference) : local_image(checked_name(rest), transport);
    if (!result) refuse(is_digest ? "neither the cache nor an engine has it" : "no engine has it");
    return result;
}

/// A search of an image that lacks the user's changes would say nothing about them.
shared_image up_to_date(shared_image named, const image_source& source,
                        const std::filesystem::path& directory) {
    const auto file = newer_file_of_build(*named, source, directory);
    if (!file) return named;
    const result<shared_image> built = guarded([&] {
        const image_build build(source.build, directory);
        const shared_image present = build.earlier_result();
        return present ? present : build.run();
    });
    if (!built) refuse("it is older than " + legible(*file) + ", and " + built.error().message);
    return *built;
}

/// With a name and a build, the order is that of Compose: an engine, a registry, the build.
shared_image image_from(const image_source& source, const std::filesystem::path& directory) {
    const bool is_named = !source.reference.empty();
    if (shared_image present = is_named ? image_at_hand(source.reference, directory) : nullptr)
        return up_to_date(std::move(present), source, directory);
    if (source.build.empty()) return pulled_image(source.reference);
    const image_build build(source.build, directory);
    if (shared_image present = build.earlier_result()) return present;
    if (!is_named) return build.run();
    const result<shared_image> pulled = guarded([&] { return pulled_image(source.reference); });
    return pulled ? up_to_date(*pulled, source, directory) : build.run();
}

/// `found_images_variable` has a line `KEY DIRECTORY` for each image, with an escaped directory.
shared_image image_of_parent(const std::string& key) {
    const char* const text = std::getenv(found_images_variable);
    std::istringstream lines(text != nullptr ? text : "");
    for (std::string line; std::getline(lines, line);) {
        if (!line.starts_with(key)) continue;
        if (shared_image present = open_image(unescaped(line.substr(key.size() + 1)).value_or("")))
            return present;
    }
    refuse("the process that has started this one does not use it");
}

void pass_to_twin(const std::map<std::string, shared_image>& images) {
    std::string lines;
    for (const auto& [key, each] : images)
        lines += key + " " + escaped(each->directory.string()) + "\n";
    ::setenv(found_images_variable, lines.c_str(), 1);
}

}  // namespace

result<std::shared_ptr<const image>> find_image(const image_source& source,
                                                const std::string& directory) {
    static std::mutex mutex;
    static std::map<std::string, shared_image> images;
    const std::scoped_lock lock(mutex);
    const std::string key =
        digest_of(shell_line({directory, source.reference, shell_line(source.build)}));
    if (const auto entry = images.find(key); entry != images.end()) return entry->second;
    const std::string label = source.reference.empty()
                                  ? "build " + legible(shell_line(source.build))
                                  : legible(source.reference);
    const auto result = guarded([&] {
        // A twin has another environment, in which no tool works.
        if (std::getenv("PARTITA_TWIN") != nullptr) return image_of_parent(key);
        shared_image present = image_from(source, directory);
        if (!source.reference.starts_with(digest_prefix))
            remember("label " + label, label, *present);
        return present;
    });
    if (!result) {
        const std::string subject = source.reference.empty() ? "the " : "the image ";
        return fail(result.error().code, subject + label + ": " + result.error().message);
    }
    images.emplace(key, *result);
    pass_to_twin(images);
    return result;
}

}  // namespace partita::images
