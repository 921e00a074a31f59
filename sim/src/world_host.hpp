#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <partita/sim/world.hpp>

#include "event_queue.hpp"
#include "simulated_storage.hpp"

namespace partita {

/// A node's place in the world: what stays when the node itself is gone.
struct world::host {
    node_id id;
    std::unique_ptr<node_transport> transport;  // null: the world itself
    std::unique_ptr<running_node> running;      // null while down
    std::uint64_t incarnation = 1;
    std::string role;  // as its overlay tells it, in this life
    bool started = false;
    bool woken = false;  // see world::wake()
    bool paused = false;
    /// What happened while it was paused, in order; no memory until then.
    std::list<detail::pending> stalled;
    bool catching_up = false;  // no longer paused, but not through with `stalled`
    std::vector<node_id> watched_by;
    std::unique_ptr<simulated_storage> storage;
    random_source link_random{0};
    // destination << 32 | lane index, channel
    std::map<std::pair<std::uint64_t, std::uint64_t>, time_point> lane_ends;
};

}  // namespace partita
