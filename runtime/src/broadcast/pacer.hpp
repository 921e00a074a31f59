#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/plumtree.hpp>

#include "broadcast/subscribers.hpp"

namespace partita::detail {

/// Carries the control messages of trees and routes.
inline constexpr channel broadcast_channel{"broadcast"};

/// Asks each node how many of these messages it has. `wave` grows with each question of the root.
struct backlog_question {
    broadcast_range open;
    std::uint64_t wave = 0;
    std::uint64_t check = 0;  ///< see checked()
};
PARTITA_MESSAGE(backlog_question, open, wave, check)
/// For the sender and all that have first got the question through it.
struct backlog_answer {
    broadcast_id first;
    std::uint64_t wave = 0;
    std::uint32_t arrived = 0;  ///< the least count of any of these nodes
    bool is_busy = false;       ///< a recipient has fallen behind
};
PARTITA_MESSAGE(backlog_answer, first, wave, arrived, is_busy)

/// Flow control of trees. A node starts at most a window of a stream before all nodes have
/// confirmed it; further messages wait here. It asks after half a window, by an echo wave over all
/// links (Chang, IEEE TSE 8, 1982). Nodes keep unconfirmed messages, so a slow link or subscriber
/// slows the root, and misses nothing. A node that does not answer delays each window by
/// silence_max, and one that does not get its messages by queue_limits::absence. All streams
/// together have at most queue_limits::cache unconfirmed.
class broadcast_pacer {
   public:
    broadcast_pacer(live_node& home, plumtree& tree, subscriber_table& subscribers)
        : home_(home), tree_(tree), subscribers_(subscribers) {}

    /// Starts the message, queues it or, if the queue is full, loses it.
    void start(envelope_ptr&&, std::uint64_t topic);
    /// Returns the messages that have entered the tree, with their topics, for local subscribers.
    [[nodiscard]] std::vector<std::pair<envelope_ptr, std::uint64_t>> take_launched() {
        return std::exchange(launched_, {});
    }
    /// Whether a fiber may go on: with a topic_address(), or with the node's own for all topics.
    [[nodiscard]] bool has_room(actor_id address) const;
    [[nodiscard]] std::uint64_t messages_pending() const;

    void hear(node_id sender, const backlog_question&);
    void hear(node_id sender, const backlog_answer&);
    void lost(node_id neighbour);
    void tick();
    [[nodiscard]] std::optional<time_point> next_due() const;

   private:
    using stream_key = std::pair<std::uint64_t, std::uint64_t>;  // topic, channel
    struct started {
        std::uint64_t weight = 0;
        time_point time;
    };
    /// A stream of this node.
    struct own_stream {
        broadcast_id first{};        // of `open`
        std::deque<started> open{};  // not confirmed
        std::uint64_t open_bytes = 0;
        std::uint64_t unread_bytes = 0;  // have left `open`, but a recipient may be behind
        bool awaits_turn = false;        // in turns_
        std::deque<envelope_ptr> waiting{};
        std::optional<time_point> due{};  // of the next wave
        time_point answered{};            // the last wave ended, or the first began
        time_point advanced{};            // a message was confirmed, or a recipient was busy
        time_point confirmed{};           // a message was confirmed
    };
    /// This node's part in the latest wave of a stream.
    struct wave {
        backlog_answer answer;
        node_id parent;  // null at the root
        std::set<node_id> awaited;
    };

    [[nodiscard]] own_stream& stream_for(const stream_key&);
    [[nodiscard]] bool fits_window(const own_stream&, const envelope&) const;
    [[nodiscard]] std::uint64_t open_bytes_max() const;
    void count_waiting(const own_stream&, std::uint64_t weight, bool is_added);
    void launch(own_stream&, envelope_ptr&&);
    void confirm(own_stream&, std::size_t count);
    void confirm_old(own_stream&);
    void advance(own_stream&);
    void advance_others();
    void update_due(own_stream&);
    void set_due(own_stream&, std::optional<time_point>);
    void ask(own_stream&);
    void spread(node_id parent, const backlog_question&);
    void end_if_answered(const broadcast_id& stream);
    void conclude(const backlog_answer&);

    live_node& home_;
    plumtree& tree_;
    subscriber_table& subscribers_;
    std::map<stream_key, broadcast_id> stream_ids_;
    std::map<broadcast_id, own_stream> own_;
    std::set<std::pair<time_point, broadcast_id>> deadlines_;
    std::map<broadcast_id, wave> waves_;
    std::set<broadcast_id> unanswered_;  // of those
    std::vector<std::pair<envelope_ptr, std::uint64_t>> launched_;
    std::set<broadcast_id> unasked_;  // own streams that have open messages, and no wave due
    std::deque<broadcast_id> turns_;  // own streams that wait for room among the open messages
    std::map<std::uint64_t, std::uint64_t> waiting_by_topic_;  // bytes, by topic_address().local
    std::uint64_t waiting_bytes_ = 0;
    std::uint64_t open_bytes_ = 0;
    std::uint32_t last_stream_ = 0;
    std::uint64_t last_wave_ = 0;
    std::size_t sweep_size_ = 0;
};

}  // namespace partita::detail
