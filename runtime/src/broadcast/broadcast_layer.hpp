#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include <partita/runtime/plumtree.hpp>

#include "broadcast/pacer.hpp"
#include "broadcast/subscribers.hpp"
#include "live_node.hpp"

namespace partita::detail {

/// Runs plumtree over the overlay's neighbours. Created on the node's first thread when a broadcast
/// is first sent or received.
///
/// Each hop is an application message between actors of the same name, so schedules and faults
/// treat it like any other.
class broadcast_layer {
   public:
    explicit broadcast_layer(live_node&);
    ~broadcast_layer();

    /// Broadcasts to the actors of the same name on other nodes, or to a topic's subscribers.
    /// Requires: source, target (as destination), type, channel and payload are set.
    void start(envelope_ptr&&, std::uint64_t topic);
    /// Forwards a tree message and, unless it is a duplicate, delivers it.
    void receive(envelope_ptr&&);
    void subscribe(actor_id, std::uint64_t topic, bool enable);
    /// Ends the subscriptions of the actor.
    void ended(actor_id);
    /// See live_node::has_room.
    [[nodiscard]] std::uint64_t messages_pending() const { return pacer_.messages_pending(); }
    [[nodiscard]] bool has_room(actor_id address);
    /// Handles a message to the node itself. Requires: is_own().
    void take(const envelope&);
    [[nodiscard]] static bool is_own(const envelope&);
    /// Called when connections or neighbours have changed.
    void refresh();

    subscriber_table subscribers;

   private:
    template <described Message>
    [[nodiscard]] bool pass_to_tree(const envelope&);
    [[nodiscard]] bool pass_to_pacer(const envelope&);
    /// Sends the output of the tree and the pacer, and updates the timer.
    void flush();
    void send(node_id peer, const plumtree::push&);
    template <described Message>
    void send(node_id peer, const Message&);
    void transmit(envelope_ptr&&);
    void report_losses();

    live_node& home_;
    plumtree tree_;
    broadcast_pacer pacer_;
    std::vector<node_id> wanted_;  // the overlay's neighbours at the last refresh
    /// By neighbour and stream: the messages that may be in the backlog of a connection.
    struct backlogs;
    std::unique_ptr<backlogs> queued_;
    deadline_timer timer_;
};

}  // namespace partita::detail
