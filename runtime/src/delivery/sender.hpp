#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/delivery.hpp>
#include <partita/runtime/queue_limits.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>

namespace partita::detail {

/// Messages of one lane to one node arrive in the order they were sent.
struct delivery_lane {
    std::uint64_t channel = 0;
    std::uint64_t partition_key = 0;
    auto operator<=>(const delivery_lane&) const = default;
};

/// What the sender must know of a message.
struct outgoing {
    delivery_lane lane{};
    std::uint32_t connection = 0;  ///< within the channel; below 64
    std::uint64_t target = 0;      ///< the actor whose mailbox must have room; 0: none
    std::uint64_t weight = 1;
    bool causal = false;
};

enum class loss : std::uint8_t { unanswered, destination_restarted, refused };

/// Whether the destination of the message with this sequence has room for it.
using room_test = std::function<bool(std::uint64_t sequence)>;

/// The sending end of reliable delivery to one node. Does no I/O; the owner stores the messages.
///
/// At most a window of messages is under way. One is sent again only if it can have been lost:
/// a later transmission on its connection was answered (as in RACK, RFC 8985), or the connection
/// is new. If there is no answer, only the oldest message is probed, with back-off.
///
/// Invariant: a sequence at or above floor() is outstanding, acknowledged, or refused by the
/// destination's current incarnation. The receiver can therefore forget sequences below the floor,
/// and an abandoned message is never delivered after its successors.
class reliable_sender {
   public:
    struct lost {
        std::uint64_t sequence = 0;
        std::uint32_t tries = 0;
        loss why = loss::unanswered;
    };
    struct transmission {
        std::uint64_t sequence = 0;
        std::uint64_t echo = 0;  ///< see delivery_stamp::echo
        bool is_probe = false;   ///< only the stamp is sent
    };
    /// The sequences that the owner must discard, report as lost, or send again.
    struct changes {
        std::vector<transmission> again;
        std::vector<std::uint64_t> reached;
        std::vector<lost> given_up;
    };

    reliable_sender(const delivery_options& options, const queue_limits& limits)
        : options_(options), limits_(limits), incarnation_(options.incarnation_assumed) {}

    /// Returns the sequence of a new message, which waits for next_to_send().
    [[nodiscard]] std::uint64_t add(const outgoing&, time_point now);
    /// Returns a message for its first transmission, or 0. Call until then, after any other call.
    [[nodiscard]] std::uint64_t next_to_send(const room_test&, time_point now);

    /// `channel` has carried the answer, and `echo` is that of the stamp which it answers.
    [[nodiscard]] changes acknowledged(const acknowledgement&, std::uint64_t channel,
                                       std::uint64_t echo, time_point now);
    /// The destination has answered something else.
    void heard(time_point now) { last_answer_ = now; }
    /// The destination is reachable in this incarnation (0 if unknown). With `is_relayed`, messages
    /// still take another route, so a probe decides about them.
    [[nodiscard]] changes reconnected(std::uint64_t incarnation, time_point now,
                                      bool is_relayed = false);
    /// Records the destination's incarnation.
    [[nodiscard]] changes destination_started(std::uint64_t incarnation, time_point now);
    /// Resends what is under way, after this node's incarnation has changed.
    [[nodiscard]] changes send_all(time_point now);
    /// Resends, probes or gives up the messages that are due.
    [[nodiscard]] changes tick(time_point now);

    [[nodiscard]] std::uint64_t floor() const {
        return items_.empty() ? last_ + 1 : items_.begin()->first;
    }
    /// The previous outstanding sequence in the same lane; 0 = none.
    [[nodiscard]] std::uint64_t before(std::uint64_t sequence) const {
        return items_.at(sequence).before;
    }
    /// The destination's incarnation, or 0. A later one gets no causal message of an earlier one.
    [[nodiscard]] std::uint64_t incarnation() const { return incarnation_; }
    /// The last causal sequence that may still be delivered, or 0. Includes an abandoned one until
    /// the destination has seen a higher floor.
    [[nodiscard]] std::uint64_t newest_causal() const {
        return causal_.empty() ? causal_lost_ : std::max(causal_lost_, *causal_.rbegin());
    }
    [[nodiscard]] std::size_t outstanding() const { return items_.size(); }
    [[nodiscard]] std::uint64_t outstanding_bytes() const { return bytes_; }
    [[nodiscard]] bool has_outstanding(const delivery_lane& lane) const {
        return lane_end_.contains(lane);
    }
    [[nodiscard]] std::optional<time_point> next_due() const;

