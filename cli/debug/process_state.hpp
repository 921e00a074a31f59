#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <partita/processes/inspection.hpp>

/// What core files and gdb's protocol both need to know about x86-64 Linux.
namespace partita::cli {

inline constexpr std::uint64_t code_segment = 0x33;
inline constexpr std::uint64_t stack_segment = 0x2b;

/// Appends the lowest bytes of the number, the least significant first.
inline void append_number(std::string& bytes, std::uint64_t number, std::size_t size = 8) {
    for (; size > 0; --size, number >>= 8) bytes += static_cast<char>(number);
}

/// Without the entry for the vDSO, which is code of the guest kernel and has no symbols.
inline std::string auxiliary_vector_of(const inspected_process& process) {
    constexpr std::size_t entry_bytes = 16;
    constexpr char vdso_key = 33;  // AT_SYSINFO_EHDR
    std::string entries;
    const std::string_view all = process.auxiliary_vector;
    for (std::size_t offset = 0; offset < all.size(); offset += entry_bytes) {
        if (all[offset] != vdso_key) entries += all.substr(offset, entry_bytes);
    }
    return entries;
}

}  // namespace partita::cli
