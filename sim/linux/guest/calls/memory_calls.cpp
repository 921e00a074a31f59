// mmap and the other calls that change a program's memory.

#include <linux/membarrier.h>

#include <algorithm>

#include <processor/guest.hpp>

#include "../async/uring.hpp"
#include "../files/descriptor_table.hpp"
#include "../host/link.hpp"
#include "../memory/address_space.hpp"
#include "../memory/futex.hpp"
#include "../memory/ipc.hpp"
#include "../memory/memory_use.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

constexpr int all_protections = PROT_READ | PROT_WRITE | PROT_EXEC;

address_space& own_memory() { return *this_process().memory; }

/// Returns the length in whole pages.
long checked_length(long address, std::size_t size) {
    if (address % page_bytes != 0) return -EINVAL;
    return size > as<std::size_t>(kernel_address) ? -ENOMEM : whole_pages(as<long>(size));
}

/// The same, and fails with -ENOMEM unless the whole range is mapped.
long mapped_length(long address, std::size_t size) {
    const long bytes = TRY(checked_length(address, size));
    return own_memory().is_mapped(address, bytes) ? bytes : -ENOMEM;
}

long map_anonymous(map_request request, bool may_write = true) {
    request.offset = 0;
    if (has(request.flags, MAP_SHARED)) {
        end_start();
        request.source = std::make_shared<mapping_source>(
            mapping_source{.name = "/dev/zero (deleted)",
                           .object = new_memory_object(),
                           .may_write = may_write,
                           .content = real_file::in_memory(request.bytes)});
    }
    return own_memory().map(request);
}

long map_description(map_request request, description& target) {
    if (auto* const ring = as_kind<async::uring>(target)) return ring->map(request);
    if (target.kind != description::category::file) return -ENODEV;
    const bool is_shared = has(request.flags, MAP_SHARED);
    const auto file = TRY(map_file(target, is_shared, has(request.protection, PROT_WRITE)));
    if (!file->content) return map_anonymous(request, file->may_write);
    const auto source =
        std::make_shared<mapping_source>(mapping_source{.name = file->path,
                                                        .inode = file->status.st_ino,
                                                        .file_bytes = file->status.st_size,
                                                        .content = file->content});
    if (is_shared) {
        source->object = file->object;
        source->may_write = file->may_write;
        source->file = file;
    }
    request.source = source;
    const long address = TRY(own_memory().map(request));
    if (has(request.protection, PROT_EXEC) && has(request.protection, PROT_READ) && !is_shared) {
        const long size = std::clamp(file->status.st_size - request.offset, 0L, request.bytes);
        adapt_library(file->path, {as<const char*>(address), as<std::size_t>(size)},
                      request.protection);
    }
    return address;
}

long map_memory(long address, std::size_t size, int protection, int flags, int number,
                long offset) {
    if (size == 0 || offset % page_bytes != 0 || !has(flags, MAP_SHARED | MAP_PRIVATE))
        return -EINVAL;
    // No huge pages are reserved, and the disk is not persistent memory.
    if (has(flags, MAP_HUGETLB)) return -ENOMEM;
    if ((flags & MAP_TYPE) == MAP_SHARED_VALIDATE && has(flags, MAP_SYNC)) return -EOPNOTSUPP;
    const map_request request{.address = address,
                              .bytes = TRY(checked_length(0, size)),
                              .protection = protection & all_protections,
                              .flags = flags,
                              .offset = offset};
    if (has(flags, MAP_ANONYMOUS)) return map_anonymous(request);
    return map_description(request, *TRY(description_of(number)));
}

long remap_memory(long address, std::size_t size, std::size_t new_size, int flags, long target) {
    if (new_size == 0 || has(flags, ~(MREMAP_MAYMOVE | MREMAP_FIXED | MREMAP_DONTUNMAP)) ||
        (has(flags, MREMAP_FIXED | MREMAP_DONTUNMAP) && !has(flags, MREMAP_MAYMOVE)))
        return -EINVAL;
    return own_memory().remap(address, TRY(checked_length(address, size)),
                              TRY(checked_length(0, new_size)), flags, target);
}

long sync_memory(long address, std::size_t size, int flags) {
    if (has(flags, ~(MS_SYNC | MS_ASYNC | MS_INVALIDATE)) ||
        (has(flags, MS_SYNC) && has(flags, MS_ASYNC)))
        return -EINVAL;
    const long end = address + TRY(mapped_length(address, size));
    while (has(flags, MS_SYNC) && address < end) {
        const auto& [start, range] = *own_memory().find(address);
        if (range.is_shared() && range.source->file) {
            TRY(range.source->file->sync(range.offset + address - start,
                                         std::min(end, range.end) - address));
        }
        address = range.end;
    }
    return 0;
}

