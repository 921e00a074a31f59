// The files of the real machine as images. Nothing here writes to the machine, and no image shows a
// property that changes between trials, such as an access time or a real inode number.

#include <limits.h>

#include <protocol/machine_records.hpp>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "content.hpp"
#include "mounts.hpp"

namespace partita::guest::tree {
namespace {

/// The default corpus appears while a search runs.
constexpr std::string_view corpus_prefix = "partita.db";
/// So does the directory of `partita test`.
constexpr std::string_view tests_directory = ".partita";

constinit shared_state<std::map<std::string, file_substitute>> substitutes;

/// Other programs of the machine create files in these directories all the time.
bool is_scratch_directory(std::string_view path) {
    return path == "/tmp" || path == "/var/tmp" || path == "/dev/shm";
}

/// The sockets and process ids in /run belong to the machine's servers, not to the node's. A
/// directory above the working directory may be the real root, whose special directories change.
bool is_visible(std::string_view path, std::string_view original, unsigned type) {
    if (is_within(original, machine().real_home)) return true;
    if (path != original && (original == "/proc" || original == "/sys" || original == "/dev"))
        return false;
    return !original.starts_with("/run/") || type == S_IFDIR || type == S_IFLNK;
}

/// The working directory, as getcwd() returns it.
std::string_view shown_home() {
    return machine().has_real_directory ? machine().real_home : protocol::working_directory;
}

/// Its other paths are links to that one, so that its files have one inode.
bool is_link_to_home(std::string_view path, std::string_view original) {
    return original == machine().real_home && path != shown_home() && !has_mount_within(original);
}

/// The name in the directory that leads to the working directory, if there is one.
std::optional<std::string> name_towards_home(std::string_view path) {
    constexpr std::string_view home = protocol::working_directory;
    if (path == "/") path = {};
    if (path == home || !is_within(home, path)) return std::nullopt;
    const std::string_view rest = home.substr(path.size() + 1);
    return std::string(rest.substr(0, rest.find('/')));
}

protocol::inode_attributes attributes_of(const struct stat& status) {
    // Changes are private, so a cluster also works from a read-only copy of its directory.
    protocol::inode_attributes attributes = image_attributes(status.st_mode | S_IWUSR);
    const bool is_real_users = machine().real_user != 0 && status.st_uid == machine().real_user;
    if (machine().user == 0 && !is_real_users) {
        attributes.user = status.st_uid;
        attributes.group = status.st_gid;
    }
    attributes.device = as<unsigned>(status.st_rdev);
    // Python and others compare the time of a source with the one recorded in its cache.
    if (S_ISREG(status.st_mode)) {
        attributes.access_time = attributes.modify_time = attributes.change_time =
            attributes.birth_time = status.st_mtim.tv_sec * second + status.st_mtim.tv_nsec;
    }
    return attributes;
}

class overlay final : public file_system {
   public:
    using file_system::file_system;

    result<inode_pointer> find(const std::string& path) override {
        if (const auto it = substitutes->find(path); it != substitutes->end())
            return substituted_image(path, it->second);
        const std::string original = real_path(path);
        // A relative path can lead from the working directory to the same file.
        if (const auto it = substitutes->find(original); it != substitutes->end())
            return substituted_image(original, it->second);
        if (is_link_to_home(path, original)) {
            inode_pointer link = make_image(path, image_attributes(S_IFLNK | ACCESSPERMS));
            link->link_target = shown_home();
            return link;
        }
        // Its real attributes differ between copies of a project.
        if (is_within(protocol::working_directory, path))
            return make_image(path, image_attributes(S_IFDIR | 0755));
        struct stat status {};
        const long error =
            real(SYS_newfstatat, AT_FDCWD, original.c_str(), &status, AT_SYMLINK_NOFOLLOW);
        const bool is_mount_point = path == "/run" || path == "/dev/shm";
        if (is_mount_point && (error != 0 || !S_ISDIR(status.st_mode)))
            return make_image(path, image_attributes(S_IFDIR | S_ISVTX | ACCESSPERMS));
        // What the real user may not look up is missing, as it is on other machines.
        if (error == -ENOENT && is_within(path, shown_home())) report_names(original);
        if (error != 0) return error == -EACCES ? -ENOENT : error;
        if (!is_visible(path, original, status.st_mode & S_IFMT)) return -ENOENT;
        // These count even if they are not opened: a link selects another file, a program may test
        // for a directory, and an interpreter may read its cache of a source instead of the source.
        if (S_ISLNK(status.st_mode) || is_within(path, shown_home()))
            send(protocol::input_used{}, original);
        inode_pointer image = make_image(path, attributes_of(status));
        TRY(describe_real_file(*image, original, status));
        return image;
    }

