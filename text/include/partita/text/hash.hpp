#pragma once

#include <cstdint>
#include <string_view>

namespace partita {

/// 64-bit FNV-1a (Fowler, Noll, Vo). The digest of every name that crosses a process border, and of
/// every word of a site. `hash`: that of the letters before.
[[nodiscard]] constexpr std::uint64_t name_hash(std::string_view name,
                                                std::uint64_t hash = 0xcbf29ce484222325ULL) {
    for (const char letter : name) {
        hash = (hash ^ static_cast<unsigned char>(letter)) * 0x100000001b3ULL;
    }
    return hash;
}

/// 2^64 over the golden ratio, odd: what splitmix64 adds at every step.
inline constexpr std::uint64_t golden_step = 0x9e3779b97f4a7c15ULL;

/// One step of splitmix64 (Steele, Lea, Flood, OOPSLA 2014): every bit reaches every bit.
[[nodiscard]] constexpr std::uint64_t mix_bits(std::uint64_t bits) {
    bits += golden_step;
    bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9ULL;
    bits = (bits ^ (bits >> 27)) * 0x94d049bb133111ebULL;
    return bits ^ (bits >> 31);
}

}  // namespace partita
