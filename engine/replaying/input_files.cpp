#include <engine/replaying/input_files.hpp>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <span>
#include <system_error>
#include <utility>
#include <vector>

#include <engine/wording/failure.hpp>
#include <partita/runtime/inputs.hpp>
#include <partita/runtime/payload.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::engine {
namespace {

/// A link such as /etc/mtab leads to a file that the simulator makes up, and not to the real one.
bool is_regular_input(const std::string& path, const struct stat& status) {
    struct statfs system {};
    return S_ISREG(status.st_mode) &&
           (::statfs(path.c_str(), &system) != 0 || system.f_type != PROC_SUPER_MAGIC);
}

/// With `partita test > log`, a runner that looks at each file of its directory sees that one too.
bool is_own_output(const std::string& path) {
    struct stat file {};
    if (::stat(path.c_str(), &file) != 0 || !S_ISREG(file.st_mode)) return false;
    return std::ranges::any_of(std::array{STDOUT_FILENO, STDERR_FILENO}, [&](int descriptor) {
        struct stat output {};
        return ::fstat(descriptor, &output) == 0 && output.st_dev == file.st_dev &&
               output.st_ino == file.st_ino;
    });
}

constexpr std::string_view names_mark = "*";
constexpr const char* missing_digest = "missing";

/// Leaves out what a search writes: a corpus, the results of a shard and their progress.
std::string digest_of_names(const std::filesystem::path& directory) {
    std::error_code error;
    if (!exists(symlink_status(directory, error))) return missing_digest;
    std::set<std::string> names;
    for (const auto& each : std::filesystem::directory_iterator(directory, error)) {
        const std::string name = each.path().filename();
        if (name != ".partita" && !name.ends_with(".db") && name.find(".db-") == name.npos &&
            !name.ends_with(".progress") && !is_own_output(each.path()))
            names.insert(name);
    }
    return to_hex(name_hash(joined({names.begin(), names.end()}, "/")));
}

/// Follows links. Times and owners differ between copies of a project, so they are left out.
std::string digest_of_file(const std::filesystem::path& path, bool masks_secrets = true) {
    constexpr std::size_t block_bytes = 1 << 20;
    // The digest of a small file would confirm a guess of the password in it.
    constexpr off_t masked_bytes_max = 16 << 10;
    struct stat status {};
    if (path.filename() == names_mark) return digest_of_names(path.parent_path());
    if (::stat(path.c_str(), &status) != 0) return missing_digest;
    std::error_code no_link;
    if (!is_regular_input(path, status))
        return "no regular file" + std::filesystem::read_symlink(path, no_link).string();
    std::ifstream file(path, std::ios::binary);
    if (!file) return "unreadable";
    std::uint64_t digest = status.st_mode & S_IXUSR;
    std::string block(std::min(block_bytes, static_cast<std::size_t>(status.st_size) + 1), '\0');
    while (file.read(block.data(), std::ssize(block)).gcount() != 0) {
        std::string_view text(block.data(), static_cast<std::size_t>(file.gcount()));
        std::string safe;
        if (masks_secrets && status.st_size <= masked_bytes_max) {
            safe = masked_output(text);
            text = safe;
        }
        const std::span bytes(text.data(), text.size());
        digest = mix_bits(digest ^ partita::digest_of(std::as_bytes(bytes)));
    }
    return to_hex(digest);
}

/// A command stores a failure twice, and the files of a runtime can have hundreds of megabytes.
std::string cached_digest_of_file(const std::string& path) {
    constexpr std::uintmax_t cached_bytes_min = 1 << 20;
    static std::map<std::pair<std::string, std::string>, std::string> digests;  // by path and stamp
    std::error_code error;
    if (std::filesystem::file_size(path, error) < cached_bytes_min || error)
        return digest_of_file(path);
    const auto [entry, is_new] = digests.try_emplace({path, stamp_of(path)});
    if (is_new) entry->second = digest_of_file(path);
    return entry->second;
}

/// Requires: both are absolute.
std::string portable_path(const std::filesystem::path& file,
                          const std::filesystem::path& directory) {
    const auto common = std::ranges::mismatch(file, directory).in1;
    return std::distance(file.begin(), common) > 1 ? file.lexically_relative(directory) : file;
}

/// Removes the next text and the null byte after it.
std::string take_field(std::string_view& log) {
    std::string text(log.substr(0, log.find('\0')));
    log.remove_prefix(text.size() + 1);
    return text;
}

}  // namespace

bool is_listing(const input_files::value_type& entry) {
    return std::filesystem::path(entry.first).filename() == names_mark &&
           entry.second != missing_digest;
}

std::string stamp_of(const std::string& path) {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0 || !is_regular_input(path, status)) return "none";
    return std::to_string(status.st_ino) + " " + std::to_string(status.st_size) + " " +
           std::to_string(status.st_mtim.tv_sec) + "." + std::to_string(status.st_mtim.tv_nsec);
}

input_recorder::input_recorder(const std::filesystem::path& directory)
    : directory_(std::filesystem::canonical(directory)),
      log_(::memfd_create("partita-inputs", MFD_CLOEXEC)) {
    if (log_ < 0) throw std::system_error(errno, std::generic_category(), "memfd_create");
    ::fcntl(log_, F_SETFL, O_APPEND);
    outer_ = std::exchange(input_listener, [this](std::string_view path) {
        if (!logged_.contains(path)) append(path, stamp_of(std::string(path)));
    });
    outer_for_names_ = std::exchange(names_listener, nullptr);
    outer_for_images_ =
        std::exchange(image_file_listener, [this](std::string_view file, std::string_view path) {
            if (!logged_.contains(file)) append(file, std::string(path));
        });
}

