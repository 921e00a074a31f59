#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "live_node.hpp"

namespace partita::detail {

/// A route request (broadcast) or liveness probe (unicast). `wanted` replies to the origin.
struct way_question {
    node_id wanted;
};
PARTITA_MESSAGE(way_question, wanted)
struct way_answer {
    std::uint64_t life = 0;  ///< the sender's incarnation
};
PARTITA_MESSAGE(way_answer, life)

/// On-demand route discovery over the broadcast tree, as in AODV (Perkins, Royer, WMCSA 1999). Each
/// node that relays or receives a message learns the reverse route. Messages are queued during
/// discovery and dropped if it fails.
class route_finder {
   public:
    explicit route_finder(live_node& home) : home_(home) {}

    /// The last known next hop towards a node.
    [[nodiscard]] std::optional<node_id> next_hop(node_id) const;
    void learn(node_id target, node_id neighbour);
    /// Discards a route that looped.
    void forget(node_id target) { routes_.erase(target); }

    /// Queues a message. Returns true if the caller must send a route request.
    [[nodiscard]] bool wait(envelope_ptr&&);
    /// Removes and returns the messages that now have a route, in order per destination. A
    /// misrouted message does not return to its previous hop until a new route is learned.
    [[nodiscard]] std::vector<envelope_ptr> take_routable();
    /// Records all queued messages as lost in a crash.
    void drop_in_crash();
    /// Drops the messages of failed searches and returns the destinations to retry.
    [[nodiscard]] std::vector<node_id> tick(time_point now);
    [[nodiscard]] std::optional<time_point> next_due() const;

   private:
    struct search {
        std::vector<envelope_ptr> waiting;
        time_point due;
        int requests = 1;
        node_id excluded_hop;  // the sender of a misrouted message
    };
    live_node& home_;
    std::map<node_id, node_id> routes_;
    std::map<node_id, search> searches_;
};

}  // namespace partita::detail
