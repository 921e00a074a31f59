#include "content.hpp"

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../tasks/signals.hpp"
#include "disk.hpp"
#include "shared_volumes.hpp"
#include "stores.hpp"

namespace partita::guest::tree {
namespace {

/// Beyond this many contents that could be loaded again, the least recently used one is dropped.
constexpr std::size_t cached_contents_max = 512;
constexpr unsigned write_seals = F_SEAL_WRITE | F_SEAL_FUTURE_WRITE;

struct content_cache {
    std::list<inode*> by_use;  // the most recent is last
    inode* loading = nullptr;
};
constinit shared_state<content_cache> contents;

void make_room_in_cache() {
    constexpr int candidates_max = 8;  // so that many mapped files do not slow down each load
    std::list<inode*>& by_use = contents->by_use;
    for (int tried = 0; tried < candidates_max && by_use.size() >= cached_contents_max; ++tried) {
        if (by_use.front()->content.use_count() == 1) {
            drop_content(*by_use.front());
        } else {
            by_use.splice(by_use.end(), by_use, by_use.begin());
        }
    }
}

void load_from_disk(inode& node) {
    if (node.has_unknown_holes) node.pages.remove(0, never);
    contents->loading = &node;
    ask(protocol::load_file{node.number});
    contents->loading = nullptr;
    node.has_unknown_holes = false;
    node.pages.count_in(node.system.used_bytes);
}

/// Fails, after SIGXFSZ if the process has a limit, unless a file may grow to this size.
long check_size(long size) {
    if (as<rlim_t>(size) > this_process().limits[RLIMIT_FSIZE].rlim_cur) {
        signal_caller(SIGXFSZ);
        return -EFBIG;
    }
    return size > file_bytes_max ? -EFBIG : 0;
}

long prepare_change(inode& node) {
    TRY(adopt(node));
    count_own_progress();
    const unsigned mode = without_set_id(node.attributes.mode);
    if (mode != node.attributes.mode && !caller().can(CAP_FSETID)) {
        node.attributes.mode = mode;
        store_attributes(node);
    }
    return 0;
}

/// Whether the range has all that the file has of its unreadable block.
bool covers_unreadable_block(const inode& node, long start, long end) {
    const long block = node.unreadable_block;
    return block != never && start <= block && end >= std::min(block + page_bytes, node.size);
}

/// Linux must read a block of which a write replaces only a part.
long check_overwritten_block(const inode& node, long start, long end) {
    const bool touches = end > node.unreadable_block && start - page_bytes < node.unreadable_block;
    return touches && !covers_unreadable_block(node, start, end) ? -EIO : 0;
}

void forget_unreadable_block(inode& node, long start, long end) {
    if (covers_unreadable_block(node, start, end)) node.unreadable_block = never;
}

/// Returns the number of bytes written, which is less than all after SIGKILL or on a full disk.
long write_piece(inode& node, std::string_view bytes, long offset, bool is_direct) {
    const long time = wall_time();
    TRY(check_overwritten_block(node, offset, offset + std::ssize(bytes)));
    TRY(write_back(node, offset, offset + std::ssize(bytes)));
    const protocol::write_file record{.inode = node.number,
                                      .offset = as<std::uint64_t>(offset),
                                      .time = time,
                                      .job = is_direct ? 0 : this_process().job};
    const long cut_bytes = TRY(node.system.store(record, bytes));
    bytes.remove_suffix(as<std::size_t>(cut_bytes));
    if (bytes.empty()) return 0;
    const long end = offset + std::ssize(bytes);
    forget_unreadable_block(node, offset, end);
    if (is_direct)
        write_out(node, offset, std::ssize(bytes),
                  {.starts = true, .waits = true, .is_direct = true});
    if (node.content || !node.is_on_disk()) {
        open_content(node);
        node.content->write(bytes, offset);
    }
    node.size = std::max(node.size, end);
    node.pages.add(offset, end);
    mark_modified(node, time);
    mark_clean(node, offset, end);
    publish_write(node, offset, bytes);
    return std::ssize(bytes);
}

long set_size(inode& node, long size, bool allocates) {
    const long time = wall_time();
    const long common_size = std::min(size, node.size);
    TRY(write_back(node, common_size, common_size + 1));
    TRY(node.system.store(
        protocol::resize_file{node.number, as<std::uint64_t>(size), time, allocates}));
    if (node.content) node.content->resize(size);
    if (size <= node.size && !allocates) node.pages.remove(size, never);
    forget_unreadable_block(node, size, never);
    node.size = size;
    mark_modified(node, time);
    mark_clean(node, common_size, never);
    publish(node, {.action = protocol::shared_action::resize, .offset = size});
    return 0;
}

long punch_hole(inode& node, long start, long end, bool keeps_blocks) {
    const long bytes = std::min(end, node.size) - start;
    if (bytes > 0) {
        const long time = wall_time();
        TRY(write_back(node, start, end));
        TRY(node.system.store(protocol::punch_file{.inode = node.number,
                                                   .offset = as<std::uint64_t>(start),
                                                   .bytes = as<std::uint64_t>(bytes),
                                                   .time = time,
                                                   .keeps_blocks = keeps_blocks}));
        if (node.content) node.content->punch_hole(start, bytes);
        forget_unreadable_block(node, start, end);
        mark_modified(node, time);
        mark_clean(node, start, end);
        publish(node, {.action = protocol::shared_action::punch, .offset = start, .bytes = bytes});
    }
    node.pages.remove(start, end);
    return 0;
}

}  // namespace

long open_content(inode& node) {
    std::list<inode*>& by_use = contents->by_use;
    if (node.content) {
        if (node.cache_position) by_use.splice(by_use.end(), by_use, *node.cache_position);
        return 0;
    }
    make_room_in_cache();
    if (node.is_own()) {
        end_start();
        node.content = real_file::in_memory(node.size);
        if (node.size > 0 && node.is_on_disk()) load_from_disk(node);
    } else {
        node.content =
            std::make_shared<real_file>(TRY(check_real_descriptor(node.system.open_image(node))));
    }
    if (!node.is_own() || node.is_on_disk())
        node.cache_position = by_use.insert(by_use.end(), &node);
    return 0;
}

void pin_content(inode& node) {
    if (node.cache_position) contents->by_use.erase(*node.cache_position);
    node.cache_position.reset();
}

void drop_content(inode& node) {
    pin_content(node);
    node.content.reset();
}

void receive_content(const protocol::file_content& record, std::string_view bytes) {
    inode* const node = contents->loading;
    GUEST_ASSERT(node != nullptr && node->number == record.inode);
    const auto offset = as<long>(record.offset);
    node->content->write(bytes, offset);
    if (node->has_unknown_holes) node->pages.add(offset, offset + std::ssize(bytes));
}

void remove_user(inode& node) {
    if (--node.users == 0 && !node.is_own()) drop_content(node);
}

long read_content(inode& node, io_buffer& buffer, long offset) {
    if (offset >= node.size || buffer.remaining() == 0) return 0;
    TRY(open_content(node));
    count_own_progress();
    if ((offset & -page_bytes) == node.unreadable_block) return -EIO;
    const long end =
        offset < node.unreadable_block ? std::min(node.size, node.unreadable_block) : node.size;
    long total = 0;
    while (buffer.remaining() > 0 && offset + total < end) {
        const std::span<char> part = buffer.next();
        const long wanted = std::min(std::ssize(part), end - offset - total);
        const long count = node.content->read(part.data(), wanted, offset + total);
        if (count <= 0) return total > 0 ? total : count;
        buffer.advance(as<std::size_t>(count));
        total += count;
    }
    return total;
}

long write_content(inode& node, io_buffer& buffer, long offset, bool is_direct) {
    if (buffer.remaining() == 0) return 0;
    if (offset > never - as<long>(buffer.remaining())) return -EINVAL;
    TRY(check_size(offset + 1));
    const rlim_t limit =
        std::min(this_process().limits[RLIMIT_FSIZE].rlim_cur, rlim_t{file_bytes_max});
    buffer.limit(limit - as<rlim_t>(offset));
    const bool grows = offset + as<long>(buffer.remaining()) > node.size;
    if (has(node.seals, write_seals) || (grows && has(node.seals, F_SEAL_GROW))) return -EPERM;
    TRY(prepare_change(node));
    long total = 0;
    while (buffer.remaining() > 0) {
        const std::size_t position = buffer.position();
        auto piece = buffer.take(protocol::data_bytes_max);
        if (!piece.ok()) {
            // The pages before an invalid one are still written.
            buffer.seek(position);
            piece = buffer.take(
                as<std::size_t>(page_bytes - (as<long>(buffer.next().data()) & (page_bytes - 1))));
        }
        const long count =
            piece.ok() ? write_piece(node, *piece, offset + total, is_direct) : piece.error();
        if (count < 0) {
            buffer.seek(position);
            return total > 0 ? total : count;
        }
        total += count;
        if (count < std::ssize(*piece)) {
            buffer.seek(position + as<std::size_t>(count));
            break;
        }
    }
    return total;
}

long resize_content(inode& node, long size) {
    if (size > node.size) TRY(check_size(size));
    if (size != node.size && has(node.seals, size > node.size ? F_SEAL_GROW : F_SEAL_SHRINK))
        return -EPERM;
    TRY(prepare_change(node));
    // ext4 writes a file back when it is closed after any truncation to 0.
    if (size != node.size || size == 0) return set_size(node, size, false);
    node.pages.remove(size, never);
    mark_modified(node, wall_time());
    store_attributes(node);
    return 0;
}

long allocate_content(inode& node, int mode, long offset, long bytes) {
    const long end = offset + bytes;
    if (end > file_bytes_max) return -EFBIG;
    const long size = has(mode, FALLOC_FL_KEEP_SIZE) ? node.size : std::max(node.size, end);
    const bool erases = has(mode, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE);
    if (size > node.size) TRY(check_size(size));
    if (size > node.size && has(node.seals, F_SEAL_GROW)) return -EPERM;
    if (erases && has(node.seals, write_seals)) return -EPERM;
    TRY(prepare_change(node));
    if (erases) TRY(punch_hole(node, offset, end, has(mode, FALLOC_FL_ZERO_RANGE)));
    if (has(mode, FALLOC_FL_PUNCH_HOLE)) return 0;
    if (size > node.size || node.pages.next_hole(offset) < end) TRY(set_size(node, size, true));
    node.pages.add(offset, end);
    if (node.is_on_disk())
        send(protocol::preallocate{node.number,
                                   has(mode, FALLOC_FL_KEEP_SIZE) ? 0 : as<std::uint64_t>(end)});
    return 0;
}

long seek_content(inode& node, long offset, int whence) {
    if (offset < 0 || offset >= node.size) return -ENXIO;
    if (node.has_unknown_holes) TRY(open_content(node));
    // Linux may report a hole as data, but never the reverse.
    if (node.has_unseen_stores || node.tracker != nullptr)
        return whence == SEEK_DATA ? offset : node.size;
    if (whence == SEEK_HOLE) return std::min(node.pages.next_hole(offset), node.size);
    const long data = node.pages.next_data(offset);
    return data < node.size ? data : -ENXIO;
}

}  // namespace partita::guest::tree
