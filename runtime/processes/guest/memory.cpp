// The program's address space. The real kernel maps the memory, at addresses chosen here.

#include "files.hpp"

namespace partita::guest {
namespace {

constexpr long break_start = stack_top - (1L << 36);
long program_break = break_start;
long next_address = stack_top;

long whole_pages(long size) { return (size + page_bytes - 1) & -page_bytes; }

bool is_of_program(long address, long size) {
    return address >= 0 && size >= 0 && size <= kernel_address - address;
}

/// std::random_device uses the rdseed instruction, which cannot be trapped, if the processor's
/// vendor is Intel or AMD. Changes these names in the library's code, so that it asks the kernel.
void hide_hardware_entropy(long address, long size, int protection) {
    real(SYS_mprotect, address, size, PROT_READ | PROT_WRITE);
    const std::string_view code(as<const char*>(address), as<std::size_t>(size));
    for (const char* vendor : {"Genu", "Auth"}) {
        for (auto index = code.find(vendor); index != code.npos; index = code.find(vendor, index))
            as<char*>(address)[index] = '-';
    }
    real(SYS_mprotect, address, size, protection);
}

long map_descriptor(long address, long size, int protection, int flags, int number, long offset) {
    const bool is_shared = (flags & MAP_SHARED) != 0;
    if ((flags & MAP_ANONYMOUS) != 0 ||
        description_of<open_file>(number, ENODEV).path == "/dev/zero") {
        if (is_shared) leave_snapshot();
        return map_memory(address, size, protection, flags | MAP_ANONYMOUS);
    }
    const auto& file = description_of<open_file>(number, ENODEV);
    if (is_shared && (protection & PROT_WRITE) != 0) {
        if (file.node->number == 0 || (file.flags & O_ACCMODE) != O_RDWR) return -EACCES;
        report_limit("writes to a file through mmap; a crash loses these changes, even if synced");
    }
    address =
        map_memory(address, size, protection, flags & ~MAP_POPULATE, file.node->content, offset);
    if (address > 0 && (protection & PROT_EXEC) != 0 && file.path.ends_with("/libstdc++.so.6"))
        hide_hardware_entropy(address, std::min(size, file.node->status.st_size - offset),
                              protection);
    return address;
}

long remap(long address, long size, long new_size, int flags, long target) {
    if (!is_of_program(address, size)) return -EINVAL;
    if ((flags & MREMAP_FIXED) == 0) {
        const long result = real(SYS_mremap, address, size, new_size, 0);
        if (result != -ENOMEM || (flags & MREMAP_MAYMOVE) == 0) return result;
        target = map_memory(0, new_size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS);
    }
    if (!is_of_program(target, new_size)) return -ENOMEM;
    return real(SYS_mremap, address, size, new_size, flags | MREMAP_FIXED, target);
}

long set_break(long address) {
    if (address < break_start || address >= stack_top) return program_break;
    const long end = whole_pages(program_break);
    const long growth = whole_pages(address) - end;
    if (growth < 0) real(SYS_munmap, end + growth, -growth);
    if (growth <= 0 || map_memory(end, growth, PROT_READ | PROT_WRITE,
                                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE) > 0)
        program_break = address;
    return program_break;
}

/// Other advice is a hint. MADV_DONTFORK is ignored, because each trial is a fork.
long advise(long address, long size, int advice) {
    if (!is_of_program(address, size) || advice == MADV_WIPEONFORK) return -EINVAL;
    const bool discards = advice == MADV_DONTNEED || advice == MADV_FREE;
    return discards ? real(SYS_madvise, address, size, MADV_DONTNEED) : 0;
}

}  // namespace

long map_memory(long address, long size, int protection, int flags, long file, long offset) {
    if ((flags & MAP_HUGETLB) != 0) return -ENOMEM;
    const auto map_at = [&](long start, int placement) {
        if (!is_of_program(start, size)) return long{-ENOMEM};
        return real(SYS_mmap, start, size, protection, flags | placement, file, offset);
    };
    if ((flags & (MAP_FIXED | MAP_FIXED_NOREPLACE)) != 0) return map_at(address, 0);
    if ((flags & MAP_32BIT) != 0) refuse("is not simulated with MAP_32BIT", SYS_mmap);
    constexpr long address_min = 0x10000;
    long result = address >= address_min ? map_at(address & -page_bytes, MAP_FIXED_NOREPLACE) : -1;
    for (long step = page_bytes; result < 0; step *= 2) {
        result = map_at(next_address, MAP_FIXED_NOREPLACE);
        if (result < 0 && result != -EEXIST) break;
        next_address += result < 0 ? step : whole_pages(size);
    }
    return result;
}

void clear_memory() {
    real(SYS_munmap, 0, kernel_address);
    program_break = break_start;
    next_address = stack_top;
}

void add_memory_calls() {
    on(SYS_execve, execute);
    on(SYS_mmap, map_descriptor);
    on(SYS_mremap, remap);
    on(SYS_brk, set_break);
    on(SYS_madvise, advise);
    on({SYS_munmap, SYS_mprotect, SYS_msync}, [](long address, long size, int flags) {
        if (!is_of_program(address, size)) return long{-EINVAL};
        return real(this_thread().registers[REG_RAX], address, size, flags);
    });
}

}  // namespace partita::guest
