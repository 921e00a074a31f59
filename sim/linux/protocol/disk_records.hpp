#pragma once

#include "records.hpp"

/// Records about the node's disk. The disk is a tree of numbered inodes that overlays the files of
/// the real machine. The guest kernel checks each change, repeats it on the disk, and applies it to
/// its own copy if the reply is not an error. The simulator decides what survives a power loss.
namespace partita::protocol {

constexpr record_kind disk_record(std::uint16_t code) { return {subject::disk, code}; }

/// The inode of `/`. It always exists, with the origin `/`.
inline constexpr std::uint64_t root_inode = 1;

struct inode_attributes {
    std::uint32_t mode = 0;  ///< type and permissions
    std::uint32_t user = 0;
    std::uint32_t group = 0;
    std::uint32_t device = 0;
    std::int64_t access_time = 0;  ///< nanoseconds since 1970
    std::int64_t modify_time = 0;
    std::int64_t change_time = 0;
    std::int64_t birth_time = 0;
};

// ---- to the guest kernel at a boot: all inodes except the root, then all entries ----

/// Data: the target of a symbolic link, or the origin of an adopted directory.
struct restore_inode {
    static constexpr record_kind kind = disk_record(1);
    std::uint64_t inode = 0;
    std::uint64_t size = 0;
    inode_attributes attributes;
};

/// Follows its restore_inode. Data: as in set_extended.
struct restore_extended {
    static constexpr record_kind kind = disk_record(2);
    std::uint64_t inode = 0;
};

/// Follows its restore_inode. Reading the block with this offset fails until it is written.
struct restore_unreadable {
    static constexpr record_kind kind = disk_record(32);
    std::uint64_t inode = 0;
    std::uint64_t offset = 0;
};

/// Data: the name.
struct restore_entry {
    static constexpr record_kind kind = disk_record(3);
    std::uint64_t directory = 0;
    std::uint64_t inode = 0;
};

/// Data: a path of the real machine that has been adopted, so that it is hidden there.
struct restore_adoption {
    static constexpr record_kind kind = disk_record(4);
};

/// Data: bytes of a file. To the guest kernel, it precedes the reply to load_file; holes are left
/// out. To the simulator, it follows adopt, is durable at once, and has no reply.
struct file_content {
    static constexpr record_kind kind = disk_record(5);
    std::uint64_t inode = 0;
    std::uint64_t offset = 0;
};

/// Precedes the reply to a request that takes time. The calling thread waits that long.
struct disk_time {
    static constexpr record_kind kind = disk_record(21);
    std::int64_t nanoseconds = 0;
    std::uint64_t sync = 0;  ///< unless 0, a sync that takes effect at its `finish_sync`
};

// ---- requests that are not sites and cannot fail ----

/// Puts a file or directory of the real machine on the disk, before its first change. It is durable
/// at once. From then on, the path `origin` of the machine is hidden, and the new entry stands for
/// it. An adopted directory also contains the entries of its origin that are not hidden.
/// Data: the origin, which ends in the entry's name; for a symbolic link then a null byte and its
/// target. Reply: the inode.
struct adopt {
    static constexpr record_kind kind = disk_record(6);
    std::uint64_t directory = 0;
    std::uint64_t size = 0;
    inode_attributes attributes;
};

/// Asks for the content of a file as programs see it.
struct load_file {
    static constexpr record_kind kind = disk_record(7);
    std::uint64_t inode = 0;
};

/// The reply is -ENOSPC while a lasting fault keeps the disk full.
struct check_space {
    static constexpr record_kind kind = disk_record(23);
};

// ---- notifications, without a reply ----

struct set_attributes {
    static constexpr record_kind kind = disk_record(8);
    std::uint64_t inode = 0;
    inode_attributes attributes;
};

/// Data: all extended attributes of the inode, in a form that only the guest kernel reads.
struct set_extended {
    static constexpr record_kind kind = disk_record(9);
    std::uint64_t inode = 0;
};

/// The last description that could write to the file was closed.
struct close_file {
    static constexpr record_kind kind = disk_record(10);
    std::uint64_t inode = 0;
};

/// The inode has no name and is not open. No later record refers to it.
struct release_inode {
    static constexpr record_kind kind = disk_record(11);
    std::uint64_t inode = 0;
};

struct finish_sync {
    static constexpr record_kind kind = disk_record(22);
    std::uint64_t sync = 0;
};

/// See volume_request::write_out.
struct write_out {
    static constexpr record_kind kind = disk_record(30);
    std::uint64_t inode = 0;
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    std::uint16_t starts = 0;
    std::uint16_t waits = 0;
    std::uint32_t is_direct = 0;
};

/// See volume_request::preallocate.
struct preallocate {
    static constexpr record_kind kind = disk_record(31);
    std::uint64_t inode = 0;
    std::uint64_t end = 0;
};

// ---- requests that are sites. `time` is the new time of the changed file or directory. ----

/// Creates an inode of any type. Data: the name, which is empty for O_TMPFILE; for a symbolic link
/// then a null byte and its target. Reply: the inode.
struct create_entry {
    static constexpr record_kind kind = disk_record(12);
    std::uint64_t directory = 0;
    inode_attributes attributes;
};

/// Data: the name.
struct link_entry {
    static constexpr record_kind kind = disk_record(13);
    std::uint64_t directory = 0;
    std::uint64_t inode = 0;
    std::int64_t time = 0;
};

/// Data: the name.
struct remove_entry {
    static constexpr record_kind kind = disk_record(14);
    std::uint64_t directory = 0;
    std::int64_t time = 0;
};

/// Data: the old name, a null byte and the new name.
struct rename_entry {
    static constexpr record_kind kind = disk_record(15);
    std::uint64_t old_directory = 0;
    std::uint64_t new_directory = 0;
    std::int64_t time = 0;
    std::uint64_t exchanges = 0;  ///< RENAME_EXCHANGE
};

/// Data: the bytes. Reply: how many at the end are not written, after SIGKILL or on a full disk.
struct write_file {
    static constexpr record_kind kind = disk_record(16);
    std::uint64_t inode = 0;
    std::uint64_t offset = 0;
    std::int64_t time = 0;
    /// The job whose SIGKILL can cut it short. 0 for direct I/O and for stores through a mapping.
    std::uint64_t job = 0;
};

struct resize_file {
    static constexpr record_kind kind = disk_record(17);
    std::uint64_t inode = 0;
    std::uint64_t size = 0;
    std::int64_t time = 0;
    std::uint64_t allocates = 0;  ///< by fallocate, which fails if the disk is full
};

/// Turns a range into a hole. The size stays.
struct punch_file {
    static constexpr record_kind kind = disk_record(18);
    std::uint64_t inode = 0;
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    std::int64_t time = 0;
    std::uint64_t keeps_blocks = 0;
};

/// fsync or fdatasync of a file or a directory. Inode 0 is a directory or file of the real machine
/// that has not been adopted.
struct sync_inode {
    static constexpr record_kind kind = disk_record(19);
    std::uint64_t inode = 0;
    std::uint64_t data_only = 0;
    /// The bytes that must become durable.
    std::uint64_t begin = 0;
    std::uint64_t end = UINT64_MAX;
};

/// sync or syncfs.
struct sync_disk {
    static constexpr record_kind kind = disk_record(20);
};

}  // namespace partita::protocol
