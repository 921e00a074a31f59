#pragma once

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <partita/sim/world.hpp>

#include "event_queue.hpp"
#include "simulated_storage.hpp"

namespace partita {

/// The per-node state of the world. It outlives crashes.
struct world::host {
    node_id id;
    std::unique_ptr<transport_port> transport;  // null: the network itself
    std::unique_ptr<running_node> running;      // null while down
    std::uint64_t incarnation = 1;
    std::string role;  // from the overlay of this incarnation
    bool started = false;
    bool woken = false;  // see world::wake()
    bool paused = false;
    /// Events missed while paused, in order. An empty list does not allocate.
    std::list<detail::pending> stalled;
    bool catching_up = false;  // resumed, but still draining `stalled`
    std::vector<node_id> watched_by;
    std::unique_ptr<simulated_storage> storage;
    random_source link_random{0};
    // destination << 32 | lane index, channel
    std::map<std::pair<std::uint64_t, std::uint64_t>, time_point> lane_ends;

    /// What decides whether a message reaches a later incarnation.
    struct crash_history {
        std::vector<event_id> crashes;
        std::uint64_t last_boot = 0;            // the size of the trace
        std::map<std::uint64_t, bool> answers;  // of world_options::keeps_backlog
        std::vector<std::pair<time_point, detail::pending>> backlog;
        std::optional<time_point> release_time;  // of the last backlog
        std::set<node_id> new_lanes;  // the senders whose lanes have reached this incarnation
    };
    std::unique_ptr<crash_history> past;  // null before the first crash
};

}  // namespace partita