long advise_memory(long address, std::size_t size, int advice) {
    using fork_advice = mapping::fork_advice;
    const long bytes = TRY(mapped_length(address, size));
    switch (advice) {
        case MADV_FREE:
            // Only the check is wanted: when the real kernel would discard the pages is not known.
            TRY(real(SYS_madvise, address, bytes, MADV_FREE));
            [[fallthrough]];
        case MADV_DONTNEED:
            own_memory().set_populated(address, bytes, false);
            return real(SYS_madvise, address, bytes, MADV_DONTNEED);
        case MADV_REMOVE:
            return real(SYS_madvise, address, bytes, MADV_REMOVE);
        case MADV_NOHUGEPAGE:
            // Sparse memory, such as that of a sanitizer, would otherwise be slow to copy.
            real(SYS_madvise, address, bytes, MADV_NOHUGEPAGE);
            return 0;
        case MADV_DONTFORK:
            return own_memory().set_fork_advice(address, bytes, fork_advice::leave_out);
        case MADV_WIPEONFORK:
            return own_memory().set_fork_advice(address, bytes, fork_advice::wipe);
        case MADV_DOFORK:
        case MADV_KEEPONFORK:
            return own_memory().set_fork_advice(address, bytes, fork_advice::copy);
        default:
            // The others of Linux 5.10 are hints.
            return (advice >= MADV_NORMAL && advice <= MADV_WILLNEED) ||
                           (advice >= MADV_MERGEABLE && advice <= MADV_PAGEOUT)
                       ? 0
                       : -EINVAL;
    }
}

long describe_residence(long address, std::size_t size, user<char> pages) {
    const auto count = as<std::size_t>(TRY(mapped_length(address, size)) / page_bytes);
    for (std::size_t index = 0; index < count; ++index) {
        const long page = address + as<long>(index) * page_bytes;
        TRY((pages + index).write(is_resident(own_memory(), page) ? 1 : 0));
    }
    return 0;
}

/// Nothing is swapped out, so a lock only makes its pages resident.
long lock_memory(long address, std::size_t size, bool populates) {
    const long start = address & -page_bytes;
    const long bytes = TRY(mapped_length(start, size + as<std::size_t>(address - start)));
    if (populates) own_memory().set_populated(start, bytes, true);
    return 0;
}

/// One thread runs at a time, so every barrier is complete.
long memory_barrier(int command, unsigned flags) {
    constexpr int commands =
        MEMBARRIER_CMD_GLOBAL | MEMBARRIER_CMD_GLOBAL_EXPEDITED |
        MEMBARRIER_CMD_REGISTER_GLOBAL_EXPEDITED | MEMBARRIER_CMD_PRIVATE_EXPEDITED |
        MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED | MEMBARRIER_CMD_PRIVATE_EXPEDITED_SYNC_CORE |
        MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE;
    if (flags != 0 || has(command, ~commands) || has(command, command - 1)) return -EINVAL;
    return command == MEMBARRIER_CMD_QUERY ? commands : 0;
}

}  // namespace

void add_memory_calls() {
    on(SYS_mmap, map_memory);
    on(SYS_mremap, remap_memory);
    on(SYS_munmap, [](long address, std::size_t size) -> long {
        const long bytes = checked_length(address, size);
        return bytes <= 0 ? -EINVAL : own_memory().unmap(address, bytes);
    });
    on(SYS_mprotect, [](long address, std::size_t size, int protection) -> long {
        if (has(protection, ~(all_protections | PROT_GROWSDOWN))) return -EINVAL;
        return own_memory().protect(address, TRY(checked_length(address, size)),
                                    protection & all_protections);
    });
    on(SYS_brk, [](long address) { return own_memory().set_break(address); });
    on(SYS_msync, sync_memory);
    on(SYS_madvise, advise_memory);
    on(SYS_mincore, describe_residence);
    on(SYS_membarrier, memory_barrier);
    on(SYS_mlock, [](long address, std::size_t size) { return lock_memory(address, size, true); });
    on(SYS_mlock2, [](long address, std::size_t size, int flags) -> long {
        return has(flags, ~MLOCK_ONFAULT) ? -EINVAL : lock_memory(address, size, flags == 0);
    });
    on(SYS_munlock,
       [](long address, std::size_t size) { return lock_memory(address, size, false); });
    on(SYS_mlockall, [](int flags) {
        const bool is_valid = has(flags, MCL_CURRENT | MCL_FUTURE) &&
                              !has(flags, ~(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT));
        return is_valid ? 0 : -EINVAL;
    });
    on(SYS_futex, futex);
    on(SYS_shmget, open_segment);
    on(SYS_shmat, attach_segment);
    on(SYS_shmdt, detach_segment);
    on(SYS_shmctl, control_segment);
    on(SYS_semget, open_semaphores);
    on(SYS_semtimedop, operate_semaphores);
    on(SYS_semop, [](int id, user<sembuf> list, unsigned count) {
        return operate_semaphores(id, list, count, {});
    });
    on(SYS_semctl, control_semaphores);
}

}  // namespace partita::guest