   private:
    struct item {
        outgoing message;
        std::uint64_t before = 0;  // neighbours in the lane
        std::uint64_t next = 0;
        time_point created;
        time_point sent{};
        std::uint64_t number = 0;  // of its last transmission; 0: not sent yet
        std::uint32_t tries = 0;
        bool held = false;  // the destination has it, waiting for others
    };
    using items = std::map<std::uint64_t, item>;
    /// The messages under way on one connection, which keeps their order.
    struct path {
        std::set<std::uint64_t> sequences;
        std::map<std::uint64_t, std::uint64_t> in_doubt;  // those not held, by item::number
        std::uint64_t answered = 0;  // the latest transmission that is known to have arrived
        time_point quiet_since;      // the oldest message has not changed, nor been repeated
        duration wait{};             // from then until a probe
        std::uint64_t timed = 0;     // the message that found it empty, until that is answered
        time_point opened;
    };
    using path_key = std::pair<std::uint64_t, std::uint32_t>;  // channel, connection

    [[nodiscard]] static path_key key_of(const item& entry) {
        return {entry.message.lane.channel, entry.message.connection};
    }
    [[nodiscard]] duration first_wait() const {
        return std::max(options_.retransmit_interval, duration(1));
    }
    /// A peer that answers must get several chances to do so within the limit of absence.
    [[nodiscard]] duration longest_wait() const {
        return std::min(options_.retransmit_interval_max, limits_.absence / 6);
    }
    [[nodiscard]] duration probe_wait() const;
    [[nodiscard]] std::uint64_t next_number(const item&);
    void consider(std::uint64_t sequence);
    void unblock(const room_test&, time_point now);
    void transmit(items::value_type&, time_point now);
    void retransmit(items::value_type&, time_point now);
    void probe(path&, time_point now);
    void set_held(items::value_type&, bool);
    void doubt_held_from(std::uint64_t sequence);
    [[nodiscard]] std::optional<time_point> loss_due(const path&) const;
    [[nodiscard]] time_point absence_due() const;
    void note_arrival(const items::value_type&, bool is_first_copy, time_point now);
    void remove(items::iterator, time_point now);
    void give_up(items::iterator, loss, time_point now);
    [[nodiscard]] bool enter_incarnation(std::uint64_t incarnation, time_point now);
    void reset_waits(time_point now);
    void resend_all(time_point now);

    delivery_options options_;
    queue_limits limits_;
    items items_;                                      // by sequence
    std::map<delivery_lane, std::uint64_t> lane_end_;  // the last outstanding one
    std::map<path_key, path> paths_;
    std::uint64_t bytes_ = 0;            // of all items
    std::uint64_t bytes_under_way_ = 0;  // of those that were sent

    std::set<std::uint64_t> ready_;  // not sent, unlike all that must precede them
    std::map<std::uint64_t, std::set<std::uint64_t>> blocked_;  // the same, by full mailbox
    time_point blocked_since_;
    std::optional<time_point> unblock_due_;

    std::set<std::uint64_t> causal_;
    std::set<std::uint64_t> causal_unsent_;
    std::uint64_t causal_lost_ = 0;    // last abandoned sequence that may be in flight
    std::uint64_t reported_from_ = 0;  // first sequence whose floor excludes causal_lost_
    std::uint64_t last_ = 0;
    std::uint64_t transmissions_ = 0;
    std::uint64_t incarnation_;
    time_point last_answer_ = time_point::min();
    std::array<duration, 2> round_trips_{};  // the latest ones on an empty path
    changes changes_;                        // of the current call
};

}  // namespace partita::detail
