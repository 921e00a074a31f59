#include "open_file.hpp"

#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>

#include "content.hpp"
#include "disk.hpp"
#include "file_uses.hpp"
#include "inotify.hpp"
#include "locks.hpp"
#include "shared_volumes.hpp"
#include "walk.hpp"

namespace partita::guest::tree {
namespace {

class open_regular_file final : public open_file {
   public:
    open_regular_file(entry_pointer name, int open_flags) : open_file(std::move(name), open_flags) {
        add_user(node());
        if (is_writable()) ++node().writers;
    }
    ~open_regular_file() override {
        if (is_writable() && --node().writers == 0 && node().is_on_disk())
            send(protocol::close_file{node().number});
        remove_user(node());
    }

    long read_at(io_buffer& buffer, long offset) override {
        if (offset < node().size) TRY(check_alignment(buffer, offset));
        const auto wanted = as<long>(buffer.remaining());
        const long count = read_content(node(), buffer, offset);
        if (count >= 0 || count == -EIO) report_read(*entry, offset, wanted, std::max(count, 0L));
        if (count > 0) mark_read();
        return count;
    }

    long write_at(io_buffer& buffer, long offset) override {
        if (has(flags, O_APPEND)) offset = node().size;
        TRY(check_alignment(buffer, offset));
        trace_path(*entry);
        const long count = TRY(write_content(node(), buffer, offset, has(flags, O_DIRECT)));
        if (count == 0) return 0;
        report_event(*entry, IN_MODIFY);
        // O_SYNC includes the bit of O_DSYNC.
        if (has(flags, O_DSYNC))
            TRY(sync_inode(node(), (flags & O_SYNC) != O_SYNC, offset, offset + count));
        return count;
    }

    long seek(long offset, int whence) override {
        if (whence != SEEK_DATA && whence != SEEK_HOLE) return open_file::seek(offset, whence);
        position = TRY(seek_content(node(), offset, whence));
        return position;
    }

   private:
    /// O_DIRECT transfers whole sectors.
    [[nodiscard]] long check_alignment(const io_buffer& buffer, long offset) const {
        if (!has(flags, O_DIRECT) || buffer.remaining() == 0) return 0;
        const auto address = as<long>(buffer.next().data());
        const long all = offset | as<long>(buffer.remaining()) | address;
        return address < kernel_address && all % sector_bytes != 0 ? -EINVAL : 0;
    }
};

}  // namespace

open_file::open_file(entry_pointer name, int open_flags)
    : description(own_kind, open_flags), entry(std::move(name)) {
    if (!has(flags, O_PATH)) report_event(*entry, IN_OPEN);
}

open_file::~open_file() {
    if (has(flags, O_PATH)) return;
    release_description_locks(*this);
    report_event(*entry, is_writable() ? IN_CLOSE_WRITE : IN_CLOSE_NOWRITE);
    if (is_writable()) publish(node(), {.action = protocol::shared_action::close});
}

long open_file::seek(long offset, int whence) {
    if (whence == SEEK_DATA || whence == SEEK_HOLE) return -EINVAL;
    const long base = whence == SEEK_CUR ? position : whence == SEEK_END ? node().size : 0;
    if (offset < -base || offset > file_bytes_max - base) return -EINVAL;
    position = base + offset;
    return position;
}

long open_file::read(io_buffer& buffer) {
    const long count = TRY(read_at(buffer, position));
    position += count;
    return count;
}

long open_file::write(io_buffer& buffer) {
    const long count = TRY(write_at(buffer, position));
    position = has(flags, O_APPEND) && count > 0 ? node().size : position + count;
    return count;
}

long open_file::control(unsigned request, long argument) {
    constexpr int generation_shift = 32;
    const user<int> answer{argument};
    if (request == FIONREAD && node().is_regular())
        return answer.write(as<int>(node().size - position));
    if (request == FIGETBSZ) return answer.write(page_bytes);
    if (request == FS_IOC_GETFLAGS && node().system.is_durable()) return answer.write(FS_EXTENT_FL);
    // The generation tells files with one inode number apart. Here no number is used twice.
    if (request == FS_IOC_GETVERSION && node().system.is_durable())
        return answer.write(as<int>(hash_name({}, node().serial) >> generation_shift));
    return -ENOTTY;
}

std::string open_file::link_text() {
    if (node().foreign) return node().foreign->link_text();
    return path_of(*entry) + (entry->is_removed ? " (deleted)" : "");
}

void open_file::mark_read() {
    if (!has(flags, O_NOATIME)) mark_accessed(node());
    report_event(*entry, IN_ACCESS);
}

result<std::shared_ptr<description>> file_system::open(const entry_pointer& entry, int flags) {
    if (has(flags, O_DIRECT) && type != EXT4_SUPER_MAGIC) return -EINVAL;
    // The real machine may refuse what the image's permissions allow.
    if (!entry->node->is_own()) TRY(open_content(*entry->node));
    return std::make_shared<open_regular_file>(entry, flags);
}

long truncate_file(const directory_entry& entry, long size) {
    if (!entry.node->system.accepts_changes()) return 0;  // a setting in /proc has no size
    TRY(resize_content(*entry.node, size));
    report_event(entry, IN_MODIFY);
    return 0;
}

}  // namespace partita::guest::tree

namespace partita::guest {

long read_at(description& target, io_buffer& buffer, long offset) {
    auto* const file = as_kind<tree::open_file>(target);
    if (offset < 0) return -EINVAL;
    return file == nullptr ? -ESPIPE : file->read_at(buffer, offset);
}

long write_at(description& target, io_buffer& buffer, long offset) {
    auto* const file = as_kind<tree::open_file>(target);
    if (offset < 0) return -EINVAL;
    return file == nullptr ? -ESPIPE : file->write_at(buffer, offset);
}

long* position_of(description& target) {
    auto* const file = as_kind<tree::open_file>(target);
    return file == nullptr ? nullptr : &file->position;
}

long sync_file(description& target, bool data_only, long start, long end) {
    auto* const file = as_kind<tree::open_file>(target);
    if (file == nullptr) return -EINVAL;
    inode& node = file->node();
    if (!node.system.accepts_changes() || !(node.is_regular() || node.is_directory()))
        return -EINVAL;
    tree::trace_path(*file->entry);
    return tree::sync_inode(node, data_only, start, end);
}

}  // namespace partita::guest
