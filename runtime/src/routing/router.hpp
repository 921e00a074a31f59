#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/envelope.hpp>
#include <partita/text/digest_table.hpp>

#include "deadline_timer.hpp"
#include "routing/survey.hpp"

namespace partita::detail {

/// Follows the survey from `origin` to `wanted`, which sends a way_answer back.
struct way_lookup {
    node_id origin;
    node_id wanted;
    std::uint8_t hops = 0;
};
PARTITA_MESSAGE(way_lookup, origin, wanted, hops)
/// Asks over the known route whether `wanted` is up.
struct way_question {
    node_id wanted;
};
PARTITA_MESSAGE(way_question, wanted)
struct way_answer {
    std::uint64_t life = 0;  ///< the sender's incarnation
};
PARTITA_MESSAGE(way_answer, life)

/// Routes to the nodes that the overlay does not know, found on demand. As in AODV (Perkins, Royer,
/// WMCSA 1999), each node that relays or receives a message learns the reverse route, and a route
/// lasts until it breaks. But a lookup follows a `survey`, and is not flooded. Messages wait during
/// the search, and are lost if it fails. Exists only on the node's first thread.
class router {
   public:
    static constexpr duration probe_interval = std::chrono::seconds(5);

    explicit router(live_node& home) : home_(home), survey_(home) {}

    /// The next hop towards a node, if it is known and still a neighbour.
    [[nodiscard]] std::optional<node_id> next_hop(node_id) const;
    /// Also sends the messages that wait for this route.
    void learn(node_id target, node_id neighbour);
    void forget(node_id target) { routes_.erase(target.bits()); }
    /// Queues a message until a route to its destination is found.
    void await_route(envelope_ptr&&);
    /// Called when connections or neighbours have changed.
    void refresh();
    /// Probes the liveness of an unconnected node periodically, first within `delay`.
    void probe(node_id, duration delay);
    /// Whether a newer monotonic message has arrived by another route.
    [[nodiscard]] bool is_overtaken(const envelope&);

    /// Handles a message to the node itself. Requires: is_own().
    void take(const envelope&);
    [[nodiscard]] static bool is_own(const envelope&);
    /// Records all queued messages as lost in a crash.
    void drop_in_crash();
    [[nodiscard]] std::uint64_t messages_pending() const;

   private:
    struct search {
        std::vector<envelope_ptr> waiting;
        std::uint64_t bytes = 0;
        time_point start;
        time_point due;        // of the next lookup
        node_id excluded_hop;  // the sender of a misrouted message, until a route is learned
    };
    struct probed_node {
        time_point due;  // of the next probe
        int unanswered = 0;
        std::uint64_t incarnation = 0;  // 0: not known yet
    };
    using deadlines = std::set<std::pair<time_point, node_id>>;

    search& search_for(node_id);
    void look_up(node_id target, search&);
    void forward(const way_lookup&, node_id previous);
    void end_search(node_id target, bool has_route);
    [[nodiscard]] bool has_route(node_id target, const search&) const;
    [[nodiscard]] bool handle(const envelope&);
    void on_answer(node_id, std::uint64_t incarnation);
    void set_probe_due(node_id, probed_node&, time_point);
    void send_probe(node_id);
    void tick();
    void update_timer();

    live_node& home_;
    survey survey_;
    digest_table<node_id> routes_;  // by the bits of the destination
    std::map<node_id, search> searches_;
    deadlines lookups_due_;
    std::map<node_id, probed_node> probed_;
    deadlines probes_due_;
    digest_table<std::uint64_t> versions_;  // by queue_gate::subject_of
    deadline_timer timer_;
};

}  // namespace partita::detail
