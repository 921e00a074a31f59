#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <partita/runtime/plumtree.hpp>

#include "broadcast/route_finder.hpp"
#include "live_node.hpp"

namespace partita::detail {

/// Runs plumtree over the overlay's neighbours, and uses the tree for route discovery. Created on
/// the node's first thread when a broadcast is first sent or received.
///
/// Each hop is an application message between actors of the same name, so schedules and faults
/// treat it like any other.
class broadcast_layer {
   public:
    static constexpr duration probe_interval = std::chrono::seconds(5);

    explicit broadcast_layer(live_node&);

    /// Broadcasts to the actors of the same name on other nodes, or to a topic's subscribers.
    /// Requires: source, target (as destination), type, channel and payload are set.
    void start(const envelope&, std::uint64_t topic);
    /// Forwards a tree message and returns its local recipients; none for a duplicate.
    [[nodiscard]] std::vector<actor_id> receive(const envelope&);
    void subscribe(actor_id, std::uint64_t topic, bool enable);
    /// Handles a message to the node itself. Requires: is_own().
    void take(const envelope&);
    [[nodiscard]] static bool is_own(const envelope&);
    /// Called when connections or neighbours have changed.
    void refresh();

    /// The next hop towards a node, if known.
    [[nodiscard]] std::optional<node_id> next_hop(node_id) const;
    /// Queues a message until a route to its destination is found.
    void await_route(envelope_ptr&&);

    /// Probes the liveness of an unconnected node periodically, first within `delay`.
    void probe(node_id, duration delay);
    /// Returns the nodes found to be down since the last call.
    [[nodiscard]] std::vector<node_id> take_lost() { return std::exchange(lost_, {}); }

    route_finder routes;

   private:
    struct subscriber {
        actor_id actor;
        time_point since;
    };
    struct probed_node {
        time_point due;  // of the next probe
        int unanswered = 0;
        std::uint64_t incarnation = 0;  // 0: not known yet
    };

    template <described Message>
    [[nodiscard]] bool pass_to_tree(const envelope&);
    /// Sends the output of the tree and updates the timer.
    void flush();
    void send(node_id peer, const plumtree::push&);
    template <described Message>
    void send(node_id peer, const Message&);
    void transmit(envelope_ptr&&);
    void request_route(node_id);
    [[nodiscard]] bool handle_route_message(const envelope& message);
    void send_probes(time_point now);
    void update_timer();
    [[nodiscard]] bool is_neighbour(node_id) const;

    live_node& home_;
    plumtree tree_;
    std::map<node_id, probed_node> probed_;
    std::vector<node_id> lost_;
    std::vector<node_id> wanted_;  // the overlay's neighbours at the last refresh
    std::map<std::uint64_t, std::vector<subscriber>> subscribers_;  // by topic, in order
    deadline_timer timer_;
};

}  // namespace partita::detail
