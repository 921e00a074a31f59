#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "delivery/core.hpp"
#include "live_node.hpp"

namespace partita::detail {

/// Connects delivery_core to a node: stores the messages and executes the core's effects. The node
/// creates it on first use.
class delivery_layer {
   public:
    explicit delivery_layer(live_node&);

    void send(envelope_ptr&&, bool causal);
    /// Whether so much is unacknowledged that senders that can block should do so.
    [[nodiscard]] bool is_half_full(node_id) const;
    /// Handles a stamped message from the network.
    void receive(envelope_ptr&&);
    /// Handles a message to the node itself. Requires: is_own().
    void take(const envelope&);
    /// Whether the message is an acknowledgement or the layer's own timer.
    [[nodiscard]] static bool is_own(const envelope&);
    /// Called when this incarnation of a peer becomes reachable.
    void reconnected(node_id, std::uint64_t incarnation);
    /// See running_node::live_on.
    void live_on(std::uint64_t incarnation);

   private:
    struct answer {
        acknowledgement content;
        partita::channel channel;
    };
    /// Acknowledgements for a received message and those it unblocked.
    using answers = std::map<std::pair<delivery_end, std::uint64_t>, answer>;

    void handle_arrival(arrival, envelope_ptr&&, answers&);
    void hand_over(envelope_ptr&&, answers&);
    acknowledgement& answer_to(const envelope&, answers&) const;
    void send_answer(const delivery_end& target, const answer&);
    void transmit(const sent_id&);
    void finish_event(answers&&, event_id cause);
    void execute_effects();
    void give_up(const delivery_core::given_up&);
    void reject(const envelope&, std::string_view reason);
    void report(const envelope&, std::uint32_t tries, std::string_view reason);
    envelope_ptr take_outstanding(const sent_id&);
    [[nodiscard]] envelope_ptr take_held(const stamped_id&);
    void update_timer();
    [[nodiscard]] bool is_plausible(const envelope&) const;
    void outlived_by(std::uint64_t incarnation) const;

    live_node& home_;
    delivery_core core_;
    std::map<sent_id, envelope_ptr> outstanding_;  // unacknowledged; `cause`: its last transmission
    std::map<node_id, std::size_t> outstanding_bytes_;
    std::map<stamped_id, envelope_ptr> held_;  // wait for others
    std::size_t held_bytes_ = 0;
    deadline_timer timer_;
};

}  // namespace partita::detail
