#include "code_changes.hpp"

#include <fcntl.h>

#include <processor/guest.hpp>

#include "../base/real_file.hpp"
#include "../base/user_memory.hpp"

namespace partita::guest {
namespace {

/// Writes as a debugger does, for a computer that forbids writable code.
void force_write(long address, std::string_view bytes) {
    const long file = check_real_descriptor(real(SYS_openat, AT_FDCWD, "/proc/self/mem", O_WRONLY));
    const long count =
        file < 0 ? file : real(SYS_pwrite64, file, bytes.data(), bytes.size(), address);
    if (file >= 0) real(SYS_close, file);
    if (count != std::ssize(bytes))
        reach_limit(
            "unsupported computer: this system forbids the breakpoints that Partita puts into a "
            "program; allow writable code (MemoryDenyWriteExecute, or execmod in SELinux), or "
            "writes to /proc/self/mem");
}

bool try_write(long address, std::string_view bytes) {
    if (copy_to_user(address, bytes.data(), bytes.size()) != 0) return false;
    constexpr long line_bytes_min = 16;  // of a cache
    for (long line = address & -line_bytes_min; line < address + std::ssize(bytes);
         line += line_bytes_min)
        flush_code(line);
    return true;
}

}  // namespace

void write_code_bytes(long address, std::string_view bytes, int protection) {
    if (try_write(address, bytes)) return;
    const long page = address & -page_bytes;
    if (real(SYS_mprotect, page, page_bytes, protection | PROT_WRITE) != 0)
        return force_write(address, bytes);
    try_write(address, bytes);
    real(SYS_mprotect, page, page_bytes, protection);
}

void write_changing_code(long address, std::uint8_t byte) {
    const std::string_view bytes(as<const char*>(&byte), 1);
    if (try_write(address, bytes)) return;
    const auto& [start, range] = *this_process().memory->find(address);
    if (real(SYS_mprotect, start, range.end - start, range.protection | PROT_WRITE) != 0)
        return force_write(address, bytes);
    try_write(address, bytes);
}

}  // namespace partita::guest
