#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <partita/runtime/queue_limits.hpp>
#include <partita/text/result.hpp>

namespace partita {

/// The capacity of each connection between two nodes. A channel has one connection, or several with
/// channel_options::parallelism. By default there are no limits and only latency applies. All
/// arithmetic is in integers.
struct link_model {
    static constexpr std::uint64_t unlimited = UINT64_MAX;
    /// The wire size of a message, excluding its payload.
    static constexpr std::uint64_t frame_overhead_bytes = 84;

    std::uint64_t bandwidth = unlimited;  ///< bytes per second, at least 1
    /// The maximum unacknowledged bytes, at least 1. An acknowledgement takes two latencies, so at
    /// most one window is sent per round trip.
    std::uint64_t window = unlimited;
    /// Bytes that may wait for the connection, as on sockets: see socket_limits.
    std::uint64_t queue_bytes_max = unlimited;

    [[nodiscard]] bool limited() const { return *this != link_model{}; }
    bool operator==(const link_model&) const = default;
};

/// `100MB/s`, with B, KB, MB or GB in powers of ten, or `unlimited`.
[[nodiscard]] result<std::uint64_t> parse_bandwidth(std::string_view);
/// Parses `64KB`, with the same units. `name` appears in errors.
[[nodiscard]] result<std::uint64_t> parse_byte_count(std::string_view name, std::string_view);
/// Parses the parameter `queue-limits`: `usual`, `drawn`, or such as `mailbox=4KB,absence=20s`.
/// Drawn sizes follow from `seed`, and hold between two and about a hundred small messages.
[[nodiscard]] result<queue_limits> parse_limits(std::string_view, std::uint64_t seed = 0);
/// Formats with the largest unit that gives an integer.
[[nodiscard]] std::string bandwidth_text(std::uint64_t);
[[nodiscard]] std::string byte_count_text(std::uint64_t);

}  // namespace partita
