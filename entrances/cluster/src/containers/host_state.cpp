#include "host_state.hpp"

#include <algorithm>
#include <chrono>

#include <partita/runtime/context_access.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::detail {

bool host_state::move(context& self, node_id id, const std::string& new_alias) {
    if (!move_host(hosts, id, context_access::current_event(self))) return false;
    if (!new_alias.empty()) hosts.back().aliases.push_back(new_alias);
    for (const auto& [other, learn] : listeners) {
        if (other != id) learn();
    }
    return true;
}

void host_state::rename(context& self, const cluster_host& host) {
    // Docker names a container's machine after the beginning of its id.
    constexpr std::size_t id_digits = 12;
    container_state& state = containers[host.address.node];
    const std::uint64_t id = mix_bits(name_hash(host.address.name) + ++state.recreations);
    if (host.program.container.value().host_name.empty())
        state.host_name = to_hex(id).substr(0, id_digits);
    if (host.gets_new_addresses) move(self, host.address.node, state.host_name);
}

void prepare_host(const cluster_layout& cluster, supervised_resources& shared) {
    if (shared.host || (!cluster.operations && cluster.containers().empty())) return;
    shared.host = std::make_shared<host_state>(host_state{cluster.hosts.front().program.hosts});
}

duration operator_delay(const cluster_layout& cluster, const cluster_host& host) {
    constexpr std::chrono::seconds start_time(10);
    constexpr std::chrono::seconds time_to_health(60);
    // The `after` lines have no cycle, so each round settles at least one more server.
    std::map<node_id, duration> delays;
    for (std::size_t round = 0; round < cluster.hosts.size(); ++round) {
        for (const cluster_host& each : cluster.hosts) {
            duration& delay = delays[each.address.node];
            for (const dependency& other : each.after) {
                const bool has_probes = !cluster.host_of(other.node).probes.empty();
                delay = std::max<duration>(
                    delay, delays[other.node] + (has_probes ? time_to_health : start_time));
            }
        }
    }
    return start_time + delays[host.address.node];
}

}  // namespace partita::detail
