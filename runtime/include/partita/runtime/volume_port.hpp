#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <partita/runtime/file_port.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

class clock_port;

/// Identifies a file or directory of a volume. Numbers are never reused; 0 is no inode.
using inode_number = std::uint64_t;
inline constexpr inode_number volume_root = 1;

/// What survives a power loss; see docs/programs/disks.md.
enum class volume_rules : std::uint8_t { posix, ext4 };

/// A volume stores these for its user, and updates the times.
struct file_attributes {
    std::uint32_t mode = 0;
    std::uint32_t user = 0;
    std::uint32_t group = 0;
    std::uint32_t device = 0;
    std::int64_t access_time = 0;
    std::int64_t modify_time = 0;
    std::int64_t change_time = 0;
    std::int64_t birth_time = 0;
};

struct inode_description {
    bool is_directory = false;
    file_attributes attributes{};
    std::string target{};    ///< of a symbolic link, or the origin of an adopted directory
    std::string extended{};  ///< extended attributes, in the user's format
};

/// A place in a directory.
struct entry_name {
    inode_number directory = 0;  ///< 0: there is no such place
    std::string name{};
    bool operator==(const entry_name&) const = default;
};

/// The changes of a volume. `time` becomes the time of the changed file or directory. A `label`
/// names the file at the site; by default that is its path when it was created or mounted.
namespace volume_request {

// ---- sites ----

/// Returns the new inode, or the existing one if the entry appeared during the site.
struct create {
    entry_name entry;
    inode_description description{};
    bool is_unnamed = false;  ///< no entry is made
};
struct link {
    entry_name entry;
    inode_number inode = 0;
    std::int64_t time = 0;
};
struct remove {
    entry_name entry;
    std::int64_t time = 0;
};
struct rename {
    entry_name from;
    entry_name to;
    std::int64_t time = 0;
    bool exchanges = false;
};
/// Returns how many bytes at its end a kill or a full disk has cut off.
struct write {
    inode_number file = 0;
    std::uint64_t offset = 0;
    std::string_view bytes{};
    std::int64_t time = 0;
    std::string_view label{};
    bool is_interruptible = false;  ///< a fault at its site can cut it short
};
struct resize {
    inode_number file = 0;
    std::uint64_t size = 0;
    std::int64_t time = 0;
    bool allocates = false;  ///< needs free space, and never shortens the file
    std::string_view label{};
};
/// Turns a range into a hole.
struct punch {
    inode_number file = 0;
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    std::int64_t time = 0;
    bool keeps_blocks = false;  ///< FALLOC_FL_ZERO_RANGE: they only read as zeros
};
struct sync {
    inode_number inode = 0;  ///< 0: a directory without changes
    bool is_data_only = false;
    std::string_view label{};
    bool is_deferred =
        false;  ///< returns a number for `finish_sync`, or 0 if nothing is left to do
    /// The part of a file that it must make durable.
    std::uint64_t begin = 0;
    std::uint64_t end = UINT64_MAX;
};
struct sync_all {
    bool is_site = true;  ///< otherwise it returns 1 if anything was not durable
    bool is_deferred = false;
};

// ---- not sites ----

/// Adds a file or directory that existed before the trial, durably. Returns its inode.
struct adopt {
    entry_name entry;
    inode_description description{};
    std::uint64_t size = 0;
    std::string origin{};
};
/// Durable content of a file that has just been adopted.
struct fill {
    inode_number file = 0;
    std::uint64_t offset = 0;
    std::string_view bytes{};
};
struct set_attributes {
    inode_number inode = 0;
    file_attributes attributes{};
};
struct set_extended {
    inode_number inode = 0;
    std::string_view extended{};
};
/// The last writer has closed the file.
struct close {
    inode_number file = 0;
};
/// The inode has no name, and no later request refers to it.
struct release {
    inode_number inode = 0;
};

/// Makes durable what a deferred sync covers. A power loss cancels all deferred syncs.
struct finish_sync {
    std::uint64_t number = 0;
};

/// Passes the writes that touch a range to the device, as direct I/O and sync_file_range do. Under
/// ext4, those that the device has received are durable after its next flush.
struct write_out {
    inode_number file = 0;
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    bool starts = false;     ///< begins to pass them
    bool waits = false;      ///< returns when the device has those that have begun
    bool is_direct = false;  ///< the range is that of the last write, which has O_DIRECT
};

/// Follows each `fallocate`: some blocks of the file have their place before they are written.
struct preallocate {
    inode_number file = 0;
    std::uint64_t end = 0;  ///< of the range; 0 if the call keeps the size
};

/// Changes nothing. Fails with disk_error::full while a lasting fault keeps the disk full.
struct check_space {};

using any = std::variant<create, link, remove, rename, write, resize, punch, sync, sync_all, adopt,
                         fill, set_attributes, set_extended, close, release, finish_sync, write_out,
                         check_space, preallocate>;

}  // namespace volume_request

/// All that can be reached from the root of a volume, except the root and the content of files.
struct volume_listing {
    struct inode {
        inode_number number = 0;
        std::uint64_t size = 0;
        inode_description description;
        std::optional<std::uint64_t> unreadable{};  ///< an offset in a block that cannot be read
    };
    struct entry {
        entry_name place;
        inode_number inode = 0;
    };
    std::vector<inode> inodes;
    std::vector<entry> entries;        ///< those of a directory follow the directory's own entry
    std::vector<std::string> origins;  ///< of all adoptions, including removed ones
};

/// A simulated node's disk as a tree of inodes. The caller checks each request as a kernel would:
/// its inodes exist and have the right type, and it creates no cycle.
class volume_port {
   public:
    using content_reader = std::function<void(std::uint64_t offset, std::string_view bytes)>;

    virtual ~volume_port() = default;
    /// Call before the first request of an incarnation. Changes age by `clock`, which must exist
    /// until the node crashes. Labels are relative to the absolute path `home`.
    virtual void mount(volume_rules, const clock_port& clock, std::string_view home) = 0;
    /// Whether no inode was ever added.
    [[nodiscard]] virtual bool is_blank() const = 0;
    [[nodiscard]] virtual volume_listing list() const = 0;
    /// Passes the content of a file in ascending order, without its holes.
    virtual void read(inode_number file, const content_reader&) const = 0;
    /// Returns the inode for `create` and `adopt`, and 0 unless the request names a result.
    virtual disk_result<inode_number> submit(const volume_request::any&) = 0;
    /// Durably removes all files except those at or below these absolute paths, and forgets their
    /// adoptions. This is not a site. Requires: mount().
    virtual void discard_files(const std::vector<std::string>& kept_paths) = 0;
    /// Returns the time that faults have added to the requests since the last call. It is up to the
    /// caller to wait for it.
    [[nodiscard]] virtual duration take_delay() = 0;
};

}  // namespace partita
