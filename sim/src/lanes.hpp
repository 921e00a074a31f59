#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/envelope.hpp>
#include <partita/sim/link_model.hpp>

#include "ring.hpp"

namespace partita::detail {

/// Computes when the bytes of a connection are sent, in units of 2^-32 ns to avoid rounding errors.
/// Bytes leave at the line rate, each after the byte one window earlier is acknowledged. All times
/// are known at the send, so no intermediate events are needed.
class line {
   public:
    /// Returns when the last byte leaves, rounded up. No byte leaves before `earliest`; each is
    /// acknowledged `round_trip` after it leaves.
    time_point carry(const link_model&, std::uint64_t bytes, time_point earliest,
                     duration round_trip);

   private:
    __extension__ using moment = unsigned __int128;
    /// Consecutive bytes. The first is acknowledged at the given time, the rest at line rate.
    struct burst {
        std::uint64_t bytes;
        moment acknowledged;
    };

    [[nodiscard]] static moment moment_of(std::int64_t nanoseconds);
    [[nodiscard]] static moment line_time(const link_model&, std::uint64_t bytes);
    void acknowledge(const link_model&, moment limit);
    [[nodiscard]] std::uint64_t open_window(const link_model&, std::uint64_t bytes, moment& start);
    void send_burst(const link_model&, std::uint64_t bytes, moment start, moment round_trip);

    moment idle_from_ = 0;  // when the last queued byte leaves
    ring<burst> unacknowledged_;
    std::uint64_t unacknowledged_bytes_ = 0;
};

/// The timing of a message on a link.
struct link_delay {
    duration latency{};
    duration delay{};  ///< requested by an interposer
    bool overtakable = false;
};

/// All connections of a world whose links have limits or whose channels are monotonic.
class lane_table {
   public:
    lane_table(const link_model& model, std::shared_ptr<const channel_table> channels)
        : model_(model), channels_(std::move(channels)) {}
    /// Whether the world needs a lane table.
    [[nodiscard]] static bool needed(const link_model&, const channel_table&);

    /// The ends of a link, as indexes of hosts.
    struct link {
        std::uint32_t from = 0;
        std::uint32_t to = 0;
        std::uint64_t incarnation = 0;  ///< of `to`
    };
    struct passage {
        std::string_view refusal{};  ///< why the message is dropped; empty if it is not
        time_point arrives{};
        std::uint64_t number = 0;  ///< for why_lost()
    };
    /// Queues the message. A delay also holds later messages, unless they may overtake.
    [[nodiscard]] passage send(const envelope&, const link&, const link_delay&, time_point now);
    [[nodiscard]] queue_fill fill_of(const link&, const channel&, std::uint64_t partition_key,
                                     time_point now);
    /// Drops the unsent messages of a crashed node.
    void forget(std::uint32_t sender, time_point now);
    /// Returns why the message was never sent, or an empty string if it was.
    [[nodiscard]] std::string_view why_lost(std::uint64_t number) {
        const auto found = unsent_.extract(number);
        return found.empty() ? std::string_view() : found.mapped();
    }

   private:
    struct key {
        std::uint32_t from = 0;
        std::uint32_t to = 0;
        std::uint64_t channel = 0;
        std::uint32_t index = 0;
        auto operator<=>(const key&) const = default;
    };
    /// A message whose last byte has not left yet.
    struct queued_message {
        std::uint64_t number = 0;
        std::uint64_t bytes = 0;
        time_point departure;
    };
    /// The part of a lane that is restored when its last message is withdrawn.
    struct lane_timing {
        line sender;
        time_point last_arrival;
    };
    /// One connection of a channel from one node to another.
    struct lane {
        std::uint64_t incarnation = 0;  ///< of the destination
        queue_gate gate;
        ring<queued_message> queue;
        std::uint64_t queued_bytes = 0;
        lane_timing timing;
        std::optional<lane_timing> timing_before_last;  ///< only on monotonic channels
    };

    [[nodiscard]] queue_fill update(lane&, std::uint64_t incarnation, time_point now) const;
    void withdraw_last(lane&);
    [[nodiscard]] key key_of(const link&, const channel&, std::uint64_t partition_key) const;

    link_model model_;
    std::shared_ptr<const channel_table> channels_;
    std::map<key, lane> lanes_;
    std::uint64_t message_count_ = 0;
    std::map<std::uint64_t, std::string_view> unsent_;  // drop reasons, by number
};

}  // namespace partita::detail
