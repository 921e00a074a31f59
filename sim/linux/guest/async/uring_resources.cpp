#include "uring_resources.hpp"

#include <algorithm>
#include <bit>

#include "../files/descriptor_table.hpp"
#include "../memory/address_space.hpp"
#include "../tree/mounts.hpp"

namespace partita::guest::async {
namespace {

/// A buffer's id has 16 bits.
constexpr std::size_t group_buffers_max = 1 << 16;

/// Returns null for -1. A ring cannot be registered, because it could then keep itself open.
result<std::shared_ptr<description>> file_to_register(int number) {
    if (number == -1) return std::shared_ptr<description>();
    const descriptor_table::entry* const slot = this_process().descriptors->find(number);
    if (slot == nullptr || has(slot->target->flags, O_PATH) ||
        slot->target->kind == description::category::ring)
        return -EBADF;
    return slot->target;
}

/// Linux pins only writable memory, and no shared mapping of a file on a disk.
bool can_pin(long address, long bytes) {
    const address_space& memory = *this_process().memory;
    for (const long end = address + bytes; address < end;) {
        const auto it = memory.find(address);
        if (it == memory.ranges().end() || !has(it->second.protection, PROT_WRITE)) return false;
        const mapping& range = it->second;
        if (range.is_shared() && range.source->file &&
            range.source->file->status.st_dev == tree::root_entry()->node->system.device)
            return false;
        address = range.end;
    }
    return true;
}

result<iovec> buffer_to_register(user<iovec> pointer) {
    constexpr std::size_t buffer_bytes_max = 1 << 30;
    const iovec part = TRY(pointer.read());
    if (part.iov_base == nullptr && part.iov_len == 0) return part;
    const auto address = as<long>(part.iov_base);
    if (part.iov_len == 0 || part.iov_len > buffer_bytes_max || address <= 0 ||
        address >= kernel_address || !can_pin(address, as<long>(part.iov_len)))
        return -EFAULT;
    return part;
}

}  // namespace

// ---- files ----

long registered_files::create(user<int> numbers, unsigned count) {
    if (!entries_.empty()) return -EBUSY;
    if (count == 0) return -EINVAL;
    if (count > descriptors_max || count > this_process().limits[RLIMIT_NOFILE].rlim_cur)
        return -EMFILE;
    std::vector<std::shared_ptr<description>> entries(count);
    for (std::size_t index = 0; index < count && !numbers.is_null(); ++index) {
        int number = 0;
        TRY(copy_from_user(&number, (numbers + index).address, sizeof number));
        entries[index] = TRY(file_to_register(number));
    }
    entries_ = std::move(entries);
    return 0;
}

long registered_files::destroy() { return std::exchange(entries_, {}).empty() ? -ENXIO : 0; }

long registered_files::update(unsigned first, user<int> numbers, unsigned count) {
    if (first + count < first) return -EOVERFLOW;
    if (entries_.empty()) return -ENXIO;
    if (first + count > entries_.size()) return -EINVAL;
    const auto update_one = [&](unsigned index) -> long {
        const int number = TRY((numbers + index).read());
        if (number == IORING_REGISTER_FILES_SKIP) return 0;
        entries_[first + index].reset();
        entries_[first + index] = TRY(file_to_register(number));
        return 0;
    };
    for (unsigned index = 0; index < count; ++index) {
        if (const long error = update_one(index); error != 0) return index != 0 ? index : error;
    }
    return count;
}

result<std::shared_ptr<description>> registered_files::find(unsigned index) const {
    if (index >= entries_.size() || !entries_[index]) return -EBADF;
    return entries_[index];
}

long registered_files::install(unsigned slot, std::shared_ptr<description> target) {
    if (slot == IORING_FILE_INDEX_ALLOC) {
        const auto empty = std::ranges::find(entries_, nullptr);
        if (empty == entries_.end()) return -ENFILE;
        *empty = std::move(target);
        return empty - entries_.begin();
    }
    if (entries_.empty()) return -ENXIO;
    if (slot > entries_.size()) return -EINVAL;
    entries_[slot - 1] = std::move(target);
    return 0;
}

long registered_files::close(unsigned index) {
    if (entries_.empty()) return -ENXIO;
    if (index >= entries_.size()) return -EINVAL;
    return std::exchange(entries_[index], nullptr) ? 0 : -EBADF;
}

// ---- buffers ----

long registered_buffers::create(user<iovec> parts, unsigned count) {
    constexpr unsigned buffers_max = 1 << 14;
    if (!entries_.empty()) return -EBUSY;
    if (count == 0 || count > buffers_max) return -EINVAL;
    std::vector<iovec> entries(count);
    for (std::size_t index = 0; index < count && !parts.is_null(); ++index)
        entries[index] = TRY(buffer_to_register(parts + index));
    entries_ = std::move(entries);
    return 0;
}

long registered_buffers::destroy() { return std::exchange(entries_, {}).empty() ? -ENXIO : 0; }

long registered_buffers::update(unsigned first, user<iovec> parts, unsigned count) {
    if (first + count < first) return -EOVERFLOW;
    if (entries_.empty()) return -ENXIO;
    if (first + count > entries_.size()) return -EINVAL;
    for (unsigned index = 0; index < count; ++index) {
        result<iovec> part = buffer_to_register(parts + index);
        if (!part.ok()) return index != 0 ? long{index} : part.error();
        entries_[first + index] = *part;
    }
    return count;
}

long registered_buffers::check(unsigned index, const iovec& range) const {
    if (index >= entries_.size() || entries_[index].iov_base == nullptr) return -EFAULT;
    const iovec& whole = entries_[index];
    const auto offset = as<std::size_t>(range.iov_base) - as<std::size_t>(whole.iov_base);
    return offset <= whole.iov_len && range.iov_len <= whole.iov_len - offset ? 0 : -EFAULT;
}

// ---- provided buffers ----

long provided_buffers::provide(std::uint16_t group, io_uring_buf first, unsigned count) {
    buffer_group& target = groups_[group];
    if (!target.ring.is_null()) return -EINVAL;
    if (target.list.size() + count > group_buffers_max) return -EOVERFLOW;
    for (; count > 0; --count, ++first.bid, first.addr += first.len) target.list.push_back(first);
    return 0;
}

long provided_buffers::remove(std::uint16_t group, unsigned count) {
    const auto it = groups_.find(group);
    if (it == groups_.end()) return -ENOENT;
    if (!it->second.ring.is_null()) return -EINVAL;
    std::deque<io_uring_buf>& list = it->second.list;
    const long removed = std::min<long>(count, std::ssize(list));
    list.erase(list.begin(), list.begin() + removed);
    return removed;
}

long provided_buffers::add_ring(const io_uring_buf_reg& request) {
    const auto address = as<long>(request.ring_addr);
    if (address <= 0 || address >= kernel_address) return -EFAULT;
    if (address % page_bytes != 0 ||
        std::bit_floor(request.ring_entries) != std::max(request.ring_entries, 1U) ||
        request.ring_entries >= group_buffers_max)
        return -EINVAL;
    if (!this_process().memory->is_mapped(address,
                                          as<long>(request.ring_entries * sizeof(io_uring_buf))))
        return -EFAULT;
    buffer_group& target = groups_[request.bgid];
    if (!target.ring.is_null() || !target.list.empty()) return -EEXIST;
    target.ring = {address};
    target.mask = as<std::uint16_t>(request.ring_entries - 1);
    return 0;
}

long provided_buffers::remove_ring(std::uint16_t group) {
    const auto it = groups_.find(group);
    if (it == groups_.end()) return -ENOENT;
    if (it->second.ring.is_null()) return -EINVAL;
    groups_.erase(it);
    return 0;
}

result<io_uring_buf> provided_buffers::next(std::uint16_t group) const {
    const auto it = groups_.find(group);
    if (it == groups_.end()) return -ENOBUFS;
    const buffer_group& source = it->second;
    if (source.ring.is_null()) {
        if (source.list.empty()) return -ENOBUFS;
        return source.list.front();
    }
    // The tail is in the reserved field of the first entry.
    if (TRY(source.ring.read()).resv == source.head) return -ENOBUFS;
    return (source.ring + (source.head & source.mask)).read();
}

void provided_buffers::consume(std::uint16_t group) {
    buffer_group& source = groups_[group];
    if (!source.ring.is_null()) ++source.head;
    if (!source.list.empty()) source.list.pop_front();
}

}  // namespace partita::guest::async
