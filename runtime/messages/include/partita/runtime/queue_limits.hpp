#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

/// What a waiting message counts towards a limit: its payload, and the memory of its envelope.
[[nodiscard]] inline std::uint64_t weight_of(const payload& content) {
    constexpr std::uint64_t envelope_bytes = 256;
    return content.size() + envelope_bytes;
}
[[nodiscard]] inline std::uint64_t weight_of(const envelope& message) {
    return weight_of(message.payload);
}

/// The sizes of a node's queues, in bytes of weight_of(). An empty queue accepts any message. A
/// fiber waits while a queue is more than half full. Other senders lose their message if it is
/// full, and receive `undelivered`.
struct queue_limits {
    std::uint64_t mailbox = 256 << 20;         ///< for one fiber
    std::uint64_t unacknowledged = 256 << 20;  ///< reliable messages to one node; own broadcasts
    /// What may be under way before the other side must confirm it: reliable messages to one node,
    /// messages of fibers to one actor, and one node's broadcasts on one topic and channel.
    std::uint64_t window = 16 << 20;
    std::uint64_t cache = 256 << 20;  ///< broadcasts that are kept for nodes that were away
    /// Reliable messages are given up when their destination has not answered for this long.
    duration absence = std::chrono::minutes(3);

    /// These limits, for a node whose connections each queue at most `bytes`.
    [[nodiscard]] constexpr queue_limits within(std::uint64_t bytes) const {
        return {.mailbox = std::min(mailbox, bytes),
                .unacknowledged = std::min(unacknowledged, bytes),
                .window = std::min(window, bytes / 4),
                .cache = std::min(cache, bytes),
                .absence = absence};
    }
    bool operator==(const queue_limits&) const = default;
};

}  // namespace partita
