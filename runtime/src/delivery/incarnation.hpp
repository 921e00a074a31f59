#pragma once

#include <cstdint>

namespace partita::detail {

/// Whether `claim` is a plausible incarnation for a peer, given this node's `own` and the peer's
/// `latest` known one (0: none). Incarnations count from 1 or are microseconds since 1970, and a
/// node supersedes one by a small step. A larger claim is bogus and could never be superseded.
[[nodiscard]] constexpr bool is_plausible_incarnation(std::uint64_t claim, std::uint64_t own,
                                                      std::uint64_t latest) {
    constexpr std::uint64_t lead_max = std::uint64_t{1} << 51;  // some 70 years
    constexpr std::uint64_t step = std::uint64_t{1} << 32;
    return claim <= own || claim - own <= lead_max || (claim > latest && claim - latest <= step);
}

}  // namespace partita::detail
