// The node's view of the file system; see files.hpp.

#include <dirent.h>
#include <limits.h>

#include "files.hpp"

namespace partita::guest {
namespace {

constexpr long file_bytes_max = 1L << 30;

std::string parent_of(const std::string& path) {
    return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}
std::string with_slash(const std::string& path) { return path == "/" ? path : path + "/"; }

std::string disk_name(const std::string& path, bool is_directory) {
    const std::string home = with_slash(state().home);
    return path.substr(path.starts_with(home) ? home.size() : 0) + (is_directory ? "/" : "");
}

bool is_device(const std::string& path) {
    return path == "/dev/null" || path == "/dev/zero" || path == "/dev/random" ||
           path == "/dev/urandom";
}

/// Whether the machine's file would show its changing state, or is below one of the node's paths.
bool is_hidden(const std::string& path) {
    if (path.starts_with("/proc/") || path.starts_with("/sys/")) return true;
    // The JVM would otherwise map a file of counters, and could not start from a snapshot.
    if (path.starts_with("/tmp/hsperfdata_")) return true;
    if (path.starts_with("/dev/") && !path.starts_with("/dev/shm")) return !is_device(path);
    for (std::string part = path; part != "/"; part = parent_of(part)) {
        if (state().files.contains(part)) return true;
    }
    return false;
}

long memory_file() {
    const long file = real(SYS_memfd_create, "file", 0);
    if (file < 0) refuse("it has more files than this machine lets a process open");
    return file;
}

void touch(inode& file) {
    const long time = read_clock(CLOCK_REALTIME);
    file.status.st_mtim = file.status.st_ctim = {time / second, time % second};
    this_thread().polling = 0;
}

inode& add_inode(const std::string& path, unsigned mode, long number) {
    inode& file = *(state().files[path] = std::make_shared<inode>());
    file.number = number;
    file.status.st_ino = as<ino_t>(number);
    file.status.st_mode = mode;
    file.status.st_nlink = 1;
    file.status.st_uid = file.status.st_gid = user_id;
    file.status.st_blksize = page_bytes;
    if (!file.is_directory()) file.content = memory_file();
    return file;
}

/// Gives the node its own durable copy of a file of the machine, before it changes the file.
long copy_to_node(const std::string& path) {
    if (state().files.contains(path)) return 0;
    std::shared_ptr<open_file> source;
    long result = open_path(path, O_RDONLY, 0, source);
    if (result < 0) return result;
    if (source->node->is_directory()) return -EXDEV;
    const long number = ask({record_kind::create}, disk_name(path, false));
    if (number < 0) return number;
    inode& copy = add_inode(path, source->node->status.st_mode, number);
    std::string buffer(60'000, '\0');
    do {
        result = source->read(buffer);
        if (result > 0)
            result = copy.write({buffer.data(), as<std::size_t>(result)}, copy.status.st_size);
    } while (result > 0);
    if (result == 0) result = ask({record_kind::sync, number});
    if (result == 0) result = ask({record_kind::sync, 0});
    if (result < 0) state().files.erase(path);
    return result;
}

void forget_path(const std::string& path) {
    state().files.erase(path);
    struct stat status {};
    if (status_of(path, status, AT_SYMLINK_NOFOLLOW) < 0) return;
    report_limit("removes a file of this machine, which reappears after a crash");
    state().files[path] = nullptr;
}

/// Gives a file one path, even if a link such as /var/run leads to its directory.
std::string with_real_parent(const std::string& path) {
    std::string parent = parent_of(path);
    while (parent != "/" && (is_hidden(parent) || real(SYS_access, parent.c_str(), 0) < 0))
        parent = parent_of(parent);
    return with_slash(real_path(parent)) + path.substr(with_slash(parent).size());
}

void rename_open_files(const inode& node, const std::string& path) {
    for (auto& [id, owner] : state().processes) {
        for (auto& [number, entry] : owner.descriptors) {
            if (entry.target->kind != open_file::own_kind) continue;
            auto& file = static_cast<open_file&>(*entry.target);
            if (file.node.get() == &node) file.path = path;
        }
    }
}

long check_parent(const std::string& path) {
    struct stat status {};
    const long result = status_of(parent_of(path), status);
    return result == 0 && !S_ISDIR(status.st_mode) ? -ENOTDIR : result;
}

}  // namespace

long inode::write(std::string_view bytes, long offset) {
    if (offset < 0) return -EINVAL;
    if (offset > file_bytes_max - std::ssize(bytes)) return -EFBIG;
    for (std::size_t done = 0; done < bytes.size(); done += record_bytes_max) {
        const std::string part(bytes.substr(done, record_bytes_max));
        const long result = ask({record_kind::write, number, offset}, part);
        if (result < 0) return done == 0 ? result : as<long>(done);
        if (real(SYS_pwrite64, content, part.data(), part.size(), offset) != std::ssize(part))
            refuse("out of memory");
        offset += std::ssize(part);
        status.st_size = std::max(status.st_size, offset);
    }
    touch(*this);
    return std::ssize(bytes);
}

long inode::resize(long size) {
    if (size < 0 || size > file_bytes_max) return size < 0 ? -EINVAL : -EFBIG;
    if (size == 0 && status.st_size == 0) return 0;
    if (const long result = ask({record_kind::resize, number, size}); result < 0) return result;
    status.st_size = size;
    touch(*this);
    return real(SYS_ftruncate, content, size);
}

std::string real_path(const std::string& path) {
    const long file = is_hidden(path) ? -1 : real(SYS_open, path.c_str(), O_PATH);
    if (file < 0) return path;
    char target[PATH_MAX];
    const long size = real(SYS_readlink, ("/proc/self/fd/" + std::to_string(file)).c_str(), target,
                           sizeof target);
    real(SYS_close, file);
    return size > 0 ? std::string(target, as<std::size_t>(size)) : path;
}

std::string resolve(int directory, const char* name) {
    std::string_view rest(name);
    if (rest.empty()) fail_call(ENOENT);
    if (rest.size() >= PATH_MAX) fail_call(ENAMETOOLONG);
    std::string path = rest.starts_with('/')   ? "/"
                       : directory == AT_FDCWD ? this_process().directory
                                               : description_of<open_file>(directory, ENOTDIR).path;
    while (!rest.empty()) {
        const std::string_view part = rest.substr(0, rest.find('/'));
        rest.remove_prefix(std::min(rest.size(), part.size() + 1));
        if (part == "..") {
            path = parent_of(real_path(path));
        } else if (!part.empty() && part != ".") {
            path = with_slash(path).append(part);
        }
    }
    if (state().traces_calls) state().call_path = disk_name(path, false);
    return with_real_parent(path);
}

long status_of(const std::string& path, struct stat& status, int flags) {
    if (const auto it = state().files.find(path); it != state().files.end()) {
        if (!it->second) return -ENOENT;
        status = it->second->status;
        return 0;
    }
    if (const auto text = machine_file(path)) {
        status = {};
        status.st_mode = S_IFREG | 0444;
        status.st_size = std::ssize(*text);
        return 0;
    }
    if (is_hidden(path) && path != "/proc/self" && path != "/proc/self/exe") return -ENOENT;
    const bool is_self = path == "/proc/self/exe" && (flags & AT_SYMLINK_NOFOLLOW) == 0;
    const std::string& target = is_self                ? this_process().executable
                                : path == "/proc/self" ? "/"
                                                       : path;
    const long result =
        real(SYS_newfstatat, AT_FDCWD, target.c_str(), &status, flags & AT_SYMLINK_NOFOLLOW);
    if (result < 0) return result;
    status.st_atim = status.st_ctim = {};
    status.st_nlink = 1;
    status.st_blksize = page_bytes;
    status.st_uid = status.st_gid = user_id;
    if (S_ISDIR(status.st_mode)) status.st_size = status.st_blocks = 0;
    if (!S_ISREG(status.st_mode)) status.st_mtim = {};
    return 0;
}

long create_path(const std::string& path, unsigned mode) {
    struct stat status {};
    if (status_of(path, status) == 0) return -EEXIST;
    if (const long result = check_parent(path); result < 0) return result;
    if (path.starts_with("/proc/") || path.starts_with("/tmp/hsperfdata_") ||
        parent_of(path) == "/dev")
        return -EACCES;
    const long number = ask({record_kind::create}, disk_name(path, S_ISDIR(mode)));
    if (number > 0) touch(add_inode(path, mode & ~022U, number));
    return std::min(number, 0L);
}

long open_path(const std::string& path, int flags, unsigned mode,
               std::shared_ptr<open_file>& file) {
    if (path == "/proc/self/exe") return open_path(this_process().executable, flags, mode, file);
    if ((flags & O_TMPFILE) == O_TMPFILE) return -EOPNOTSUPP;
    long result = (flags & O_CREAT) != 0 ? create_path(path, S_IFREG | (mode & 0777)) : 0;
    if (result < 0 && (result != -EEXIST || (flags & O_EXCL) != 0)) return result;
    auto node = std::make_shared<inode>();
    const bool follows = (flags & (O_NOFOLLOW | O_PATH)) != O_NOFOLLOW;
    result = status_of(path, node->status, follows ? 0 : AT_SYMLINK_NOFOLLOW);
    if (result < 0) return result;
    if (S_ISLNK(node->status.st_mode)) return -ELOOP;
    const bool writes = (flags & O_ACCMODE) != O_RDONLY && !is_device(path);
    const bool is_regular = S_ISREG(node->status.st_mode);
    if (node->is_directory() && writes) return -EISDIR;
    if (!node->is_directory() && (flags & O_DIRECTORY) != 0) return -ENOTDIR;
    if (!node->is_directory() && !is_regular && !is_device(path)) return -EACCES;
    if (writes) result = copy_to_node(path);
    if (result < 0) return result;

    if (state().files.contains(path)) {
        node = state().files[path];
        if (writes && (flags & O_TRUNC) != 0) result = node->resize(0);
    } else if (const auto text = machine_file(path)) {
        node->content = memory_file();
        real(SYS_write, node->content, text->data(), text->size());
    } else if (!node->is_directory()) {
        result = node->content = real(SYS_open, path.c_str(), O_RDONLY | O_NONBLOCK);
    }
    file = std::make_shared<open_file>();
    file->kind = open_file::own_kind;
    file->flags = flags & ~(O_CREAT | O_EXCL | O_TRUNC | O_CLOEXEC);
    file->node = node;
    file->path = path;
    return std::min(result, 0L);
}

long remove_path(const std::string& path, bool is_directory) {
    struct stat status {};
    long result = status_of(path, status, AT_SYMLINK_NOFOLLOW);
    if (result < 0) return result;
    if (S_ISDIR(status.st_mode) != is_directory) return is_directory ? -ENOTDIR : -EISDIR;
    if (is_directory && entries_of(path).size() > 2) return -ENOTEMPTY;
    if (state().files.contains(path))
        result = ask({record_kind::remove}, disk_name(path, is_directory));
    if (result == 0) forget_path(path);
    return result;
}

/// The simulated disk has no directories, so each file below a directory is renamed separately.
long rename_path(const std::string& from, const std::string& to) {
    struct stat source {};
    struct stat target {};
    long result = status_of(from, source);
    if (result == 0) result = check_parent(to);
    if (result < 0 || from == to) return result;
    if (to.starts_with(with_slash(from))) return -EINVAL;
    const bool is_directory = S_ISDIR(source.st_mode);
    if (status_of(to, target) == 0) {
        if (S_ISDIR(target.st_mode) != is_directory) return is_directory ? -ENOTDIR : -EISDIR;
        if (is_directory && entries_of(to).size() > 2) return -ENOTEMPTY;
    }
    result = copy_to_node(from);
    if (result < 0) return result;
    const auto moves = [&](const std::string& path) {
        return path == from || path.starts_with(from + "/");
    };
    const auto files = state().files;
    for (const auto& [path, node] : files) {
        if (!node || !moves(path)) continue;
        const std::string new_path = to + path.substr(from.size());
        const std::string name = disk_name(path, node->is_directory());
        result = ask({record_kind::rename, 0, std::ssize(name)},
                     name + disk_name(new_path, node->is_directory()));
        if (result < 0) return result;
        state().files[new_path] = node;
        rename_open_files(*node, new_path);
        forget_path(path);
    }
    return 0;
}

std::vector<std::pair<std::string, unsigned char>> entries_of(const std::string& directory) {
    std::map<std::string, unsigned char> entries{{".", DT_DIR}, {"..", DT_DIR}};
    const std::string prefix = with_slash(directory);
    const long file = is_hidden(prefix) ? -1 : real(SYS_open, directory.c_str(), O_DIRECTORY);
    alignas(dirent64) char buffer[4096] = {};
    for (long size = 1; file >= 0 && size > 0;) {
        size = real(SYS_getdents64, file, buffer, sizeof buffer);
        for (long position = 0; position < size;) {
            const auto* const entry = as<const dirent64*>(buffer + position);
            // The default corpus appears while a search runs.
            if (!std::string_view(entry->d_name).starts_with("partita.db"))
                entries.emplace(entry->d_name, entry->d_type);
            position += entry->d_reclen;
        }
    }
    if (file >= 0) real(SYS_close, file);
    for (const auto& [path, node] : state().files) {
        if (parent_of(path) != directory) continue;
        const std::string name = path.substr(prefix.size());
        entries.erase(name);
        if (node) entries.emplace(name, node->is_directory() ? DT_DIR : DT_REG);
    }
    return {entries.begin(), entries.end()};
}

void restore_file(const record& header, std::string_view data) {
    static inode* file = nullptr;
    if (header.kind == record_kind::content) {
        if (file == nullptr) return;
        real(SYS_pwrite64, file->content, data.data(), data.size(), header.value);
        file->status.st_size = header.value + std::ssize(data);
        return;
    }
    const bool is_directory = data.ends_with('/');
    if (is_directory) data.remove_suffix(1);
    file = &add_inode((data.starts_with('/') ? "" : with_slash(state().home)).append(data),
                      (is_directory ? S_IFDIR : S_IFREG) | 0700, header.number);
}

}  // namespace partita::guest
