// The system calls for files and directories.

#include <dirent.h>
#include <unistd.h>

#include <charconv>

#include <utility>

#include "files.hpp"

namespace partita::guest {
namespace {

using file_status = struct stat;

open_file& file_of(int number) { return description_of<open_file>(number, ESPIPE); }
std::string path_of(const char* name) { return resolve(AT_FDCWD, name); }

inode& writable_inode(int number) {
    auto& file = description_of<open_file>(number, EINVAL);
    if (file.node->number == 0 || (file.flags & O_ACCMODE) == O_RDONLY) fail_call(EINVAL);
    return *file.node;
}

/// The descriptor that a path such as /dev/stdout names, or -1.
int descriptor_in(std::string_view path) {
    int number = path == "/dev/stdin"    ? 0
                 : path == "/dev/stdout" ? 1
                 : path == "/dev/stderr" ? 2
                                         : -1;
    if (path.starts_with("/dev/fd/") || path.starts_with("/proc/self/fd/"))
        std::from_chars(path.begin() + path.rfind('/') + 1, path.end(), number);
    return number;
}

long open_at(int directory, const char* name, int flags, unsigned mode) {
    const std::string path = resolve(directory, name);
    if (const int number = descriptor_in(path); number >= 0)
        return add_descriptor(description_of(number), flags);
    std::shared_ptr<open_file> file;
    const long result = open_path(path, flags, mode, file);
    return result < 0 ? result : add_descriptor(file, flags);
}

long status_of_descriptor(int number, file_status* status) {
    const description& target = *description_of(number);
    *status = {};
    status->st_mode = target.mode;
    status->st_ino = target.identity;
    status->st_blksize = page_bytes;
    if (target.kind == open_file::own_kind) *status = file_of(number).node->status;
    return 0;
}

long status_at(int directory, const char* name, file_status* status, int flags) {
    if ((flags & AT_EMPTY_PATH) != 0 && *name == '\0')
        return status_of_descriptor(directory, status);
    const std::string path = resolve(directory, name);
    const int number = descriptor_in(path);
    return number >= 0 ? status_of_descriptor(number, status) : status_of(path, *status, flags);
}

long access_at(int directory, const char* name, int mode) {
    file_status status{};
    const long result = status_at(directory, name, &status, 0);
    return result == 0 && (mode & X_OK) != 0 && (status.st_mode & 0111) == 0 ? -EACCES : result;
}

long read_link_at(int directory, const char* name, char* buffer, std::size_t size) {
    const std::string path = resolve(directory, name);
    if (path == "/proc/self/exe") return as<long>(this_process().executable.copy(buffer, size));
    if (const int number = descriptor_in(path); number >= 0)
        return as<long>(description_of<open_file>(number, ENOENT).path.copy(buffer, size));
    file_status status{};
    if (const long result = status_of(path, status, AT_SYMLINK_NOFOLLOW); result < 0) return result;
    return S_ISLNK(status.st_mode) ? real(SYS_readlink, path.c_str(), buffer, size) : -EINVAL;
}

long make_directory_at(int directory, const char* name, unsigned mode) {
    return create_path(resolve(directory, name), S_IFDIR | (mode & 0777));
}

long rename_at(int from_directory, const char* from, int to_directory, const char* to) {
    const std::string source = resolve(from_directory, from);
    return rename_path(source, resolve(to_directory, to));
}

long change_mode(const std::string& path, unsigned mode) {
    file_status status{};
    const long result = status_of(path, status);
    if (result == 0 && state().files.contains(path))
        state().files[path]->status.st_mode = (status.st_mode & S_IFMT) | (mode & 07777);
    return result;
}

long change_directory(const std::string& path) {
    file_status status{};
    if (const long result = status_of(path, status); result < 0) return result;
    if (!S_ISDIR(status.st_mode)) return -ENOTDIR;
    this_process().directory = real_path(path);
    return 0;
}

long current_directory(char* buffer, std::size_t size) {
    const std::string& path = this_process().directory;
    if (size <= path.size()) return -ERANGE;
    return std::copy_n(path.c_str(), path.size() + 1, buffer) - buffer;
}

long read_directory(int number, char* buffer, unsigned size) {
    auto& file = description_of<open_file>(number, ENOTDIR);
    if (!file.node->is_directory()) return -ENOTDIR;
    if (file.offset == 0) file.entries = entries_of(file.path);
    long position = 0;
    for (; file.offset < std::ssize(file.entries); ++file.offset) {
        const auto& [name, type] = file.entries[as<std::size_t>(file.offset)];
        const auto length =
            as<unsigned short>((offsetof(dirent64, d_name) + name.size() + 8) & ~7U);
        if (position + length > size) return position == 0 ? -EINVAL : position;
        auto* const entry = as<dirent64*>(std::memset(buffer + position, 0, length));
        entry->d_off = file.offset + 1;
        entry->d_ino = as<ino_t>(entry->d_off);
        entry->d_reclen = length;
        entry->d_type = type;
        name.copy(entry->d_name, name.size());
        position += length;
    }
    return traced(buffer, position);
}

long seek(int number, long offset, int origin) {
    open_file& file = file_of(number);
    if (origin == SEEK_CUR) offset += file.offset;
    if (origin == SEEK_END) offset += file.node->status.st_size;
    if (offset < 0 || origin < SEEK_SET || origin > SEEK_END) return -EINVAL;
    file.offset = offset;
    return offset;
}

long sync_file(int number) {
    const inode& file = *description_of<open_file>(number, EINVAL).node;
    if (file.is_directory()) return ask({record_kind::sync, 0});
    return file.number == 0 ? 0 : ask({record_kind::sync, file.number});
}

long sync_all() {
    for (const auto& [path, file] : state().files) {
        if (file && !file->is_directory()) ask({record_kind::sync, file->number});
    }
    return ask({record_kind::sync, 0});
}

/// Reserved space is not on the simulated disk until it is written, because it is often large.
long reserve(int number, int mode, long offset, long length) {
    inode& file = writable_inode(number);
    if (offset < 0 || length <= 0) return -EINVAL;
    if (mode != 0) return mode == FALLOC_FL_KEEP_SIZE ? 0 : -EOPNOTSUPP;
    report_limit("reserves space with fallocate; a crash loses the part that is not written");
    file.status.st_size = std::max(file.status.st_size, offset + length);
    return real(SYS_ftruncate, file.content, file.status.st_size);
}

/// A file of the machine gets another inode when it is opened for writing.
bool is_same_file(const open_file& one, const open_file& other) {
    if (one.node->number != 0 && other.node->number != 0) return one.node == other.node;
    return real_path(one.path) == real_path(other.path);
}

long lock_file(int number, int operation) {
    if (description_of(number)->kind != open_file::own_kind) return 0;  // has one description
    auto& file = description_of<open_file>(number, EINVAL);
    const int mode = operation & ~LOCK_NB;
    if (mode != LOCK_SH && mode != LOCK_EX && mode != LOCK_UN) return -EINVAL;
    if (std::exchange(file.lock, 0) != 0) wake_watchers();
    if (mode == LOCK_UN) return 0;
    for (const auto& [id, owner] : state().processes) {
        for (const auto& [other_number, entry] : owner.descriptors) {
            if (entry.target->kind != open_file::own_kind) continue;
            const auto& other = static_cast<const open_file&>(*entry.target);
            if (other.lock == 0 || (other.lock == LOCK_SH && mode == LOCK_SH) ||
                !is_same_file(other, file))
                continue;
            this_thread().restartable = true;
            return watch_until((operation & LOCK_NB) != 0 ? 0 : never, -EAGAIN);
        }
    }
    file.lock = mode;
    return 0;
}

long send_file(int to, int from, long* offset, std::size_t count) {
    auto& source = description_of<open_file>(from, EINVAL);
    description& target = *description_of(to);
    long& position = offset != nullptr ? *offset : source.offset;
    std::string buffer(std::min<std::size_t>(count, 60'000), '\0');
    long result = source.read_at(buffer, position);
    if (result > 0) result = target.write({buffer.data(), as<std::size_t>(result)});
    position += std::max(result, 0L);
    return or_wait(target, result, POLLOUT);
}

void add_path_calls() {
    using name = const char*;
    on(SYS_openat, open_at);
    on(SYS_open,
       [](name path, int flags, unsigned mode) { return open_at(AT_FDCWD, path, flags, mode); });
    on(SYS_creat, [](name path, unsigned mode) {
        return open_at(AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode);
    });
    on(SYS_newfstatat, status_at);
    on(SYS_stat,
       [](name path, file_status* status) { return status_at(AT_FDCWD, path, status, 0); });
    on(SYS_lstat, [](name path, file_status* status) {
        return status_of(path_of(path), *status, AT_SYMLINK_NOFOLLOW);
    });
    on({SYS_faccessat, SYS_faccessat2}, access_at);
    on(SYS_access, [](name path, int mode) { return access_at(AT_FDCWD, path, mode); });
    on(SYS_readlinkat, read_link_at);
    on(SYS_readlink, [](name path, char* buffer, std::size_t size) {
        return read_link_at(AT_FDCWD, path, buffer, size);
    });
    on(SYS_mkdirat, make_directory_at);
    on(SYS_mkdir, [](name path, unsigned mode) { return make_directory_at(AT_FDCWD, path, mode); });
    on(SYS_unlinkat, [](int directory, name path, int flags) {
        return remove_path(resolve(directory, path), (flags & AT_REMOVEDIR) != 0);
    });
    on(SYS_unlink, [](name path) { return remove_path(path_of(path), false); });
    on(SYS_rmdir, [](name path) { return remove_path(path_of(path), true); });
    on(SYS_renameat, rename_at);
    on(SYS_renameat2, [](int from_directory, name from, int to_directory, name to, int flags) {
        return flags != 0 ? -EINVAL : rename_at(from_directory, from, to_directory, to);
    });
    on(SYS_rename, [](name from, name to) { return rename_at(AT_FDCWD, from, AT_FDCWD, to); });
    on(SYS_truncate, [](name path, long size) {
        std::shared_ptr<open_file> file;
        const long result = open_path(path_of(path), O_WRONLY, 0, file);
        return result < 0 ? result : file->node->number == 0 ? -EINVAL : file->node->resize(size);
    });
    on(SYS_chmod, [](name path, unsigned mode) { return change_mode(path_of(path), mode); });
    on(SYS_fchmodat, [](int directory, name path, unsigned mode) {
        return change_mode(resolve(directory, path), mode);
    });
    on(SYS_utimensat, [](int directory, name path) {
        report_limit("sets the time of a file, which has no effect");
        return path == nullptr ? 0 : access_at(directory, path, F_OK);
    });
    on(SYS_chdir, [](name path) { return change_directory(path_of(path)); });
    on(SYS_getcwd, current_directory);
}

}  // namespace

long open_file::read_at(std::span<char> buffer, long position) {
    if ((flags & O_ACCMODE) == O_WRONLY) return -EBADF;
    if (node->is_directory()) return -EISDIR;
    if (S_ISCHR(node->status.st_mode) && path.ends_with("random")) return fill_random(buffer);
    const long count = real(SYS_pread64, node->content, buffer.data(), buffer.size(), position);
    if (count > 0) this_thread().polling = 0;
    return count;
}

long open_file::write_at(std::string_view bytes, long position) {
    if ((flags & O_ACCMODE) == O_RDONLY) return -EBADF;
    if (S_ISCHR(node->status.st_mode)) return std::ssize(bytes);
    const long count = node->write(bytes, position);
    if (count <= 0 || (flags & O_DSYNC) == 0) return count;
    return ask({record_kind::sync, node->number}) < 0 ? -EIO : count;
}

long open_file::read(std::span<char> buffer) {
    const long count = read_at(buffer, offset);
    offset += std::max(count, 0L);
    return count;
}

long open_file::write(std::string_view bytes) {
    if ((flags & O_APPEND) != 0) offset = node->status.st_size;
    const long count = write_at(bytes, offset);
    offset += std::max(count, 0L);
    return count;
}

void add_file_calls() {
    on(SYS_flock, lock_file);
    add_path_calls();
    on(SYS_fstat, status_of_descriptor);
    on(SYS_getdents64, read_directory);
    on(SYS_lseek, seek);
    on({SYS_fsync, SYS_fdatasync}, sync_file);
    on({SYS_sync, SYS_syncfs}, sync_all);
    on(SYS_fallocate, reserve);
    on(SYS_sendfile, send_file);
    on(SYS_ftruncate, [](int number, long size) { return writable_inode(number).resize(size); });
    on(SYS_fchdir, [](int number) { return change_directory(file_of(number).path); });
    on(SYS_fchmod,
       [](int number, unsigned mode) { return change_mode(file_of(number).path, mode); });
    on(SYS_pread64, [](int number, char* buffer, unsigned size, long offset) {
        return traced(buffer, file_of(number).read_at({buffer, size}, offset));
    });
    on(SYS_pwrite64, [](int number, const char* bytes, unsigned size, long offset) {
        return traced(bytes, file_of(number).write_at({bytes, size}, offset));
    });
    on(SYS_preadv, [](int number, const iovec* parts, unsigned count, long offset) {
        open_file& file = file_of(number);
        std::string buffer = buffer_for(parts, count);
        return scatter(buffer, file.read_at(buffer, offset), parts);
    });
    on(SYS_pwritev, [](int number, const iovec* parts, unsigned count, long offset) {
        return file_of(number).write_at(gather(parts, count), offset);
    });
}

}  // namespace partita::guest
