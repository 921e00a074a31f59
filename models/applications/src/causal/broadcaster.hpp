#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "../common/members.hpp"
#include "../common/replicas.hpp"
#include "bugs.hpp"

namespace partita::causal_broadcast {

inline constexpr std::string_view broadcaster_name = "causal";

using message_id = common::deed;

/// A message with its sender's vector clock, which includes the message itself.
struct text {
    node_id from;
    common::vector_clock clock;
    std::string value;
    message_id id;

    [[nodiscard]] std::uint64_t number() const { return common::count_of(clock, from); }
};
PARTITA_MESSAGE(text, from, clock, value, id)

/// Acknowledges all messages up to `clock`.
struct delivered_so_far {
    common::vector_clock clock;
};
PARTITA_MESSAGE(delivered_so_far, clock)

// Between a client and its node.
struct client_broadcast {
    std::string value;
    bool replies = false;  ///< wait for a message from another node
};
PARTITA_MESSAGE(client_broadcast, value, replies)
struct client_read {};
PARTITA_MESSAGE(client_read)
struct client_done {};
PARTITA_MESSAGE(client_done)
struct client_values {
    std::vector<std::string> values;
};
PARTITA_MESSAGE(client_values, values)

// The retransmission timer.
struct tell_again {};
PARTITA_MESSAGE(tell_again)

// Notes.
struct message_made {
    message_id id;
    std::string value;
};
PARTITA_MESSAGE(message_made, id, value)
struct message_delivered {
    message_id id;
    std::string value;
};
PARTITA_MESSAGE(message_delivered, id, value)
struct node_started {};
PARTITA_MESSAGE(node_started)

/// One node's vector clock of delivered messages, and its buffer of waiting ones. Does no I/O.
class causal_order {
   public:
    explicit causal_order(bug planted = {}) : planted_(planted) {}

    [[nodiscard]] const common::vector_clock& clock() const { return clock_; }
    /// Returns true if the clock covers the message.
    [[nodiscard]] bool has(const text& message) const {
        return message.number() <= common::count_of(clock_, message.from);
    }
    /// The clock of the next message of `self`.
    [[nodiscard]] common::vector_clock next(node_id self) const;
    /// Buffers a message. Duplicates are dropped.
    void receive(const text&);
    /// Returns a deliverable message, if any, and marks it as delivered.
    [[nodiscard]] std::optional<text> take();
    /// Marks a message as delivered without checking its dependencies.
    void deliver(const text&);

   private:
    [[nodiscard]] bool is_due(const text&) const;

    bug planted_;
    common::vector_clock clock_;
    std::map<std::pair<node_id, std::uint64_t>, text> waiting_;
};

/// Broadcasts for local clients, delivers in causal order, and forwards delivered messages to peers
/// that lack them. A delivery is synced before it is announced.
class broadcaster {
   public:
    using accepts = messages<client_broadcast, client_read, text, delivered_so_far, tell_again,
                             common::others_are>;

    broadcaster(bug planted, std::uint64_t incarnation, std::vector<node_id> others)
        : planted_(planted),
          incarnation_(incarnation),
          others_(std::move(others)),
          order_(planted) {}

    void on_start(context&);
    void on_message(context&, const client_broadcast&);
    void on_message(context&, const client_read&);
    void on_message(context&, const text&);
    void on_message(context&, const delivered_so_far&);
    void on_message(context&, const tell_again&);
    void on_message(context&, const common::others_are&);

   private:
    struct waiting_reply {
        caller client;
        std::string value;
    };
    void broadcast(context&, const std::string& value);
    void deliver(context&, const text&);
    void answer_waiting(context&);
    [[nodiscard]] std::vector<text> lacking(node_id) const;
    void arm_if_pending(context&);

    bug planted_;
    std::uint64_t incarnation_;
    std::vector<node_id> others_;
    std::uint64_t broadcasts_ = 0;  // in this incarnation
    causal_order order_;
    std::vector<text> delivered_;                          // in this order; all on disk
    std::map<node_id, common::vector_clock> peer_clocks_;  // last known
    bool unanswered_ = false;  // the last delivered message came from another node
    std::vector<waiting_reply> replies_;
    common::slowing_timer<tell_again> timer_{std::chrono::milliseconds(500)};
};

}  // namespace partita::causal_broadcast
