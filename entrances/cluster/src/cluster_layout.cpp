#include "cluster_layout.hpp"

#include <algorithm>

#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/quote.hpp>

#include "workload/cluster_workload.hpp"

namespace partita::detail {

result<duration> recovery_bound(const std::string& value) {
    using namespace std::chrono_literals;
    const auto bound =
        parse_duration(value == "off" || value == "auto" ? usual_recovery_bound : value);
    if (bound && *bound >= 1s && *bound <= 24h) return *bound;
    return fail(error_code::bad_input,
                "recovers: found " + shown(value) + ", expected 1s to 24h, auto or off");
}

std::vector<node_id> cluster_layout::nodes_with(host_role role) const {
    std::vector<node_id> nodes;
    for (const cluster_host& each : hosts) {
        if (each.role == role) nodes.push_back(each.address.node);
    }
    return nodes;
}

std::vector<node_id> cluster_layout::final_nodes() const {
    std::vector<node_id> nodes;
    for (const cluster_host& each : hosts) {
        if (each.has_final_clients()) nodes.push_back(each.address.node);
    }
    return nodes;
}

std::vector<node_id> cluster_layout::containers() const {
    std::vector<node_id> nodes;
    for (const cluster_host& each : hosts) {
        if (each.program.is_on_host) nodes.push_back(each.address.node);
    }
    return nodes;
}

std::vector<node_id> cluster_layout::test_nodes() const {
    std::vector<node_id> nodes;
    for (const cluster_host& each : hosts) {
        if (each.runs_tests) nodes.push_back(each.address.node);
    }
    return nodes;
}

bool cluster_layout::has_clients() const {
    return !nodes_with(host_role::client).empty() || !final_nodes().empty();
}

const cluster_host* cluster_layout::template_host() const {
    const auto has_tests = [](const cluster_host& it) { return !it.tests.commands.empty(); };
    const auto host = std::ranges::find_if(hosts, has_tests);
    return host == hosts.end() ? nullptr : &*host;
}

std::optional<node_id> cluster_layout::stepped_client() const {
    if (workload) return workload->host.node;
    const cluster_host* const tests = template_host();
    return tests == nullptr ? std::nullopt : std::optional(tests->address.node);
}

std::vector<network_host> cluster_layout::operated_servers() const {
    std::vector<network_host> servers;
    for (const cluster_host& each : hosts) {
        if (each.role == host_role::server && each.is_node()) servers.push_back(each.address);
    }
    return servers;
}

std::size_t cluster_layout::node_count() const {
    return static_cast<std::size_t>(std::ranges::count_if(hosts, &cluster_host::is_node));
}

result<void> check_delay_max(const std::string& value) {
    if (value == "auto" || value == "off") return {};
    const auto length = parse_duration(value);
    if (length && *length >= duration{0} && *length <= std::chrono::hours(24)) return {};
    return fail(error_code::bad_input, "delay-max: found " + shown(value) +
                                           ", expected auto, off or a duration of up to 24h");
}

const cluster_host& cluster_layout::host_of(node_id id) const {
    const auto host =
        std::ranges::find_if(hosts, [&](const cluster_host& it) { return it.address.node == id; });
    PARTITA_ASSERT(host != hosts.end());
    return *host;
}

}  // namespace partita::detail
