#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/delivery.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>

namespace partita::detail {

/// Messages of one lane to one node arrive in the order they were sent.
struct delivery_lane {
    std::uint64_t channel = 0;
    std::uint64_t partition_key = 0;
    std::uint32_t thread = 0;  // of the destination; order is per thread
    auto operator<=>(const delivery_lane&) const = default;
};

enum class loss : std::uint8_t { unanswered, destination_restarted, refused };

/// The sending end of reliable delivery to one node: tracks unacknowledged sequences and their
/// retransmission times. Does no I/O; the owner stores the messages.
///
/// Invariant: a sent sequence at or above floor() is outstanding, acknowledged, or refused by the
/// destination's current incarnation. The receiver can therefore forget sequences below the floor,
/// and an abandoned message is never delivered after its successors.
class reliable_sender {
   public:
    struct lost {
        std::uint64_t sequence = 0;
        std::uint32_t tries = 0;
        loss why = loss::unanswered;
    };
    /// The sequences that the owner must retransmit, discard, or report as lost.
    struct changes {
        std::vector<std::uint64_t> again;
        std::vector<std::uint64_t> reached;
        std::vector<lost> given_up;
    };

    explicit reliable_sender(const delivery_options& options)
        : options_(options), incarnation_(options.incarnation_assumed) {}

    [[nodiscard]] bool full() const { return items_.size() >= options_.outstanding_max; }
    /// Returns the sequence of a new message. Requires: not full().
    [[nodiscard]] std::uint64_t add(const delivery_lane&, bool causal, time_point now);

    [[nodiscard]] changes acknowledged(const acknowledgement&, time_point now);
    /// The destination is reachable in this incarnation (0 if unknown).
    [[nodiscard]] changes reconnected(std::uint64_t incarnation, time_point now);
    /// Records the destination's incarnation.
    [[nodiscard]] changes destination_started(std::uint64_t incarnation, time_point now);
    /// Resends all messages after this node's incarnation has changed.
    [[nodiscard]] changes send_all(time_point now);
    /// Retransmits or gives up the messages that are due.
    [[nodiscard]] changes tick(time_point now);

    [[nodiscard]] std::uint64_t floor() const {
        return items_.empty() ? last_ + 1 : items_.begin()->first;
    }
    /// The previous outstanding sequence in the same lane; 0 = none.
    [[nodiscard]] std::uint64_t before(std::uint64_t sequence) const {
        return items_.at(sequence).before;
    }
    /// The destination incarnation of a message, or 0. Once known, it is fixed for causal messages.
    [[nodiscard]] std::uint64_t incarnation_of(std::uint64_t sequence) const {
        return items_.at(sequence).incarnation;
    }
    [[nodiscard]] std::uint64_t incarnation() const { return incarnation_; }
    /// The last causal sequence that may still be delivered, or 0. Includes an abandoned one until
    /// the destination has seen a higher floor.
    [[nodiscard]] std::uint64_t newest_causal() const {
        return causal_.empty() ? causal_lost_ : std::max(causal_lost_, *causal_.rbegin());
    }
    [[nodiscard]] std::size_t outstanding() const { return items_.size(); }
    [[nodiscard]] std::optional<time_point> next_due() const;

   private:
    struct item {
        delivery_lane lane;
        bool causal = false;
        bool held = false;              // the destination has it, waiting for others
        std::uint64_t incarnation = 0;  // destination incarnation; 0 = not known yet
        std::uint64_t before = 0;       // neighbours in the lane
        std::uint64_t next = 0;
        std::uint32_t tries = 1;
        std::uint32_t unanswered = 1;
        duration wait{};
        time_point due{};
    };
    using items = std::map<std::uint64_t, item>;

    void reschedule(items::value_type&, time_point due);
    void retransmit(items::value_type&, time_point now);
    void give_up(items::iterator, loss, time_point now);
    void remove(items::iterator);
    void enter_incarnation(std::uint64_t incarnation, time_point now);
    void make_all_due(time_point now, bool reset);

    delivery_options options_;
    items items_;                                      // by sequence
    std::map<delivery_lane, std::uint64_t> lane_end_;  // the last outstanding one
    std::set<std::pair<time_point, std::uint64_t>> schedule_;
    std::set<std::uint64_t> causal_;
    std::uint64_t causal_lost_ = 0;    // last abandoned sequence that may be in flight
    std::uint64_t reported_from_ = 0;  // first sequence whose floor excludes causal_lost_
    std::uint64_t last_ = 0;
    std::uint64_t incarnation_;
    changes changes_;  // of the current call
};

}  // namespace partita::detail
