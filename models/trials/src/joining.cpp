#include "joining.hpp"

#include <algorithm>
#include <set>

#include <partita/runtime/overlay.hpp>

namespace partita::detail {
namespace {

/// Whether all nodes are up and can reach each other, directly or indirectly.
bool is_cluster_connected(world& simulation, const std::vector<node_id>& nodes) {
    std::set<node_id> reached{nodes.front()};
    std::vector<node_id> frontier{nodes.front()};
    while (!frontier.empty()) {
        const node* const host = simulation.find(frontier.back());
        frontier.pop_back();
        if (host == nullptr) return false;
        for (const node_id each : host->connected()) {
            if (reached.insert(each).second) frontier.push_back(each);
        }
    }
    return reached.size() == nodes.size();
}

}  // namespace

void wait_for_members(world& simulation, const std::vector<node_id>& nodes) {
    constexpr duration bound = std::chrono::seconds(30);
    node* const first = simulation.find(nodes.front());
    const bool some_know_all = first == nullptr || first->overlay().knows_all();
    // A client of a server only needs to know a server.
    const auto is_client = [&](node& member) {
        return some_know_all && !member.overlay().knows_all();
    };
    auto missing = nodes.begin();  // the node that failed the last check
    const auto complete = [&] {
        const auto knows_all = [&](node_id id) {
            node* const host = simulation.find(id);
            if (host == nullptr) return false;
            const std::size_t count = host->members().size();
            return count == nodes.size() || (count > 1 && is_client(*host));
        };
        const auto reaches_all = [&](node_id id) {
            const overlay& routes = simulation.find(id)->overlay();
            if (is_client(*simulation.find(id))) return routes.next_hop(nodes.front()).has_value();
            return std::ranges::all_of(nodes, [&](node_id other) {
                return other == id || routes.next_hop(other).has_value();
            });
        };
        // This runs after every event, so test the cheapest condition first: the node that failed
        // last, then the membership of all nodes, then the routes.
        if (!knows_all(*missing)) return false;
        missing = std::ranges::find_if_not(nodes, knows_all);
        if (missing != nodes.end()) return false;
        missing = nodes.begin();
        return std::ranges::all_of(nodes, reaches_all);
    };
    const time_point limit = later(simulation.now(), bound);
    constexpr duration pause = std::chrono::seconds(1);
    const time_point deadline = some_know_all ? limit : later(simulation.now(), pause);
    if (simulation.run_until(complete, deadline) || some_know_all) return;
    while (!simulation.end() && simulation.now() < limit &&
           !is_cluster_connected(simulation, nodes))
        simulation.run_for(pause);
}

}  // namespace partita::detail
