#pragma once

#include <cstddef>

namespace partita::detail {

/// Prefetches a memory range. Never faults, even for an invalid address.
inline void prefetch(const void* memory, std::size_t bytes) {
    constexpr std::size_t line_bytes = 64;
    for (std::size_t offset = 0; offset < bytes; offset += line_bytes) {
        __builtin_prefetch(static_cast<const char*>(memory) + offset);
    }
}

}  // namespace partita::detail
