#pragma once

#include <algorithm>
#include <vector>

#include <partita/partita.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/live_trial.hpp>

#include "cluster_actor.hpp"

/// How the phases of a trial observe and instruct the machines of a cluster.
namespace partita::detail {

/// Follows the notes of a running trial. Reads each event once.
class note_cursor {
   public:
    /// Starts at the first event.
    explicit note_cursor(live_trial& trial) : trial_(trial) {}

    /// Calls `visit(trace, event)` for each new note.
    void advance(const auto& visit) {
        const trace& log = trial_.trace();
        for (; next_ < log.events().size(); ++next_) {
            if (log.events()[next_].kind == event_kind::note) visit(log, log.events()[next_]);
        }
    }

   private:
    live_trial& trial_;
    std::size_t next_ = 0;
};

/// Runs `action` in an actor of the node, which must be up.
inline void act_on(live_trial& trial, node_id id, const fiber_function& action) {
    if (node* const host = trial.control()->find(id)) host->spawn_fiber("", action);
}

/// Sends a request to the cluster's actor on each node, without using the network.
template <described Request>
void request(live_trial& trial, const std::vector<node_id>& nodes, const Request& content = {}) {
    for (const node_id each : nodes) {
        act_on(trial, each, [content](fiber_context& self) {
            self.send(self.local(cluster_actor_name), content);
        });
    }
}

/// A random search abandons a trial that is busy during one long wait.
inline void wait_in_pieces(live_trial& trial, duration time) {
    constexpr duration piece = long_wait / 2;
    for (; time > duration{0}; time -= piece) trial.take("wait " + to_text(std::min(time, piece)));
}

std::vector<node_id> nodes_where(const cluster_layout& cluster, const auto& condition) {
    std::vector<node_id> nodes;
    for (const cluster_host& each : cluster.hosts) {
        if (condition(each)) nodes.push_back(each.address.node);
    }
    return nodes;
}

/// Each trial has a machine that no fault affects: a host, or else the one that runs the steps.
inline supervised_resources& resources_of(live_trial& trial, const cluster_layout& cluster) {
    const auto outside = nodes_where(cluster, [](const cluster_host& it) { return !it.is_node(); });
    return resources_of(*trial.control()->find(outside.empty() ? node_id("c1") : outside.front()));
}

inline bool has_probes(const cluster_host& host) { return !host.probes.empty(); }

/// The actors bound each command, so this bound is reached only if one of them is stuck.
inline duration time_for_jobs(const cluster_layout& cluster) {
    std::size_t commands = 1;
    for (const cluster_host& each : cluster.hosts)
        commands += each.setup.size() + each.hooks.size() + (each.after.empty() ? 0 : 1);
    return 2 * static_cast<std::int64_t>(commands) * setup_time_max;
}

}  // namespace partita::detail