    result<std::vector<listed_entry>> list(const std::string& path) override {
        std::vector<listed_entry> entries;
        const std::string original = real_path(path);
        const std::optional<std::string> next = name_towards_home(path);
        if (next) entries.push_back({*next, DT_DIR});
        for (const auto& [file, substitute] : *substitutes) {
            const std::size_t slash = file.rfind('/');
            if (file.compare(0, slash, path) == 0)
                entries.push_back({file.substr(slash + 1), DT_REG});
        }
        if (is_scratch_directory(original) && path != shown_home()) return entries;
        if (is_within(path, shown_home())) report_names(original);
        for (const listed_entry& each : TRY(list_real_directory(original))) {
            if (next != each.name) add_listed(path, each, entries);
        }
        return entries;
    }

    long open_image(const inode& image) override {
        const auto it = substitutes->find(image.origin);
        return it == substitutes->end() ? file_system::open_image(image)
                                        : open_bytes(it->second.text());
    }

   private:
    inode_pointer substituted_image(const std::string& path, const file_substitute& substitute) {
        inode_pointer image = make_image(path, image_attributes(S_IFREG | substitute.permissions));
        image->attributes.user = image->attributes.group = 0;
        image->size = std::ssize(substitute.text());
        image->pages.add(0, image->size);
        return image;
    }

    void add_listed(const std::string& directory, const listed_entry& entry,
                    std::vector<listed_entry>& entries) {
        const std::string path = join_path(directory, entry.name);
        if (substitutes->contains(path)) return;
        auto file_type = as<unsigned>(DTTOIF(entry.type));
        const std::string original = real_path(path);
        if (entry.type == DT_UNKNOWN || is_link_to_home(path, original)) {
            auto image = find(path);
            if (!image.ok()) return;
            file_type = (*image)->type();
        }
        if (is_visible(path, original, file_type))
            entries.push_back({entry.name, as<unsigned char>(IFTODT(file_type))});
    }
};

}  // namespace

result<std::vector<listed_entry>> list_real_directory(const std::string& original) {
    std::vector<listed_entry> entries;
    const long opened = real(SYS_openat, AT_FDCWD, original.c_str(), O_DIRECTORY | O_NOFOLLOW);
    if (opened == -ENOENT) return entries;
    const real_file directory(TRY(check_real_descriptor(opened)));
    alignas(dirent64) char buffer[2 * page_bytes];
    while (const long size = TRY(real(SYS_getdents64, *directory, buffer, sizeof buffer))) {
        for (long position = 0; position < size;) {
            const auto* const entry = as<const dirent64*>(buffer + position);
            const std::string_view name(entry->d_name);
            if (name != "." && name != ".." && !name.starts_with(corpus_prefix) &&
                name != tests_directory)
                entries.push_back({std::string(name), entry->d_type});
            position += entry->d_reclen;
        }
    }
    return entries;
}

void report_names(const std::string& original) {
    send(protocol::input_used{.is_of_names = 1}, original);
}

long describe_real_file(inode& image, const std::string& original, const struct stat& status) {
    if (image.is_regular()) {
        image.size = status.st_size;
        image.pages.add(0, image.size);
    } else if (image.is_link()) {
        char target[PATH_MAX];
        const long size =
            TRY(real(SYS_readlinkat, AT_FDCWD, original.c_str(), target, sizeof target));
        image.link_target.assign(target, as<std::size_t>(size));
    }
    return 0;
}

long file_system::open_image(const inode& image) {
    const std::string original = real_path(image.origin);
    send(protocol::input_used{.is_read = 1}, original);
    return real(SYS_openat, AT_FDCWD, original.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
}

long open_bytes(std::string_view bytes) {
    const long file = TRY(real(SYS_memfd_create, "partita-image", 0));
    real(SYS_write, file, bytes.data(), bytes.size());
    return file;
}

std::unique_ptr<file_system> make_overlay(file_system::storage kind, long type) {
    return std::make_unique<overlay>(kind, type);
}

}  // namespace partita::guest::tree

namespace partita::guest {

void substitute_file(std::string path, file_substitute substitute) {
    tree::substitutes->insert_or_assign(std::move(path), substitute);
}

std::string read_machine_file(const char* path) {
    std::string text;
    const long opened =
        check_real_descriptor(real(SYS_openat, AT_FDCWD, path, O_RDONLY | O_NONBLOCK));
    if (opened < 0) return text;
    const real_file file(opened);
    char buffer[page_bytes];
    for (;;) {
        const long size = real(SYS_read, *file, buffer, sizeof buffer);
        if (size <= 0) return text;
        text.append(buffer, as<std::size_t>(size));
    }
}

}  // namespace partita::guest
