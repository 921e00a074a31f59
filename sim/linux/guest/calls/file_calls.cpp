// The calls for an open file's position, size, durability and locks, and those of inotify.

#include <sys/mman.h>

#include "../files/descriptor_table.hpp"
#include "../tasks/gaps.hpp"
#include "../tree/content.hpp"
#include "../tree/disk.hpp"
#include "../tree/inotify.hpp"
#include "../tree/locks.hpp"
#include "../tree/names.hpp"
#include "dispatch.hpp"

namespace partita::guest::tree {
namespace {

long seek_descriptor(int descriptor, long offset, unsigned whence) {
    description& target = *TRY(description_of(descriptor));
    if (whence > SEEK_HOLE) return -EINVAL;
    auto* const file = as_kind<open_file>(target);
    return file == nullptr ? -ESPIPE : file->seek(offset, as<int>(whence));
}

template <bool IsOld>
long read_directory(int descriptor, user<char> records, unsigned size) {
    open_file& file = *TRY(description_of<open_file>(descriptor, -ENOTDIR));
    if (!file.node().is_directory()) return -ENOTDIR;
    io_buffer buffer = TRY(io_buffer::of_user(records, size));
    trace_path(*file.entry);
    return traced(buffer, static_cast<open_directory&>(file).read_entries(buffer, IsOld));
}

long truncate_path(user<char> path, long size) {
    if (size < 0) return -EINVAL;
    const entry_pointer entry = TRY(resolve(AT_FDCWD, path));
    if (!entry->node->is_regular()) return entry->node->is_directory() ? -EISDIR : -EINVAL;
    TRY(check_access(*entry->node, W_OK));
    return truncate_file(*entry, size);
}

long truncate_descriptor(int descriptor, long size) {
    if (size < 0) return -EINVAL;
    const open_file& file = *TRY(description_of<open_file>(descriptor, -EINVAL));
    if (!file.node().is_regular() || !file.is_writable()) return -EINVAL;
    trace_path(*file.entry);
    return truncate_file(*file.entry, size);
}

long allocate_range(int descriptor, int mode, long offset, long bytes) {
    description& target = *TRY(description_of(descriptor));
    if (offset < 0 || bytes <= 0) return -EINVAL;
    if (mode == FALLOC_FL_COLLAPSE_RANGE || mode == FALLOC_FL_INSERT_RANGE)
        return missing("collapsing or inserting a range", -EOPNOTSUPP);
    const int operation = mode & ~FALLOC_FL_KEEP_SIZE;
    const bool punches = mode == (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE);
    if (operation != 0 && operation != FALLOC_FL_ZERO_RANGE && !punches) return -EOPNOTSUPP;
    if (!target.is_writable()) return -EBADF;
    if (S_ISFIFO(target.status().st_mode)) return -ESPIPE;
    const auto* const file = as_kind<open_file>(target);
    if (file == nullptr || !file->node().is_regular()) return -ENODEV;
    if (bytes > never - offset) return -EFBIG;
    if (operation == FALLOC_FL_ZERO_RANGE && !file->node().system.is_durable()) return -EOPNOTSUPP;
    trace_path(*file->entry);
    TRY(allocate_content(file->node(), mode, offset, bytes));
    report_event(*file->entry, IN_MODIFY);
    return 0;
}

long sync_file_system(int descriptor) {
    return TRY(entry_of(descriptor))->node->system.is_durable() ? sync_disk() : 0;
}

long sync_range(int descriptor, long offset, long bytes, unsigned flags) {
    constexpr unsigned all_flags =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    const inode_pointer node = TRY(entry_of(descriptor))->node;
    if (has(flags, ~all_flags) || offset < 0 || bytes < 0 || bytes > never - offset) return -EINVAL;
    if (!node->is_regular()) return node->is_directory() ? 0 : -ESPIPE;
    // Writing them back here would add sites, and so change the meaning of stored schedules.
    if (node->tracker != nullptr && has(flags, SYNC_FILE_RANGE_WAIT_AFTER))
        missing("waiting for stores through a shared mapping", 0);
    if (bytes == 0) bytes = never - offset;
    if (has(flags, SYNC_FILE_RANGE_WAIT_BEFORE)) write_out(*node, offset, bytes, {.waits = true});
    write_out(*node, offset, bytes,
              {.starts = has(flags, SYNC_FILE_RANGE_WRITE),
               .waits = has(flags, SYNC_FILE_RANGE_WAIT_AFTER)});
    return 0;
}

long check_file_advice(int descriptor, long /*offset*/, long bytes, int advice) {
    if (S_ISFIFO(TRY(description_of(descriptor))->status().st_mode)) return -ESPIPE;
    return bytes < 0 || advice < POSIX_FADV_NORMAL || advice > POSIX_FADV_NOREUSE ? -EINVAL : 0;
}

long check_read_ahead(int descriptor) {
    description& target = *TRY(description_of(descriptor));
    if (!target.is_readable()) return -EBADF;
    return S_ISREG(target.status().st_mode) ? 0 : -EINVAL;
}

long lock_descriptor(int descriptor, int operation) {
    return lock_whole_file(*TRY(description_of(descriptor)), operation);
}

long open_memory_file(user<char> name, unsigned flags) {
    constexpr std::size_t name_bytes_max = 249;
    if (has(flags, MFD_HUGETLB)) return -EINVAL;  // the machine has no huge pages
    if (has(flags, ~(MFD_CLOEXEC | MFD_ALLOW_SEALING))) return -EINVAL;
    auto text = read_string(name, name_bytes_max + 1);
    if (!text.ok()) return text.error() == -ENAMETOOLONG ? -EINVAL : text.error();
    const entry_pointer entry = create_memory_file(*text);
    if (has(flags, MFD_ALLOW_SEALING)) entry->node->seals = 0;
    return add_descriptor(TRY(open_entry(entry, O_RDWR)), has(flags, MFD_CLOEXEC) ? O_CLOEXEC : 0);
}

long open_inotify(int flags) {
    if (has(flags, ~(IN_CLOEXEC | IN_NONBLOCK))) return -EINVAL;
    return add_descriptor(std::make_shared<inotify_instance>(), flags);
}

long add_inotify_watch(int descriptor, user<char> path, unsigned mask) {
    constexpr unsigned all_bits = IN_ALL_EVENTS | IN_UNMOUNT | IN_Q_OVERFLOW | IN_IGNORED |
                                  IN_ONLYDIR | IN_DONT_FOLLOW | IN_EXCL_UNLINK | IN_MASK_ADD |
                                  IN_MASK_CREATE | IN_ISDIR | IN_ONESHOT;
    if (mask == 0 || has(mask, ~all_bits)) return -EINVAL;
    inotify_instance& instance = *TRY(description_of<inotify_instance>(descriptor, -EINVAL));
    if (has(mask, IN_MASK_ADD) && has(mask, IN_MASK_CREATE)) return -EINVAL;
    const inode_pointer node =
        TRY(resolve(AT_FDCWD, path, has(mask, IN_DONT_FOLLOW) ? AT_SYMLINK_NOFOLLOW : 0))->node;
    if (has(mask, IN_ONLYDIR) && !node->is_directory()) return -ENOTDIR;
    TRY(check_access(*node, R_OK));
    return instance.add_watch(*node, mask);
}

void add_open_file_calls() {
    on(SYS_lseek, seek_descriptor);
    on(SYS_getdents, read_directory<true>);
    on(SYS_getdents64, read_directory<false>);
    on(SYS_truncate, truncate_path);
    on(SYS_ftruncate, truncate_descriptor);
    on(SYS_fallocate, allocate_range);
    on(SYS_fsync,
       [](int descriptor) -> long { return sync_file(*TRY(description_of(descriptor)), false); });
    on(SYS_fdatasync,
       [](int descriptor) -> long { return sync_file(*TRY(description_of(descriptor)), true); });
    on(SYS_syncfs, sync_file_system);
    on(SYS_sync, [] {
        sync_disk();  // sync() has no way to report an error
        return 0L;
    });
    on(SYS_sync_file_range, sync_range);
    on(SYS_fadvise64, check_file_advice);
    on(SYS_readahead, check_read_ahead);
    on(SYS_flock, lock_descriptor);
    on(SYS_memfd_create, open_memory_file);
    on(SYS_inotify_init1, open_inotify);
    on(SYS_inotify_init, [] { return open_inotify(0); });
    on(SYS_inotify_add_watch, add_inotify_watch);
    on(SYS_inotify_rm_watch, [](int descriptor, int id) -> long {
        return TRY(description_of<inotify_instance>(descriptor, -EINVAL))->remove_watch(id);
    });
}

}  // namespace
}  // namespace partita::guest::tree

namespace partita::guest {

void add_file_calls() { tree::add_open_file_calls(); }

}  // namespace partita::guest
