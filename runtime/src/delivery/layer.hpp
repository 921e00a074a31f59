#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "delivery/core.hpp"
#include "live_node.hpp"

namespace partita::detail {

/// Connects delivery_core to a node: stores the messages and executes the core's effects. The node
/// creates it on first use.
class delivery_layer {
   public:
    explicit delivery_layer(live_node&);

    void send(envelope_ptr&&, bool causal, bool is_published);
    /// Sends the copies of one causal message, so that the effects of each follow all of them.
    void send_copies(std::vector<envelope_ptr>&&, bool is_published);
    /// Numbers a causal message within this node. It may wait in a queue while its effects come
    /// back from other nodes, so all causal messages that reach the layer later wait for it.
    void number_local(envelope&);
    [[nodiscard]] bool awaits_locals() const { return locals_delivered_ != locals_sent_; }
    /// Takes an arriving message if it is numbered, or must wait for one that is, and delivers it
    /// in its turn. Requires: awaits_locals().
    [[nodiscard]] bool takes_in_turn(envelope_ptr&);
    /// Whether a sender that can wait should do so. Above half the limit, only those wait that have
    /// a part in the backlog.
    [[nodiscard]] queue_state state_for(node_id, const delivery_lane&) const;
    /// See delivery_core::heard_from.
    void heard_from(node_id peer, bool is_answer) {
        core_.heard_from(peer, is_answer, home_.now());
    }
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
    [[nodiscard]] std::uint64_t messages_pending() const { return outstanding_.size(); }

   private:
    struct answer {
        acknowledgement content;
        partita::channel channel;
        std::uint64_t echo = 0;
    };
    struct unacknowledged {
        envelope_ptr message;  // its `cause` is its last transmission
        bool is_published = false;
    };
    /// Acknowledgements for a received message and those it unblocked.
    using answers = std::map<std::pair<delivery_end, std::uint64_t>, answer>;

    /// Returns nothing if the message is refused. It leaves with the next send_waiting().
    std::optional<sent_id> enqueue(envelope_ptr&&, bool causal, bool is_published);
    [[nodiscard]] std::optional<std::uint64_t> locals_before(const envelope&) const;
    void report_wait(const envelope&);
    void handle_arrival(arrival, envelope_ptr&&, answers&);
    void hand_over(envelope_ptr&&, answers&);
    acknowledgement& answer_to(const envelope&, answers&) const;
    void send_answer(const delivery_end& target, const answer&);
    void transmit(const delivery_core::transmission&);
    void send_waiting();
    void finish_event(answers&&, event_id cause);
    void execute_effects();
    void give_up(const delivery_core::given_up&);
    [[nodiscard]] envelope_ptr take_held(const stamped_id&);
    void update_timer();
    [[nodiscard]] bool is_plausible(const envelope&) const;
    void outlived_by(std::uint64_t incarnation) const;

    live_node& home_;
    delivery_core core_;
    std::map<sent_id, unacknowledged> outstanding_;
    std::map<stamped_id, envelope_ptr> held_;  // wait for others
    std::map<delivery_end, std::uint64_t> held_bytes_;
    std::uint64_t locals_sent_ = 0;     // see number_local()
    std::uint64_t locals_arrived_ = 0;  // the greatest number
    std::uint64_t locals_delivered_ = 0;
    // By the number of local messages that they wait for, and then in the order of arrival.
    std::multimap<std::uint64_t, envelope_ptr> in_turn_;
    deadline_timer timer_;
};

}  // namespace partita::detail
