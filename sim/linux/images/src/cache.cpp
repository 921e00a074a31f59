#include <partita/images/cache.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <map>
#include <set>

#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "cache_entries.hpp"
#include "merged_tree.hpp"

namespace partita::images {
namespace {

/// The number changes with the format, so that versions of Partita can share the user's cache.
constexpr const char* format_directory = "images-1";
constexpr const char* configuration_file = "config.json";
/// Has the image's bytes, files and newest time. Its own time is that of the last use.
constexpr const char* summary_file = "summary";

std::filesystem::path part_of_cache(const char* part) {
    const auto directory = cache_directory();
    if (!directory) refuse(directory.error().message);
    return *directory / format_directory / part;
}

std::filesystem::path created_part(const char* part) {
    const std::filesystem::path path = part_of_cache(part);
    const std::filesystem::path top = path.parent_path();
    std::error_code error;
    // The files of an image are readable here, even those that the image keeps secret.
    if (create_directories(top, error)) ::chmod(top.c_str(), S_IRWXU);
    if (!error) create_directory(path, error);
    if (error) {
        refuse("the cache " + legible(top.string()) + " cannot be created: " + error.message() +
               "; set PARTITA_CACHE to another directory");
    }
    return path;
}

/// Sorted; empty if the directory does not exist.
std::set<std::filesystem::path> entries_of(const std::filesystem::path& directory) {
    if (!exists(directory)) return {};
    return {std::filesystem::directory_iterator(directory), std::filesystem::directory_iterator()};
}

descriptor locked(const std::filesystem::path& file, int flags, int operation) {
    descriptor lock(::open(file.c_str(), flags | O_CLOEXEC, DEFFILEMODE));
    return lock.is_open() && ::flock(*lock, operation) == 0 ? std::move(lock) : descriptor();
}

struct summary {
    std::uint64_t bytes = 0;
    std::uint64_t files = 0;
    std::int64_t newest_seconds = 0;
};

summary summary_in(const std::filesystem::path& directory) {
    summary numbers;
    std::ifstream(directory / summary_file) >> numbers.bytes >> numbers.files >>
        numbers.newest_seconds;
    return numbers;
}

/// A file of `names`: the digest, and the label on a second line.
std::pair<std::string, std::string> read_name(const std::filesystem::path& file) {
    std::pair<std::string, std::string> lines;
    std::ifstream stream(file);
    std::getline(std::getline(stream, lines.first), lines.second);
    return lines;
}

void apply_layers(const stored_image& stored, merged_tree& tree) {
    const std::vector<std::string> plain = layer_digests(stored.configuration);
    if (stored.layers.size() > layers_max) refuse("expected at most 256 layers");
    if (plain.size() != stored.layers.size()) {
        refuse("it has " + counted(stored.layers.size(), "layer") + ", but its configuration has " +
               std::to_string(plain.size()));
    }
    for (std::size_t index = 0; index < plain.size(); ++index) {
        const stored_layer& layer = stored.layers[index];
        const std::string name = "layer " + std::to_string(index + 1);
        tar_stream stream(layer.file, name);
        tree.add_layer(stream);
        const tar_stream::digests digests = stream.finish();
        if (!layer.digest.empty() && digests.stored != layer.digest)
            refuse(name + " does not have its digest " + layer.digest);
        if (digests.plain != plain[index])
            refuse(name + " does not have the digest that the configuration gives it");
    }
}

std::vector<cached_image> all_cached() {
    std::map<std::string, std::set<std::string>> labels;  // by digest
    for (const std::filesystem::path& each : entries_of(part_of_cache("names"))) {
        if (const auto [digest, label] = read_name(each); !label.empty())
            labels[digest].insert(label);
    }
    std::vector<cached_image> all;
    for (const std::filesystem::path& each : entries_of(part_of_cache("images"))) {
        struct stat status {};
        if (::stat((each / summary_file).c_str(), &status) != 0) continue;
        const std::string digest = std::string(digest_prefix) + each.filename().string();
        const summary numbers = summary_in(each);
        all.push_back(
            {.digest = digest,
             .names = {labels[digest].begin(), labels[digest].end()},
             .bytes = numbers.bytes,
             .files = numbers.files,
             .last_use = std::chrono::sys_seconds(std::chrono::seconds(status.st_mtime))});
    }
    return all;
}

/// Returns false if a process uses it.
bool remove_image(const std::string& digest) {
    const std::filesystem::path directory = part_of_cache("images") / digits_of(digest);
    const work_directory work(digest);
    const descriptor lock = locked(directory / summary_file, O_RDONLY, LOCK_EX | LOCK_NB);
    if (lock.is_open()) rename(directory, work.path() / "removed");
    return lock.is_open();
}

void remove_leftovers() {
    for (const std::filesystem::path& each : entries_of(part_of_cache("partial"))) {
        if (each.has_extension()) continue;
        if (const descriptor lock = locked(each.string() + ".lock", O_RDONLY, LOCK_EX | LOCK_NB);
            lock.is_open())
            remove_all(each);
    }
    for (const std::filesystem::path& each : entries_of(part_of_cache("names"))) {
        const std::string digest = read_name(each).first;
        if (!digest.starts_with(digest_prefix) ||
            !exists(part_of_cache("images") / digest.substr(digest_prefix.size())))
            remove(each);
    }
}

}  // namespace

result<std::filesystem::path> cache_directory() {
    const auto variable = [](const char* name) {
        const char* const value = std::getenv(name);
        return std::filesystem::path(value != nullptr ? value : "");
    };
    std::filesystem::path directory = variable("PARTITA_CACHE");
    if (directory.empty() && variable("XDG_CACHE_HOME").is_absolute())
        directory = variable("XDG_CACHE_HOME") / "partita";
    if (directory.empty() && variable("HOME").is_absolute())
        directory = variable("HOME") / ".cache/partita";
    if (directory.empty())
        return fail(error_code::bad_input, "no directory for images: set HOME or PARTITA_CACHE");
    return guarded([&] { return weakly_canonical(absolute(directory)); });
}

void report_progress(const std::string& phrase) {
    if (progress_listener) progress_listener(phrase);
}

work_directory::work_directory(const std::string& key)
    : path_(created_part("partial") / digits_of(digest_of(key))),
      lock_(locked(path_.string() + ".lock", O_RDWR | O_CREAT, LOCK_EX)) {
    if (!lock_.is_open()) refuse_file(path_.string() + ".lock");
    remove_all(path_);  // what an interrupted process has left
    create_directory(path_);
}

work_directory::~work_directory() {
    std::error_code ignored;
    remove_all(path_, ignored);
}

shared_image open_image(const std::filesystem::path& directory) {
    static std::map<std::filesystem::path, descriptor> locks;  // until this process ends
    descriptor lock = locked(directory / summary_file, O_RDONLY, LOCK_SH);
    // The image may have been pruned while this waited for the lock.
    if (!lock.is_open() || !exists(directory / summary_file)) return nullptr;
    ::futimens(*lock, nullptr);
    locks[directory] = std::move(lock);
    auto result = std::make_shared<image>(
        parse_configuration(read_small_file(directory / configuration_file)));
    result->directory = directory;
    // A reproducible build has no date of its own. Any other may have a file with a wrong one.
    constexpr std::chrono::sys_days dates_begin = std::chrono::year(2000) / 1 / 1;
    const std::chrono::sys_seconds newest(
        std::chrono::seconds(summary_in(directory).newest_seconds));
    if (result->date < dates_begin || newest < result->date + std::chrono::days(1))
        result->date = std::max(result->date, newest);
    return result;
}

shared_image cached(const std::string& digest) {
    return open_image(part_of_cache("images") / digits_of(digest));
}

shared_image unpack(const stored_image& stored, const std::string& label) {
    const std::string digest = parse_configuration(stored.configuration).digest;
    if (shared_image present = cached(digest)) return present;
    const work_directory work(digest);
    if (shared_image present = cached(digest)) return present;  // by the process that we waited for
    report_progress("unpacking " + label);
    const std::filesystem::path draft = work.path() / "image";
    create_directory(draft);
    merged_tree tree(draft);
    apply_layers(stored, tree);
    tree.write();
    write_new_file(draft / configuration_file, stored.configuration);
    write_new_file(draft / summary_file,
                   std::to_string(tree.bytes) + " " + std::to_string(tree.files) + " " +
                       std::to_string(tree.newest_time.time_since_epoch().count()) + "\n");
    // After a power loss of the computer, a name must not lead to files without their content.
    if (::syncfs(*open_regular_file(draft / summary_file)) != 0) refuse_file(draft);
    const std::filesystem::path directory = created_part("images") / digits_of(digest);
    remove_all(directory);  // without a summary, it is what a user has deleted in part
    rename(draft, directory);
    return open_image(directory);
}

shared_image recall(const std::string& key) {
    const std::string digest = read_name(part_of_cache("names") / digits_of(digest_of(key))).first;
    return digest.starts_with(digest_prefix) ? cached(digest) : nullptr;
}

void remember(const std::string& key, const std::string& label, const image& target) {
    const std::filesystem::path name = digits_of(digest_of(key));
    if (read_name(part_of_cache("names") / name) == std::pair(target.digest, label)) return;
    (void)guarded([&] {
        const work_directory work("name " + key);
        write_new_file(work.path() / name, target.digest + "\n" + label + "\n");
        rename(work.path() / name, created_part("names") / name);
    });
}

result<std::vector<cached_image>> list_cache() { return guarded(all_cached); }

result<std::vector<cached_image>> prune_cache(std::chrono::nanoseconds unused_for) {
    return guarded([&] {
        std::vector<cached_image> removed;
        for (cached_image& each : all_cached()) {
            const bool is_old = std::chrono::system_clock::now() - each.last_use >= unused_for;
            if (is_old && remove_image(each.digest)) removed.push_back(std::move(each));
        }
        remove_leftovers();
        return removed;
    });
}

std::optional<std::string> path_in_image(const std::string& real_file) {
    const std::string images = std::string("/") + format_directory + "/images/";
    const std::string root = std::string("/").append(root_directory).append("/");
    const std::size_t start = real_file.find(images);
    if (start == std::string::npos) return std::nullopt;
    const std::size_t end = real_file.find('/', start + images.size());
    if (end == std::string::npos || real_file.compare(end, root.size(), root) != 0)
        return std::nullopt;
    return real_file.substr(end + root.size() - 1);
}

result<void> visit_files(const image& target,
                         const std::function<void(const std::string&, const index_entry&)>& visit) {
    return guarded([&] {
        const std::filesystem::path path = target.directory / index_file;
        const descriptor index = open_regular_file(path);
        const std::function<void(const std::string&, block_place)> visit_block =
            [&](const std::string& directory, block_place place) {
                std::string bytes(place.bytes, '\0');
                if (::pread(*index, bytes.data(), bytes.size(), static_cast<off_t>(place.offset)) !=
                    std::ssize(bytes))
                    refuse_file(path);
                for (std::string_view block = bytes; !block.empty();) {
                    const index_entry entry = take_entry(block);
                    const std::string name =
                        entry.name.empty() ? "" : directory + "/" + std::string(entry.name);
                    if (!name.empty()) visit(name, entry);
                    if (S_ISDIR(entry.header.mode)) visit_block(name, entry.header.children);
                }
            };
        visit_block("", {0, sizeof(entry_header)});
    });
}

}  // namespace partita::images
