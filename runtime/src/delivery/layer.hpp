#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "delivery/core.hpp"
#include "node_core.hpp"

namespace partita::detail {

class peer_table;

/// Connects delivery_core to a node: stores the messages and executes the core's effects. The node
/// creates it on first use.
class delivery_layer {
   public:
    delivery_layer(node_core&, const peer_table& connected);

    void send(envelope_ptr&&, bool causal);
    /// Whether so much is unacknowledged that senders that can block should do so.
    [[nodiscard]] bool is_half_full(node_id) const;
    /// A stamped message from the network.
    void receive(envelope_ptr&&);
    /// A message to the node itself: an acknowledgement or the layer's own timer. False: neither.
    [[nodiscard]] bool take(const envelope&);
    /// Whether take() may handle this message.
    [[nodiscard]] static bool is_own(const envelope&);
    /// This incarnation of the node is reachable.
    void reconnected(node_id, std::uint64_t incarnation);
    /// See running_node::live_on.
    void live_on(std::uint64_t incarnation);

   private:
    struct answer {
        acknowledgement what;
        channel on;
    };
    /// Acknowledgements for a received message and those it unblocked.
    using answers = std::map<std::pair<delivery_end, std::uint64_t>, answer>;

    void take_arrival(arrival, envelope_ptr&&, answers&);
    void hand_over(envelope_ptr&&, answers&);
    [[nodiscard]] acknowledgement& answer_to(const envelope&, answers&) const;
    void send_answer(const delivery_end& target, answer&&);
    void transmit(const sent_id&);
    void follow_up(answers&&, event_id cause);
    void do_effects();
    void give_up(const delivery_core::given_up&);
    [[nodiscard]] bool wants_to_know(actor_id sender) const;
    void report(const envelope& message, std::uint32_t tries, const std::string& reason);
    [[nodiscard]] envelope_ptr forget(const sent_id&);
    [[nodiscard]] envelope_ptr take_held(const stamped_id&);
    void plan_timer();
    [[nodiscard]] bool believes(const envelope&) const;
    void outlived_by(std::uint64_t incarnation) const;

    node_core& home_;
    delivery_core core_;
    std::map<sent_id, envelope_ptr> kept_;  // unacknowledged; `cause`: its last transmission
    std::map<node_id, std::size_t> kept_bytes_;
    std::map<stamped_id, envelope_ptr> held_;  // wait for others
    std::size_t held_bytes_ = 0;
    timer_id timer_;
    time_point timer_due_;
};

}  // namespace partita::detail
