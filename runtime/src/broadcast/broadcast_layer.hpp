#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <partita/runtime/plumtree.hpp>

#include "broadcast/far_watch.hpp"
#include "broadcast/way_finder.hpp"
#include "node_core.hpp"
#include "node_peers.hpp"

namespace partita::detail {

/// Runs plumtree over the overlay's neighbours, and uses the tree for route discovery. Created on
/// the node's first thread when a broadcast is first sent or received.
///
/// Each hop is an application message between actors of the same name, so schedules and faults
/// treat it like any other.
class broadcast_layer {
   public:
    broadcast_layer(node_core&, const peer_table& connected);

    /// Broadcasts to the actors of the same name on other nodes, or to a topic's subscribers.
    /// Requires: source, target (as destination), type, channel and payload are set.
    void start(const envelope&, std::uint64_t topic);
    /// Forwards a tree message and returns its local recipients; none for a duplicate.
    [[nodiscard]] std::vector<actor_id> receive(const envelope&);
    void subscribe(actor_id, std::uint64_t topic, bool enable);
    /// Takes a message to the node itself. Requires: is_own().
    void take(const envelope&);
    [[nodiscard]] static bool is_own(const envelope&);
    /// Connections or neighbours changed.
    void refresh();

    /// The next hop towards a node, if known.
    [[nodiscard]] std::optional<node_id> way_to(node_id) const;
    /// Queues a message until a route to its destination is found.
    void seek_way(envelope_ptr&&);
    /// Learns the reverse route from a relayed message.
    void learn_from(const envelope& message) {
        ways_.learn(message.source.node, message.link_from);
    }
    /// Removes and returns the queued messages that now have a route.
    [[nodiscard]] std::vector<envelope_ptr> take_movable();
    [[nodiscard]] std::vector<envelope_ptr> take_waiting() {
        return ways_.take_if([this](node_id) { return home_.id; });
    }

    /// Probes the liveness of an unconnected node. Set `at_once` if its connection just ended.
    void watch(node_id, bool at_once);
    /// Returns the nodes found to be down since the last call.
    [[nodiscard]] std::vector<node_id> take_lost() { return std::exchange(lost_, {}); }
    /// Discards the route of a message that looped.
    void led_astray(const envelope& message) { ways_.forget(message.destination.node); }

   private:
    template <described Word>
    [[nodiscard]] bool heard(const envelope&);
    void send_answers();
    void send(node_id peer, const plumtree::push&);
    template <described Word>
    void send(node_id peer, const Word&);
    void depart(envelope_ptr&&);
    void ask_for(node_id);
    [[nodiscard]] bool answer(const envelope& message);
    void ask_watched(time_point now);
    void plan_timer();

    [[nodiscard]] bool is_neighbour(node_id) const;

    node_core& home_;
    const peer_table& connected_;
    plumtree tree_;
    way_finder ways_;
    far_watch watched_;
    std::vector<node_id> lost_;
    std::vector<node_id> wanted_;  // the overlay's neighbours at the last refresh
    struct subscriber {
        actor_id who;
        time_point since;
    };
    std::map<std::uint64_t, std::vector<subscriber>> subscribers_;  // by topic, in order
    timer_id timer_;
    time_point timer_due_;
};

}  // namespace partita::detail
