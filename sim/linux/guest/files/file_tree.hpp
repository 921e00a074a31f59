#pragma once

#include <memory>
#include <string>
#include <vector>

#include <protocol/container_records.hpp>

#include "../base/real_file.hpp"
#include "description.hpp"

// What the other parts of the guest kernel need of the node's tree of files. Paths are resolved for
// the calling process.
namespace partita::guest {

class inode;

/// Call once during the boot, before the simulator's first record. Sets the disk's record receiver.
void start_file_tree();

/// Call for each, after machine_settings::container has been set.
void add_container_mount(const protocol::add_mount&, std::string_view data);
/// Empties /dev/shm and each tmpfs before any thread continues.
void empty_container_memory();

/// The context of a new job: the working directory, `/` and the umask 022. Needs no current thread.
std::shared_ptr<file_context> new_file_context();
std::shared_ptr<file_context> copy_of(const file_context&);
std::string working_directory_of(const file_context&);
unsigned umask_of(const file_context&);

/// Returns the content of a small file of the real machine, or nothing if it cannot be read.
std::string read_machine_file(const char* path);

// ---- regular files and directories: descriptions of category::file ----

/// Opens a regular file that the caller may execute. `flags` are those of execveat.
result<std::shared_ptr<description>> open_executable(int directory, const std::string& path,
                                                     int flags);
/// pread and pwrite. Both fail with -ESPIPE for another category.
long read_at(description&, io_buffer&, long offset);
long write_at(description&, io_buffer&, long offset);
/// The position of read() and write(), or null for another category.
long* position_of(description&);
/// fsync and fdatasync.
long sync_file(description&, bool data_only, long start = 0, long end = never);

/// The commands of fcntl for locks, leases and seals.
long control_file(description&, int command, long argument);
/// Call before a table closes one of its descriptors: that ends its F_SETLK locks on the file.
void release_locks(const descriptor_table& owner, description&);

/// Keeps a file's content available while memory is mapped from it.
class file_mapping {
   public:
    virtual ~file_mapping() = default;
    /// msync with MS_SYNC: makes a range of the file durable.
    virtual long sync(long offset, long bytes) = 0;
    /// Call before mprotect gives PROT_WRITE to a shared mapping.
    virtual void allow_stores() {}

    std::shared_ptr<real_file> content;  ///< null for /dev/zero
    bool may_write = false;              ///< whether a shared mapping may get PROT_WRITE
    std::uint64_t object = 0;  ///< equal for all mappings of one inode, and only for those
    std::string path;
    struct stat status {};
};
/// Checks the description's access mode, for mmap. Stores through a shared mapping that may write
/// reach the disk like other writes.
result<std::shared_ptr<file_mapping>> map_file(description&, bool is_shared, bool writes);

// ---- the names of Unix sockets ----

/// Creates a file of type S_IFSOCK. Fails with -EEXIST if the path exists.
result<std::shared_ptr<inode>> create_socket_file(const std::string& path);
/// Checks the permission to write, and fails with -ECONNREFUSED for a file of another type. The
/// same file gives the same object while a reference to it exists.
result<std::shared_ptr<inode>> find_socket_file(const std::string& path);

// ---- files whose content is computed, such as those in /proc ----

struct generated_file {
    unsigned mode = S_IFREG | 0444;  ///< a regular file, a directory or a symbolic link
    unsigned user = 0;
    std::string text;                ///< the content, or the target of a link
    std::vector<std::string> names;  ///< of a directory, in order, without `.` and `..`
    /// Of a link in /proc/PID/fd: following the link reaches this instead of `text`.
    std::shared_ptr<description> target;
    /// Of a regular file that its mode makes writable. Receives `subject` and the bytes of one
    /// write, and returns 0 or an error.
    long (*write)(int subject, std::string_view) = nullptr;
    int subject = 0;
};
/// Describes the file with that absolute path, which has no links. Unless `with_content`, it may
/// leave out the names of a directory and the text of a regular file.
using file_generator = result<generated_file> (*)(const std::string& path, bool with_content);
/// Covers a file or a directory of the machine. Call during the boot.
void mount_generated(std::string_view path, file_generator, long file_system_type);

/// The first state of a regular file of the disk that belongs to root.
struct file_substitute {
    unsigned permissions = 0;
    std::string (*text)() = nullptr;  ///< returns the same each time
};
/// Replaces the real machine's file with that absolute path, if any. Call during the boot.
void substitute_file(std::string path, file_substitute);

/// The text of /proc/mounts, or with `detailed` that of /proc/PID/mountinfo.
std::string describe_mounts(bool detailed);

}  // namespace partita::guest
