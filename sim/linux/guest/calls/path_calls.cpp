// The calls that open, create, remove and rename files, and that set a process's directories.

#include <stdio.h>

#include "../files/descriptor_table.hpp"
#include "../tasks/gaps.hpp"
#include "../tree/names.hpp"
#include "../tree/open_file.hpp"
#include "dispatch.hpp"

namespace partita::guest::tree {
namespace {

long open_at(int directory, user<char> path, int flags, unsigned mode) {
    const std::string text = TRY(read_path(path));
    TRY(check_free_descriptors());
    return add_descriptor(TRY(open_path(directory, text, flags, mode)), flags & O_CLOEXEC);
}

long create_at(int directory, user<char> path, const new_file& file) {
    return create_file(TRY(locate(directory, path, last_link::stays)), file).error();
}

long make_directory_at(int directory, user<char> path, unsigned mode) {
    return create_at(directory, path, {.mode = S_IFDIR | (mode & (ACCESSPERMS | S_ISVTX))});
}

long make_node_at(int directory, user<char> path, unsigned mode, unsigned device) {
    const unsigned type = has(mode, S_IFMT) ? mode & S_IFMT : S_IFREG;
    const bool is_device = type == S_IFCHR || type == S_IFBLK;
    if (type == S_IFDIR) return -EPERM;
    if (!is_device && type != S_IFREG && type != S_IFIFO && type != S_IFSOCK) return -EINVAL;
    return create_at(directory, path, {type | (mode & permission_bits), is_device ? device : 0});
}

long make_symbolic_link_at(user<char> target, int directory, user<char> path) {
    const std::string text = TRY(read_path(target));
    if (text.empty()) return -ENOENT;
    return create_at(directory, path, {.mode = S_IFLNK | ACCESSPERMS, .link_target = text});
}

long read_link_at(int directory, user<char> path, user<char> buffer, int size) {
    if (size <= 0) return -EINVAL;
    const std::string text = TRY(read_path(path));
    const inode_pointer link =
        TRY(resolve(directory, text, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH))->node;
    if (!link->is_link()) return text.empty() ? -ENOENT : -EINVAL;
    const std::size_t count = std::min(link->link_target.size(), as<std::size_t>(size));
    TRY(copy_to_user(buffer.address, link->link_target.data(), count));
    return as<long>(count);
}

long link_at(int old_directory, user<char> old_path, int new_directory, user<char> new_path,
             int flags) {
    if (has(flags, ~(AT_SYMLINK_FOLLOW | AT_EMPTY_PATH))) return -EINVAL;
    if (has(flags, AT_EMPTY_PATH) && !caller().can(CAP_DAC_READ_SEARCH)) return -ENOENT;
    if (!has(flags, AT_SYMLINK_FOLLOW)) flags |= AT_SYMLINK_NOFOLLOW;
    const entry_pointer source = TRY(resolve(old_directory, old_path, flags));
    return link_file(source, TRY(locate(new_directory, new_path, last_link::stays)));
}

long unlink_at(int directory, user<char> path, int flags) {
    if (has(flags, ~AT_REMOVEDIR)) return -EINVAL;
    const location place = TRY(locate(directory, path, last_link::stays));
    return has(flags, AT_REMOVEDIR) ? remove_directory(place) : unlink_file(place);
}

long rename_at(int old_directory, user<char> old_path, int new_directory, user<char> new_path,
               unsigned flags) {
    if (flags == RENAME_WHITEOUT) return missing("RENAME_WHITEOUT", -EINVAL);
    if (flags != 0 && flags != RENAME_NOREPLACE && flags != RENAME_EXCHANGE) return -EINVAL;
    const location from = TRY(locate(old_directory, old_path, last_link::stays));
    return rename_file(from, TRY(locate(new_directory, new_path, last_link::stays)), flags);
}

long check_searchable(const directory_entry& entry) {
    return entry.node->is_directory() ? check_access(*entry.node, X_OK) : -ENOTDIR;
}

long change_directory(const entry_pointer& entry) {
    TRY(check_searchable(*entry));
    own_context().directory = entry;
    return 0;
}

long change_root(user<char> path) {
    const entry_pointer entry = TRY(resolve(AT_FDCWD, path));
    TRY(check_searchable(*entry));
    if (!caller().can(CAP_SYS_CHROOT)) return -EPERM;
    own_context().root = entry;
    return 0;
}

long copy_working_directory(user<char> buffer, std::size_t size) {
    if (own_context().directory->is_removed) return -ENOENT;
    const std::string path = working_directory_of(own_context());
    if (path.size() >= PATH_MAX) return -ENAMETOOLONG;
    if (path.size() >= size) return -ERANGE;
    TRY(copy_to_user(buffer.address, path.c_str(), path.size() + 1));
    return std::ssize(path) + 1;
}

void add_name_calls() {
    using path = user<char>;
    on(SYS_openat, open_at);
    on(SYS_open,
       [](path name, int flags, unsigned mode) { return open_at(AT_FDCWD, name, flags, mode); });
    on(SYS_creat, [](path name, unsigned mode) {
        return open_at(AT_FDCWD, name, O_CREAT | O_WRONLY | O_TRUNC, mode);
    });
    on(SYS_mkdirat, make_directory_at);
    on(SYS_mkdir, [](path name, unsigned mode) { return make_directory_at(AT_FDCWD, name, mode); });
    on(SYS_mknodat, make_node_at);
    on(SYS_mknod, [](path name, unsigned mode, unsigned device) {
        return make_node_at(AT_FDCWD, name, mode, device);
    });
    on(SYS_symlinkat, make_symbolic_link_at);
    on(SYS_symlink,
       [](path target, path name) { return make_symbolic_link_at(target, AT_FDCWD, name); });
    on(SYS_readlinkat, read_link_at);
    on(SYS_readlink, [](path name, user<char> buffer, int size) {
        return read_link_at(AT_FDCWD, name, buffer, size);
    });
    on(SYS_linkat, link_at);
    on(SYS_link, [](path from, path to) { return link_at(AT_FDCWD, from, AT_FDCWD, to, 0); });
    on(SYS_unlinkat, unlink_at);
    on(SYS_unlink, [](path name) { return unlink_at(AT_FDCWD, name, 0); });
    on(SYS_rmdir, [](path name) { return unlink_at(AT_FDCWD, name, AT_REMOVEDIR); });
    on(SYS_renameat2, rename_at);
    on(SYS_renameat, [](int old_directory, path from, int new_directory, path to) {
        return rename_at(old_directory, from, new_directory, to, 0);
    });
    on(SYS_rename, [](path from, path to) { return rename_at(AT_FDCWD, from, AT_FDCWD, to, 0); });
}

void add_context_calls() {
    on(SYS_chdir,
       [](user<char> path) -> long { return change_directory(TRY(resolve(AT_FDCWD, path))); });
    on(SYS_fchdir,
       [](int descriptor) -> long { return change_directory(TRY(entry_of(descriptor, true))); });
    on(SYS_chroot, change_root);
    on(SYS_getcwd, copy_working_directory);
    on(SYS_umask, [](unsigned mask) -> long {
        return std::exchange(own_context().umask, mask & ACCESSPERMS);
    });
}

}  // namespace
}  // namespace partita::guest::tree

namespace partita::guest {

void add_path_calls() {
    tree::add_name_calls();
    tree::add_context_calls();
    add_attribute_calls();
    add_extended_calls();
}

}  // namespace partita::guest
