#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include <partita/text/hash.hpp>

namespace partita {

/// Time as a node sees it, in nanoseconds since its clock's epoch. In simulation this is virtual
/// time and the epoch is the start of the trial.
struct node_clock {
    using duration = std::chrono::nanoseconds;
    using rep = duration::rep;
    using period = duration::period;
    using time_point = std::chrono::time_point<node_clock>;
    static constexpr bool is_steady = true;
};
using duration = node_clock::duration;
using time_point = node_clock::time_point;

/// Returns `start` + `delay`, saturating. Requires: delay >= 0. `start` may be negative on a clock
/// that is behind.
[[nodiscard]] constexpr time_point later(time_point start, duration delay) {
    const bool fits = start < time_point{} || delay <= time_point::max() - start;
    return fits ? start + delay : time_point::max();
}

/// Identifies a node by name, identically in every process. Names of up to eight ASCII characters
/// are stored inline and sort by length, then alphabetically (n2 before n10). Other names are
/// stored as a 63-bit digest. The default value is null.
class node_id {
   public:
    constexpr node_id() = default;
    explicit constexpr node_id(std::string_view name) : bits_(bits_of(name)) {}
    [[nodiscard]] static constexpr node_id from_bits(std::uint64_t bits) {
        node_id id;
        id.bits_ = bits;
        return id;
    }
    [[nodiscard]] constexpr std::uint64_t bits() const { return bits_; }
    /// Whether `bits` is a valid id. Use it to check external input.
    [[nodiscard]] static constexpr bool is_one(std::uint64_t bits) {
        const std::uint64_t length = bits >> 56;
        const std::uint64_t packed = bits << 8 >> 8;
        return bits >> 63 != 0 || (length <= 8 && packed >> (7 * length) == 0);
    }
    /// The name, or `#` and the digest for a long name unknown to this process (names.hpp).
    [[nodiscard]] std::string name() const;
    constexpr auto operator<=>(const node_id&) const = default;

   private:
    static constexpr std::uint64_t digest_bit = 1ULL << 63;
    [[nodiscard]] static constexpr std::uint64_t bits_of(std::string_view name) {
        if (name.size() > 8) return digest_bit | (name_hash(name) >> 1);
        std::uint64_t bits = static_cast<std::uint64_t>(name.size());
        std::uint64_t packed = 0;
        for (const char character : name) {
            if (static_cast<unsigned char>(character) > 127) {
                return digest_bit | (name_hash(name) >> 1);
            }
            packed = (packed << 7) | static_cast<unsigned char>(character);
        }
        return (bits << 56) | packed;
    }
    std::uint64_t bits_ = 0;
};

/// A serialisable actor address. Refers either to one spawned actor (dead once it or its node ends)
/// or to the current holder of a registered name on a node (survives restarts).
struct actor_id {
    node_id node;
    /// Spawned: incarnation of the node << 40 | thread << 33 | spawn ordinal (from 1). Named: top
    /// bit | name digest.
    std::uint64_t local = 0;

    static constexpr std::uint64_t named_bit = 1ULL << 63;
    [[nodiscard]] static constexpr actor_id named(node_id node, std::string_view name) {
        return actor_id{node, named_bit | (name_hash(name) >> 1)};
    }
    [[nodiscard]] constexpr bool is_named() const { return (local & named_bit) != 0; }
    [[nodiscard]] constexpr bool valid() const { return local != 0; }

    static constexpr int incarnation_shift = 40;
    static constexpr int thread_shift = 33;
    /// The thread of a spawned actor, and its ordinal on that thread.
    [[nodiscard]] constexpr std::uint32_t thread() const {
        return static_cast<std::uint32_t>(local >> thread_shift & 127);
    }
    [[nodiscard]] constexpr std::uint64_t ordinal() const {
        return local & ((1ULL << thread_shift) - 1);
    }
    constexpr auto operator<=>(const actor_id&) const = default;
};

/// A named lane between two nodes; pairwise FIFO holds inside a channel. Declare channels once:
/// `inline constexpr channel gossip{"gossip"};`. Requires: the name outlives the channel.
struct channel {
    std::string_view name;
    std::uint64_t hash = 0;
    constexpr channel() = default;
    explicit constexpr channel(std::string_view lane)
        : name(lane), hash(lane.empty() ? 0 : name_hash(lane)) {}
    friend constexpr bool operator==(const channel& left, const channel& right) {
        return left.hash == right.hash;
    }
};

/// Identifies a timer of one actor. The default value is null.
struct timer_id {
    std::uint64_t value = 0;
    constexpr auto operator<=>(const timer_id&) const = default;
};

/// The sequence number of a trace event, from 1; 0 = none.
struct event_id {
    std::uint64_t value = 0;
    constexpr auto operator<=>(const event_id&) const = default;
};

}  // namespace partita
