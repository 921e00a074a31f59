#include "address_space.hpp"

#include <sys/resource.h>

#include "../base/heap.hpp"

namespace partita::guest {
namespace {

constexpr long address_min = 0x10000;  // mmap_min_addr

constinit shared_state<std::uint64_t> memory_objects;

bool is_of_program(long address, long bytes) {
    return address >= 0 && bytes >= 0 && bytes <= kernel_address - address;
}

bool exceeds_limit(long total_bytes) {
    return as<rlim_t>(total_bytes) > this_process().limits[RLIMIT_AS].rlim_cur;
}

/// The program must not see the limits of the real computer. Its own have been checked before.
long check_real_memory(long outcome) {
    if (outcome != -ENOMEM) return outcome;
    for (const int resource : {RLIMIT_AS, RLIMIT_DATA}) {
        rlimit limit{};
        real(SYS_getrlimit, resource, &limit);
        if (limit.rlim_cur != RLIM_INFINITY) end_with(shortage::memory);
    }
    return outcome;
}

/// Other flags would make the result depend on the real machine, or only cost time.
long map_real(long address, const map_request& request) {
    const bool is_shared = has(request.flags, MAP_SHARED);
    const int flags = (is_shared ? MAP_SHARED : MAP_PRIVATE) | MAP_FIXED | MAP_NORESERVE;
    real_file* const file = request.source ? request.source->content.get() : nullptr;
    if (file == nullptr)
        return real(SYS_mmap, address, request.bytes, request.protection, flags | MAP_ANONYMOUS,
                    -1);
    return real(SYS_mmap, address, request.bytes, request.protection, flags, file->for_mapping(),
                request.offset);
}

}  // namespace

std::uint64_t new_memory_object() { return ~++*memory_objects; }

address_space::address_space() : identity_(new_memory_object()) {}

address_space::address_space(const address_space& parent)
    : stubs(parent.stubs),
      covered(parent.covered),
      touched_bytes(parent.touched_bytes),
      inherited_bytes(parent.touched_bytes),
      arguments(parent.arguments),
      environment(parent.environment),
      auxiliary_vector(parent.auxiliary_vector),
      first_stack_pointer(parent.first_stack_pointer),
      has_sanitizer_thread(parent.has_sanitizer_thread),
      ranges_(parent.ranges_),
      total_bytes_(parent.total_bytes_),
      layout_(parent.layout_),
      next_address_(parent.next_address_),
      break_(parent.break_),
      identity_(new_memory_object()) {}

void address_space::set_layout(const memory_layout& layout) {
    GUEST_ASSERT(ranges_.empty());
    layout_ = layout;
    next_address_ = layout.stack_top;
    break_ = layout.break_start();
}

// ---- the list of ranges ----

address_space::iterator address_space::find(long address) const {
    auto it = ranges_.upper_bound(address);
    if (it == ranges_.begin()) return ranges_.end();
    return (--it)->second.end > address ? it : ranges_.end();
}

bool address_space::is_mapped(long address, long bytes) const {
    for (const long end = address + bytes; address < end;) {
        const auto it = find(address);
        if (it == ranges_.end()) return false;
        address = it->second.end;
    }
    return true;
}

bool address_space::is_free(long address, long bytes) const {
    return address >= address_min && find_gap(address, bytes) == address;
}

/// Returns the first free range at or above the address, or -ENOMEM.
long address_space::find_gap(long address, long bytes) const {
    if (const auto it = find(address); it != ranges_.end()) address = it->second.end;
    for (auto it = ranges_.lower_bound(address); it != ranges_.end() && it->first - address < bytes;
         ++it)
        address = it->second.end;
    return is_of_program(address, bytes) ? address : -ENOMEM;
}

void address_space::split_at(long address) {
    const auto it = find(address);
    if (it == ranges_.end() || it->first == address) return;
    mapping upper = it->second;
    upper.offset += address - it->first;
    ranges_[it->first].end = address;
    ranges_.emplace(address, std::move(upper));
}

/// Joins the two ranges that meet at the address if they are alike, as a growing heap makes many.
void address_space::merge_at(long address) {
    const auto upper = ranges_.find(address);
    if (upper == ranges_.end() || upper == ranges_.begin()) return;
    auto& [start, lower] = *std::prev(upper);
    const mapping& next = upper->second;
    if (lower.end != address || lower.protection != next.protection ||
        lower.on_fork != next.on_fork || lower.is_populated != next.is_populated ||
        lower.source != next.source ||
        (lower.source && lower.offset + (address - start) != next.offset))
        return;
    lower.end = next.end;
    ranges_.erase(upper);
}

/// Applies merge_at() to both ends of the range, and to each boundary between them.
void address_space::merge_within(long address, long bytes) {
    for (auto it = ranges_.lower_bound(address);
         it != ranges_.end() && it->first <= address + bytes;)
        merge_at((it++)->first);
}

void address_space::forget(long address, long bytes) {
    split_at(address);
    split_at(address + bytes);
    for (auto it = ranges_.lower_bound(address); it != ranges_.end() && it->first < address + bytes;
         it = ranges_.erase(it))
        total_bytes_ -= it->second.end - it->first;
}

void address_space::remember(long address, const mapping& range) {
    forget(address, range.end - address);
    ranges_.emplace(address, range);
    total_bytes_ += range.end - address;
    if (has(range.protection, PROT_EXEC)) breakpoint_version = 0;
    if (has(range.protection, PROT_EXEC) && range.source)
        covered.has_new_code = has_uncontrolled_code = true;
    merge_at(range.end);
    merge_at(address);
}

// ---- changes ----

/// Addresses ascend, and are used again only after the whole space has been used once.
long address_space::choose_address(const map_request& request) {
    constexpr long low_area_start = 1L << 30;  // of MAP_32BIT
    if (has(request.flags, MAP_FIXED | MAP_FIXED_NOREPLACE)) {
        if (request.address % page_bytes != 0) return -EINVAL;
        if (!is_of_program(request.address, request.bytes)) return -ENOMEM;
        if (request.address < address_min) return -EPERM;
        if (has(request.flags, MAP_FIXED_NOREPLACE) && !is_free(request.address, request.bytes))
            return -EEXIST;
        return request.address;
    }
    const long hint = request.address & -page_bytes;
    if (is_free(hint, request.bytes)) return hint;
    if (has(request.flags, processor::low_address_flag)) {
        const long address = TRY(find_gap(low_area_start, request.bytes));
        return address + request.bytes <= 2 * low_area_start ? address : -ENOMEM;
    }
    for (const long start : {next_address_, layout_.stack_top}) {
        const long address = find_gap(start, request.bytes);
        if (address < 0 || address + request.bytes > layout_.mapping_end) continue;
        next_address_ = address + request.bytes;
        return address;
    }
    return find_gap(layout_.spare_start, request.bytes);
}

bool address_space::exceeds_data_limit(long address, long bytes) const {
    const rlim_t limit = this_process().limits[RLIMIT_DATA].rlim_cur;
    if (limit == RLIM_INFINITY) return false;
    long total = bytes;
    for (const auto& [start, range] : ranges_) {
        const bool is_stack = range.end == layout_.stack_top;
        if (is_stack || range.is_shared() || !has(range.protection, PROT_WRITE)) continue;
        const long overlap = std::min(range.end, address + bytes) - std::max(start, address);
        total += range.end - start - std::max(overlap, 0L);
    }
    return as<rlim_t>(total) > limit;
}

long address_space::map(const map_request& request) {
    if (!has(request.flags, MAP_FIXED) && exceeds_limit(total_bytes_ + request.bytes))
        return -ENOMEM;
    const long address = TRY(choose_address(request));
    const bool is_data = has(request.protection, PROT_WRITE) && !has(request.flags, MAP_SHARED);
    if (is_data && exceeds_data_limit(address, request.bytes)) return -ENOMEM;
    // Linux refuses what exceeds memory and swap. A fixed bound replaces that of the real machine.
    constexpr long reserved_bytes_max = 64L << 30;
    if (is_data && !has(request.flags, MAP_NORESERVE) && request.bytes > reserved_bytes_max)
        return -ENOMEM;
    stubs.give_way(address, request.bytes);
    TRY(check_real_memory(map_real(address, request)));
    remember(address, {.end = address + request.bytes,
                       .protection = request.protection,
                       .is_populated = has(request.flags, MAP_POPULATE | MAP_LOCKED),
                       .offset = request.offset,
                       .source = request.source});
    return address;
}

long address_space::unmap(long address, long bytes) {
    if (!is_of_program(address, bytes)) return -EINVAL;
    stubs.give_way(address, bytes);
    TRY(real(SYS_munmap, address, bytes));
    forget(address, bytes);
    return 0;
}

long address_space::protect(long address, long bytes, int protection) {
    if (!is_of_program(address, bytes) || !is_mapped(address, bytes)) return -ENOMEM;
    split_at(address);
    split_at(address + bytes);
    const auto first = ranges_.lower_bound(address);
    const auto last = ranges_.lower_bound(address + bytes);
    for (auto it = first; it != last; ++it) {
        if (has(protection, PROT_WRITE) && it->second.is_shared() && !it->second.source->may_write)
            return -EACCES;
    }
    const bool is_data = has(protection, PROT_WRITE) && first != last && !first->second.is_shared();
    if (is_data && exceeds_data_limit(address, bytes)) return -ENOMEM;
    TRY(check_real_memory(real(SYS_mprotect, address, bytes, protection)));
    if (has(protection, PROT_EXEC)) breakpoint_version = 0;
    for (auto it = first; it != last; ++it) {
        mapping& range = it->second;
        range.protection = protection;
        if (has(protection, PROT_EXEC) && range.source)
            covered.has_new_code = has_uncontrolled_code = true;
        if (has(protection, PROT_WRITE) && range.is_shared() && range.source->file)
            range.source->file->allow_stores();
    }
    merge_within(address, bytes);
    return 0;
}

long address_space::remap(long address, long bytes, long new_bytes, int flags, long target) {
    const auto it = find(address);
    if (it == ranges_.end() || bytes > it->second.end - address) return -EFAULT;
    if (exceeds_limit(total_bytes_ + new_bytes - bytes)) return -ENOMEM;
    mapping moved = it->second;
    moved.offset += address - it->first;
    if (has(moved.protection, PROT_EXEC)) stubs.remove();  // their jumps are relative
    stubs.give_way(address, new_bytes);
    const bool fits = new_bytes <= bytes || is_free(address + bytes, new_bytes - bytes);
    if (!has(flags, MREMAP_FIXED | MREMAP_DONTUNMAP) && fits) {
        target = TRY(check_real_memory(real(SYS_mremap, address, bytes, new_bytes, 0)));
    } else {
        if (!has(flags, MREMAP_MAYMOVE)) return -ENOMEM;
        const int placement = has(flags, MREMAP_FIXED) ? MAP_FIXED : 0;
        target = TRY(choose_address(
            {.address = placement != 0 ? target : 0, .bytes = new_bytes, .flags = placement}));
        stubs.give_way(target, new_bytes);
        TRY(check_real_memory(
            real(SYS_mremap, address, bytes, new_bytes, flags | MREMAP_FIXED, target)));
    }
    if (!has(flags, MREMAP_DONTUNMAP)) forget(address, bytes);
    moved.end = target + new_bytes;
    remember(target, moved);
    return target;
}

/// The real kernel does not get this advice, because each trial is a fork too.
long address_space::set_fork_advice(long address, long bytes, mapping::fork_advice advice) {
    split_at(address);
    split_at(address + bytes);
    for (auto it = ranges_.lower_bound(address); it != ranges_.end() && it->first < address + bytes;
         ++it) {
        if (advice == mapping::fork_advice::wipe && it->second.is_shared()) return -EINVAL;
        it->second.on_fork = advice;
    }
    merge_within(address, bytes);
    return 0;
}

void address_space::set_populated(long address, long bytes, bool is_populated) {
    split_at(address);
    split_at(address + bytes);
    for (auto it = ranges_.lower_bound(address); it != ranges_.end() && it->first < address + bytes;
         ++it)
        it->second.is_populated = is_populated;
    merge_within(address, bytes);
}

void address_space::apply_fork_advice() {
    for (auto it = ranges_.begin(); it != ranges_.end();) {
        const auto& [address, range] = *it++;
        if (range.on_fork == mapping::fork_advice::wipe)
            real(SYS_madvise, address, range.end - address, MADV_DONTNEED);
        if (range.on_fork == mapping::fork_advice::leave_out) unmap(address, range.end - address);
    }
}

void address_space::map_shared_again() const {
    for (const auto& [address, range] : ranges_) {
        if (!range.is_shared() || !range.source->content->is_in_memory()) continue;
        const long outcome = map_real(address, {.bytes = range.end - address,
                                                .protection = range.protection,
                                                .flags = MAP_SHARED,
                                                .offset = range.offset,
                                                .source = range.source});
        if (outcome != address) end_with(shortage::memory);
    }
}

long address_space::set_break(long address) {
    const long break_start = layout_.break_start();
    if (address < break_start || address >= layout_.stack_top ||
        as<rlim_t>(address - break_start) > this_process().limits[RLIMIT_DATA].rlim_cur)
        return break_;
    const long end = whole_pages(break_);
    const long growth = whole_pages(address) - end;
    if (growth < 0) unmap(end + growth, -growth);
    if (growth <= 0 ||
        map({.address = end, .bytes = growth, .flags = MAP_PRIVATE | MAP_FIXED_NOREPLACE}) > 0)
        break_ = address;
    return break_;
}

}  // namespace partita::guest
