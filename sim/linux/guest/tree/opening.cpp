// open(): finds or creates the file, checks the flags against it, and makes its description.

#include "names.hpp"
#include "open_file.hpp"
#include "shared_volumes.hpp"

namespace partita::guest::tree {
namespace {

using processor::large_file_flag;
constexpr int unnamed_flag = O_TMPFILE & ~O_DIRECTORY;
constexpr int path_flags = O_PATH | O_DIRECTORY | O_NOFOLLOW;
/// The flags that F_GETFL reports.
constexpr int lasting_flags = O_ACCMODE | O_APPEND | O_NONBLOCK | O_SYNC | O_ASYNC | O_DIRECT |
                              O_NOATIME | O_TMPFILE | path_flags;

int access_for(int flags) {
    const int mode = flags & O_ACCMODE;
    return (mode != O_WRONLY ? R_OK : 0) | (mode != O_RDONLY || has(flags, O_TRUNC) ? W_OK : 0);
}

result<std::shared_ptr<description>> open_named_fifo(const entry_pointer& entry, int flags) {
    std::shared_ptr<pipe_buffer> buffer = entry->node->fifo.lock();
    if (!buffer) {
        auto fifo = std::make_shared<fifo_buffer>();
        fifo->entry = entry;
        fifo->path = path_of(*entry);
        fifo->status = status_of(*entry->node);
        buffer = std::move(fifo);
        entry->node->fifo = buffer;
    }
    return open_fifo(buffer, flags);
}

/// Opens a description again through /proc/PID/fd.
result<std::shared_ptr<description>> open_foreign(const inode& node, int flags) {
    if (const auto* const end = as_kind<pipe_end>(*node.foreign))
        return open_fifo(end->buffer(), flags);
    // The standard streams of a job have no position, so one description serves all their users.
    if (node.type() == S_IFIFO || node.type() == S_IFCHR) return node.foreign;
    return -ENXIO;
}

result<std::shared_ptr<description>> open_existing(const entry_pointer& entry, int flags) {
    inode& node = *entry->node;
    const int wanted = access_for(flags);
    if (node.is_link()) return -ELOOP;
    if (node.is_directory() && (has(wanted, W_OK) || has(flags, O_CREAT))) return -EISDIR;
    // A server that has changed its user can still open /dev/stdout.
    if (!node.foreign) TRY(check_access(node, wanted));
    if (has(flags, O_NOATIME) && !is_owner(node)) return -EPERM;
    std::shared_ptr<description> file = TRY(open_entry(entry, flags));
    if (has(flags, O_TRUNC) && node.is_regular()) TRY(truncate_file(*entry, 0));
    return file;
}

result<std::shared_ptr<description>> open_unnamed(int directory, std::string_view path, int flags,
                                                  unsigned mode) {
    if (!has(flags, O_DIRECTORY) || has(flags, O_CREAT) || (flags & O_ACCMODE) == O_RDONLY)
        return -EINVAL;
    const entry_pointer parent = TRY(resolve(directory, path));
    if (!parent->node->is_directory()) return -ENOTDIR;
    const entry_pointer entry = TRY(create_unnamed_file(parent, mode));
    entry->node->is_linkable = !has(flags, O_EXCL);
    return open_entry(entry, flags);
}

}  // namespace

result<std::shared_ptr<description>> open_entry(const entry_pointer& entry, int flags) {
    inode& node = *entry->node;
    flags = (flags & lasting_flags) | large_file_flag;
    if (node.foreign) return open_foreign(node, flags);
    check_sharing(node);
    if (node.is_regular()) return node.system.open(entry, flags);
    if (has(flags, O_DIRECT)) return -EINVAL;
    if (node.is_directory()) return std::make_shared<open_directory>(entry, flags);
    if (node.type() == S_IFIFO) return open_named_fifo(entry, flags);
    if (node.type() == S_IFCHR) return open_device(entry, flags);
    return -ENXIO;
}

result<std::shared_ptr<description>> open_path(int directory, std::string_view path, int flags,
                                               unsigned mode) {
    mode &= permission_bits;
    if (has(flags, O_PATH)) flags &= path_flags;
    if (has(flags, unnamed_flag)) return open_unnamed(directory, path, flags, mode);
    const bool creates = has(flags, O_CREAT);
    const bool is_exclusive = creates && has(flags, O_EXCL);
    const last_link rule = is_exclusive             ? last_link::stays
                           : has(flags, O_NOFOLLOW) ? last_link::follows_before_slash
                                                    : last_link::follows;
    const location place = TRY(locate(directory, path, rule));
    if (creates && place.has_slash && place.is_plain()) return -EISDIR;
    if (!place.entry) {
        if (!creates) return -ENOENT;
        if (has(flags, O_DIRECTORY)) return -EINVAL;
        return open_entry(TRY(create_file(place, {.mode = S_IFREG | mode})), flags);
    }
    if (is_exclusive) return -EEXIST;
    if ((place.has_slash || has(flags, O_DIRECTORY)) && !place.entry->node->is_directory())
        return -ENOTDIR;
    if (has(flags, O_PATH)) return std::make_shared<open_file>(place.entry, flags);
    return open_existing(place.entry, flags);
}

}  // namespace partita::guest::tree

namespace partita::guest {

result<std::shared_ptr<description>> open_executable(int directory, const std::string& path,
                                                     int flags) {
    const tree::entry_pointer entry = TRY(tree::resolve(directory, path, flags));
    if (entry->node->is_link()) return -ELOOP;
    if (!entry->node->is_regular() || entry->node->foreign) return -EACCES;
    TRY(tree::check_access(*entry->node, X_OK));
    // A file of memfd_create may be executed while its first description is open.
    if (entry->parent && entry->node->writers > 0) return -ETXTBSY;
    return tree::open_entry(entry, O_RDONLY);
}

}  // namespace partita::guest
