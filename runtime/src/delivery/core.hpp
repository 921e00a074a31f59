#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "delivery/causal.hpp"
#include "delivery/receiver.hpp"
#include "delivery/sender.hpp"

namespace partita::detail {

/// A message that this node sent.
struct sent_id {
    node_id to;
    std::uint64_t sequence = 0;
    auto operator<=>(const sent_id&) const = default;
};

/// The sender, receiver and causal state of one node, as a state machine without I/O. The owner
/// stores the messages and executes take_effects() after each call.
class delivery_core {
   public:
    struct given_up {
        sent_id id;
        std::uint32_t tries = 0;
        loss why = loss::unanswered;
    };
    struct transmission {
        sent_id id;
        std::uint64_t echo = 0;  // 0: the first one
        bool is_probe = false;
    };
    struct effects {
        std::vector<transmission> again;
        std::vector<sent_id> reached;  // acknowledged; to be discarded
        std::vector<given_up> lost;
        std::vector<reliable_receiver::abandoned> abandoned;
    };

    delivery_core(const delivery_end& self, std::uint64_t incarnation, const delivery_options&,
                  const queue_limits&);

    /// Assigns the next sequence number. The message waits for next_to_send().
    [[nodiscard]] std::uint64_t send(node_id target, const outgoing&, time_point now);
    /// Makes one event of these causal messages, which were just sent to different nodes.
    void join(const std::vector<sent_id>&);
    /// Returns a message for its first transmission. Call until there is none, after the effects.
    [[nodiscard]] std::optional<sent_id> next_to_send(
        const std::function<bool(const sent_id&)>& has_room, time_point now);
    /// The stamp for a transmission of an outstanding message.
    [[nodiscard]] std::shared_ptr<delivery_stamp> stamp_of(const transmission&) const;
    /// See reliable_sender::acknowledged.
    void acknowledged(node_id source, const acknowledgement&, std::uint64_t channel,
                      std::uint64_t echo, time_point now);
    /// The node has asked this one for room or, with `is_answer`, has answered such a question.
    void heard_from(node_id, bool is_answer, time_point now);
    /// See reliable_sender::reconnected.
    void reconnected(node_id, std::uint64_t incarnation, time_point now, bool is_relayed = false);
    /// Adopts a later incarnation and resends outstanding messages under it. Keeps receiver state.
    void live_on(std::uint64_t incarnation, time_point now);

    [[nodiscard]] arrival arrive(const delivery_end& source,
                                 const reliable_receiver::stamp_pointer&, time_point now,
                                 bool is_probe = false);
    void may_hold(bool has_room) { receiver_.may_hold(has_room); }
    [[nodiscard]] std::optional<stamped_id> next_ready();

    void tick(time_point now);
    [[nodiscard]] std::optional<time_point> next_due() const;
    [[nodiscard]] effects take_effects();

    [[nodiscard]] std::uint64_t incarnation() const { return incarnation_; }
    /// The latest known incarnation of a node, or 0.
    [[nodiscard]] std::uint64_t incarnation_of(node_id) const;
    [[nodiscard]] std::size_t held() const { return receiver_.held(); }
    [[nodiscard]] std::size_t gaps() const { return receiver_.gaps(); }
    [[nodiscard]] std::size_t outstanding() const;
    /// Null if nothing was ever sent to that node.
    [[nodiscard]] const reliable_sender* sender_to(node_id) const;

   private:
    struct peer {
        peer(const delivery_options& options, const queue_limits& limits)
            : sender(options, limits) {}
        reliable_sender sender;
        std::map<std::uint64_t, std::vector<causal_row>> pasts;  // of outstanding causal messages
        std::optional<time_point> due;
    };
    [[nodiscard]] peer& peer_of(node_id);
    void node_started(node_id, std::uint64_t incarnation, time_point now);
    void apply_changes(node_id, peer&, reliable_sender::changes&&);
    void refresh(node_id, peer&);

    delivery_end self_;
    std::uint64_t incarnation_;
    delivery_options options_;
    queue_limits limits_;
    std::map<node_id, peer> peers_;
    std::set<std::pair<time_point, node_id>> deadlines_;  // of the peers
    std::set<node_id> changed_;                           // peers that may have something to send
    std::map<node_id, std::uint64_t> incarnations_;
    reliable_receiver receiver_;
    causal_order causal_;
    effects effects_;
};

}  // namespace partita::detail