input_recorder::~input_recorder() {
    input_listener = std::move(outer_);
    names_listener = std::move(outer_for_names_);
    image_file_listener = std::move(outer_for_images_);
    ::close(log_);
}

void input_recorder::record_names() {
    names_listener = [](std::string_view path) {
        report_input(std::string(path).append("/").append(names_mark));
    };
}

/// An entry is a path and its stamp, each followed by a null byte. One write keeps it in one piece.
/// A file of an image cannot change, and has its absolute path there in place of a stamp.
void input_recorder::append(std::string_view path, const std::string& stamp) {
    const std::string entry = *logged_.emplace(path).first + '\0' + stamp + '\0';
    if (::write(log_, entry.data(), entry.size()) != std::ssize(entry))
        throw std::system_error(errno, std::generic_category(), "recording the inputs of a trial");
}

input_files input_recorder::take_new() { return take_new(cached_digest_of_file); }

input_files input_recorder::take_new_stamps() { return take_new(stamp_of); }

std::string input_recorder::new_entries() const {
    std::string bytes;
    std::array<char, 1 << 16> buffer;
    for (;;) {
        const ssize_t count =
            ::pread(log_, buffer.data(), buffer.size(), taken_ + std::ssize(bytes));
        if (count <= 0) return bytes;
        bytes.append(buffer.data(), static_cast<std::size_t>(count));
    }
}

std::set<std::string> input_recorder::paths() const {
    const std::string bytes = new_entries();
    std::string_view log = bytes;
    std::set<std::string> all;
    for (auto fields = std::ranges::count(bytes, '\0'); fields >= 2; fields -= 2) {
        all.insert(take_field(log));
        (void)take_field(log);
    }
    return all;
}

input_files input_recorder::take_new(std::string (*describe)(const std::string& path)) {
    const std::string bytes = new_entries();
    input_files files;
    std::string_view log = bytes;
    const auto refuse = [&](const std::string& path) {
        throw failure(escaped(portable_path(path, directory_)) +
                      " has changed during the search, so its results belong to neither version");
    };
    // A worker may be in the middle of the last entry.
    for (auto fields = std::ranges::count(bytes, '\0'); fields >= 2; fields -= 2) {
        const std::string path = take_field(log);
        const std::string stamp = take_field(log);
        if (stamp.starts_with('/')) {
            image_files_.emplace(stamp, path);
            continue;
        }
        if (is_own_output(path)) continue;
        const auto [entry, is_new] = stamps_.emplace(path, stamp);
        if (entry->second != stamp) refuse(path);
        if (is_new) files.emplace(portable_path(path, directory_), describe(path));
    }
    taken_ += std::ssize(bytes) - std::ssize(log);
    for (const auto& [path, stamp] : stamps_) {
        if (stamp_of(path) != stamp) refuse(path);
    }
    return files;
}

std::map<std::string, std::string> parse_images(const std::string& lines) {
    std::map<std::string, std::string> images;
    const std::vector<std::string> words = words_in(lines);
    for (std::size_t index = 0; index + 1 < words.size(); index += 2)
        images[words[index]] = words[index + 1];
    return images;
}

std::map<std::string, std::string> images_of(const application& app, const schedule& input) {
    const result<settings> config = settings_of(app, input.application);
    if (!app.surroundings || !config) return {};
    return parse_images(app.surroundings(*config)[images_input]);
}

std::optional<std::string> changed_input(const input_files& files,
                                         const std::filesystem::path& directory) {
    for (const auto& [path, digest] : files) {
        const bool is_image = digest.starts_with("sha256:");
        if (is_image || digest_of_file(directory / path) == digest) continue;
        // It may have been stored by a process that knew no secret in this file.
        if (known_secrets().empty() || digest_of_file(directory / path, false) != digest)
            return path;
    }
    return std::nullopt;
}

std::vector<std::string> inputs_changed_since(std::timespec start, const application& app,
                                              const schedule& input,
                                              const isolation_options& isolation) {
    if (!detail::system_of(app).budgets.records_inputs) return {};
    input_recorder recorder(".");
    std::vector<std::string> paths;
    (void)run_warm(app, input, isolation);
    for (const std::string& path : recorder.paths()) {
        struct stat status {};
        if (::stat(path.c_str(), &status) == 0 && is_regular_input(path, status) &&
            !is_own_output(path) &&
            std::pair(status.st_ctim.tv_sec, status.st_ctim.tv_nsec) >
                std::pair(start.tv_sec, start.tv_nsec))
            paths.push_back(portable_path(path, std::filesystem::current_path()));
    }
    return paths;
}

std::string system_identity(const application& app, const schedule& input,
                            const isolation_options& isolation) {
    const std::string description = app.file ? app.file->text : "";
    if (!detail::system_of(app).budgets.records_inputs) return description;
    input_recorder recorder(".");
    (void)run_warm(app, input, isolation);
    // The directories differ between copies of a project.
    std::multiset<std::string> digests;
    input_files files = recorder.take_new();
    files.erase("/etc/ld.so.cache");  // it also lists the libraries that no program uses
    for (const auto& [path, digest] : files)
        digests.insert(std::filesystem::path(path).filename().string() + " " + digest);
    for (const auto& [machine, digest] : images_of(app, input))
        digests.insert(machine + " " + digest);
    return description + joined({digests.begin(), digests.end()});
}

}  // namespace partita::engine
