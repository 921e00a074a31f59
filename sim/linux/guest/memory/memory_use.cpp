#include "memory_use.hpp"

#include <algorithm>
#include <set>

#include <protocol/machine_records.hpp>

#include "../base/heap.hpp"
#include "../base/user_memory.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "address_space.hpp"

namespace partita::guest {
namespace {

struct memory_use_state {
    long calls = 0;
    bool is_reported = false;
};
constinit shared_state<memory_use_state> memory_use;

/// A peak can end with a call that frees memory, and can last through one that waits. A fork needs
/// the figure that its child inherits.
bool needs_measurement(long call) {
    constexpr long calls_per_measurement = 64;
    constexpr std::array<long, 25> calls{SYS_mmap,
                                         SYS_munmap,
                                         SYS_brk,
                                         SYS_madvise,
                                         SYS_mremap,
                                         SYS_exit_group,
                                         SYS_execve,
                                         SYS_fork,
                                         SYS_clone,
                                         SYS_nanosleep,
                                         SYS_clock_nanosleep,
                                         SYS_pause,
                                         SYS_poll,
                                         SYS_ppoll,
                                         SYS_select,
                                         SYS_pselect6,
                                         SYS_epoll_wait,
                                         SYS_epoll_pwait,
                                         SYS_futex,
                                         SYS_accept,
                                         SYS_accept4,
                                         SYS_recvfrom,
                                         SYS_wait4,
                                         SYS_rt_sigsuspend,
                                         SYS_rt_sigtimedwait};
    return ++memory_use->calls % calls_per_measurement == 0 || std::ranges::count(calls, call) != 0;
}

long touched_bytes_in(long start, long end) {
    std::array<unsigned char, page_bytes> pages{};
    long count = 0;
    for (; start < end; start += std::ssize(pages) * page_bytes) {
        const long size = std::min(std::ssize(pages), (end - start) / page_bytes);
        if (real(SYS_mincore, start, size * page_bytes, pages.data()) != 0) break;
        count += std::count_if(pages.begin(), pages.begin() + size, [](auto it) { return it & 1; });
    }
    return count * page_bytes;
}

/// Leaves out the shadow memory of a sanitizer, which is too large to scan.
/// Requires: the memory is in this real process.
long touched_bytes_of(const address_space& memory) {
    long bytes = 0;
    for (const auto& [start, range] : memory.ranges()) {
        const bool is_anonymous = !range.source || !range.source->content;
        if (is_anonymous && has(range.protection, PROT_WRITE) && !memory.layout().is_shadow(start))
            bytes += touched_bytes_in(start, range.end);
    }
    return bytes;
}

/// Shared memory that belongs to no file. All processes see the same pages of it.
long shared_bytes_of(const address_space& memory) {
    long bytes = 0;
    for (const auto& [start, range] : memory.ranges()) {
        if (range.is_shared() && !range.source->file && has(range.protection, PROT_WRITE))
            bytes += touched_bytes_in(start, range.end);
    }
    return bytes;
}

/// A child shares what it has inherited with its parent, so only its growth counts.
long private_bytes_of_machine() {
    std::set<std::uint64_t> counted;
    long bytes = 0;
    for (const auto& [id, each] : all_processes()) {
        if (each.memory && counted.insert(each.memory->identity()).second)
            bytes += std::max(each.memory->touched_bytes - each.memory->inherited_bytes, 0L);
    }
    return bytes;
}

}  // namespace

/// What the real kernel has in memory depends on snapshots, huge pages and swapping. The content of
/// a page does not, so anonymous memory counts as untouched while it has only zeros.
bool is_resident(const address_space& memory, long page) {
    const auto& [start, range] = *memory.find(page);
    const mapping_source* const source = range.source.get();
    const bool is_file = source != nullptr && source->inode != 0;
    if (is_file || range.is_populated) return true;
    std::array<long, page_bytes / sizeof(long)> words{};
    const auto has_data = [&] { return std::ranges::count(words, 0) != std::ssize(words); };
    if (source != nullptr && source->content) {
        real(SYS_pread64, **source->content, words.data(), page_bytes, range.offset + page - start);
        return has_data();
    }
    const bool was_touched = touched_bytes_in(page, page + page_bytes) != 0;
    if (copy_from_user(words.data(), page, page_bytes) != 0) return false;
    if (has_data()) return true;
    // The read must not count against the node's memory.
    if (!was_touched) real(SYS_madvise, page, page_bytes, MADV_DONTNEED);
    return false;
}

void check_memory_use(const thread& self) {
    if (!self.owner->memory || memory_use->is_reported || !needs_measurement(self.call.number))
        return;
    process& owner = *self.owner;
    owner.memory->touched_bytes = touched_bytes_of(*owner.memory);
    if (private_bytes_of_machine() + shared_bytes_of(*owner.memory) <= machine().memory_bytes_max)
        return;
    memory_use->is_reported = true;
    send(protocol::memory_exceeded{}, owner.name);
}

}  // namespace partita::guest
