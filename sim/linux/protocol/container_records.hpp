#pragma once

#include "disk_records.hpp"
#include "machine_records.hpp"

/// Records for a machine whose files are those of an image; see docs/programs/images.md.
namespace partita::protocol {

// ---- to the guest kernel, after `configure` ----

/// Data: the working directory and the host name, each followed by a null byte; then the
/// supplementary groups as uint32_t.
struct configure_container {
    static constexpr record_kind kind = machine_record(70);
    std::uint64_t capabilities = 0;  ///< the bounding set
    std::uint32_t has_init = 0;      ///< the program is not process 1
    std::uint32_t has_no_new_privileges = 0;
};

/// A resource limit of each job.
struct set_limit {
    static constexpr record_kind kind = machine_record(71);
    std::uint64_t resource = 0;
    std::uint64_t soft = 0;
    std::uint64_t hard = 0;
};

/// What a mount has at first.
enum class mount_source : std::uint8_t {
    image,     ///< a part of an unpacked image; an empty directory if the image lacks it
    computer,  ///< a file or directory of the real machine; the same if that is missing
    nothing,
    text,  ///< one regular file
};

/// Where its changes go.
enum class mount_storage : std::uint8_t {
    disk,
    memory,  ///< until the program starts again
    copy,    ///< a shared volume that is not on this machine's disk
};

/// The first one is `/`, and each follows those above it. Data, each followed by a null byte: its
/// path without links; the image's directory, the real path or the text; the path within the image.
struct add_mount {
    static constexpr record_kind kind = machine_record(72);
    mount_source source = mount_source::image;
    mount_storage storage = mount_storage::disk;
    std::uint16_t is_read_only = 0;
    std::uint32_t volume = 0;  ///< unless 0, the number of a shared volume
    // These three are for a root that the source does not have.
    std::uint32_t permissions = 0;
    std::uint32_t user = 0;
    std::uint32_t group = 0;
};

// ---- shared volumes ----

/// Paths are relative to the volume: empty for its root, and otherwise they begin with a slash.
enum class shared_action : std::uint32_t {
    create,      ///< the rest of the data is the target of a symbolic link
    link,        ///< the rest is the new path
    rename,      ///< the same; `offset` has the flags of renameat2
    remove,      ///< with all that is below it
    write,       ///< the rest is the bytes for `offset`
    resize,      ///< to `offset`
    punch,       ///< `bytes` from `offset`
    attributes,  ///< nothing else changes
    close,       ///< a writer has closed the file
    map,         ///< a program can change the file through its memory
    locks,       ///< the rest is a shared_lock for each that the sender has on the file `offset`
    unlock_all,  ///< the sender has lost power; only the simulator sends this
    publish,     ///< the simulator asks the volume's owner for the state of this path
    sync,        ///< a program has synced a file of a copy; only the simulator receives this
};

/// In both directions: each machine keeps a copy of a shared volume, and receives the changes of
/// the others before it next runs. Data: a path, a null byte, and the rest.
struct shared_change {
    static constexpr record_kind kind = disk_record(50);
    shared_action action = shared_action::attributes;
    std::uint32_t volume = 0;
    std::uint64_t sender = 0;  ///< the number of its host
    std::int64_t offset = 0;
    std::int64_t bytes = 0;
    inode_attributes attributes{};  ///< of the file after the change
};

struct shared_lock {
    std::int32_t is_whole = 0;  ///< of flock
    std::int32_t type = 0;
    std::int64_t first = 0;
    std::int64_t last = 0;
};

/// To the simulator: a thread may wait for a change, so this machine must run after each.
struct await_shared_changes {
    static constexpr record_kind kind = disk_record(51);
};

}  // namespace partita::protocol
