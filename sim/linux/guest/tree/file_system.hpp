#pragma once

#include <dirent.h>

#include <type_traits>

#include "../host/link.hpp"
#include "../tasks/waiting.hpp"
#include "file_uses.hpp"
#include "inode.hpp"

namespace partita::guest::tree {

struct listed_entry {
    std::string name;
    unsigned char type = DT_UNKNOWN;
    ino_t serial = 0;
    long offset = 0;  ///< its position in the open directory
};

/// Supplies the images below one mount point, and keeps the changes to them. Paths are absolute and
/// have no links.
class file_system {
   public:
    enum class storage {
        disk,      ///< changes are repeated on the simulator's disk
        memory,    ///< changes last until a power loss
        computed,  ///< there are no changes, and each lookup asks again
    };

    file_system(storage own_storage, long type_number);
    file_system(const file_system&) = delete;
    file_system& operator=(const file_system&) = delete;
    virtual ~file_system() = default;

    /// Returns a new image.
    virtual result<inode_pointer> find(const std::string& path) = 0;
    /// The names and types of a directory's images, without `.` and `..`.
    virtual result<std::vector<listed_entry>> list(const std::string& path) = 0;
    /// Opens a regular file. The caller has checked the permissions.
    virtual result<std::shared_ptr<description>> open(const entry_pointer&, int flags);
    /// Returns a real descriptor with the content of a regular image, which is only read.
    virtual long open_image(const inode&);

    [[nodiscard]] bool is_durable() const { return kind == storage::disk; }
    [[nodiscard]] bool accepts_changes() const { return kind != storage::computed; }

    /// Repeats a change on the disk, if this is the disk. The change must not be applied if that
    /// fails.
    template <protocol::record_body Body>
    [[nodiscard]] long store(const Body& change, std::string_view data = {}) const {
        if (!is_durable()) {
            if constexpr (!std::is_same_v<Body, protocol::sync_inode>) mark_memory_change();
            return 0;
        }
        count_disk_change();
        report_request();
        return ask(change, data);
    }
    /// The same for a change that results in a new inode. Returns its number.
    template <protocol::record_body Body>
    long store_new(const Body& change, std::string_view data) {
        if (!is_durable()) {
            mark_memory_change();
            return ++last_number_;
        }
        count_disk_change();
        report_request();
        return ask(change, data);
    }

    /// For a crash test. Call for each change, unless this is the disk.
    void mark_memory_change() const;

    /// Returns an image without a name.
    inode_pointer make_image(const std::string& path, const protocol::inode_attributes&);
    /// Returns an own inode without a name.
    inode_pointer make_inode(long number, const protocol::inode_attributes&);

    const storage kind;
    const long type;  ///< as from statfs()
    const dev_t device;
    bool is_of_partita = false;  ///< it has the files through which programs report
    long used_bytes = 0;         ///< by its own inodes
    long used_inodes = 0;        ///< its own ones

   private:
    long last_number_ = 0;
};

/// The inode number of an image. It depends only on the path.
ino_t serial_of(std::string_view path);
/// That of a file that was created with this number. The root of ext4 has the inode number 2.
inline ino_t serial_of_own(std::uint64_t number) { return number + 1; }

/// Returns a real descriptor of a file with these bytes, for file_system::open_image().
long open_bytes(std::string_view);

/// The names and types in a directory of the real machine, without `.`, `..` and Partita's
/// own files. Empty if it does not exist.
result<std::vector<listed_entry>> list_real_directory(const std::string& original);
/// Reports that a path of the project is missing or has been listed, so a new file would matter.
void report_names(const std::string& original);
/// Gives an image the size of a regular file, or the target of a link, of the real machine.
long describe_real_file(inode& image, const std::string& original, const struct stat&);

/// A file system whose images are the files of the real machine.
std::unique_ptr<file_system> make_overlay(file_system::storage, long type);
std::unique_ptr<file_system> make_devices();
/// Mounts the files through which programs report assertions.
void mount_report_files();

}  // namespace partita::guest::tree
