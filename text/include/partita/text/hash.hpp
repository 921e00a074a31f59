#pragma once

#include <cstdint>
#include <string_view>

namespace partita {

/// 64-bit FNV-1a (Fowler, Noll, Vo), used for names that cross process boundaries and for the words
/// of site labels. Pass the hash of a prefix as `hash` to continue it.
[[nodiscard]] constexpr std::uint64_t name_hash(std::string_view name,
                                                std::uint64_t hash = 0xcbf29ce484222325ULL) {
    for (const char byte : name) {
        hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3ULL;
    }
    return hash;
}

/// The increment of splitmix64: 2^64 divided by the golden ratio, odd.
inline constexpr std::uint64_t golden_step = 0x9e3779b97f4a7c15ULL;

/// One step of splitmix64 (Steele, Lea, Flood, OOPSLA 2014), with full avalanche.
[[nodiscard]] constexpr std::uint64_t mix_bits(std::uint64_t bits) {
    bits += golden_step;
    bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9ULL;
    bits = (bits ^ (bits >> 27)) * 0x94d049bb133111ebULL;
    return bits ^ (bits >> 31);
}

}  // namespace partita
