#pragma once

#include "disk_records.hpp"

/// Records that name the callers of disk operations, and the calls that only read. The guest kernel
/// sends them only on request. They have no reply, and programs cannot notice them.
namespace partita::protocol {

/// To the guest kernel, before its first `run`.
struct report_file_uses {
    static constexpr record_kind kind = disk_record(40);
};

enum class file_use_kind : std::uint32_t {
    request,  ///< the next record is a request to the disk
    read,
    map,
    look_up,
    list
};

/// Follows the position of its thread. Data: the name of the process and the absolute path, each
/// followed by a null byte, and for a look-up the path that the program has passed.
struct file_use {
    static constexpr record_kind kind = disk_record(41);
    file_use_kind use{};
    std::uint32_t job = 0;
    std::int32_t process = 0;
    std::int32_t thread = 0;
    std::int64_t call = 0;     ///< its number in the table
    std::uint64_t serial = 0;  ///< equal for the uses of one system call
    /// Of an asynchronous operation, one more than the serial at its submission; otherwise 0.
    std::uint64_t submission = 0;
    std::uint64_t inode = 0;
    std::uint64_t size = 0;  ///< of the file
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    std::uint64_t result = 0;  ///< the bytes read; 1 for a look-up that finds its file
};

}  // namespace partita::protocol
