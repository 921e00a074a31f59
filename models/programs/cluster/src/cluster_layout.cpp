#include "cluster_layout.hpp"

#include <algorithm>

#include <partita/text/duration.hpp>
#include <partita/text/quote.hpp>

namespace partita::detail {

result<duration> recovery_bound(const std::string& value) {
    using namespace std::chrono_literals;
    const auto bound = parse_duration(value == "off" ? usual_recovery_bound : value);
    if (bound && *bound >= 1s && *bound <= 24h) return *bound;
    return fail(error_code::bad_input,
                "recovers: found " + shown(value) + ", expected 1s to 24h, or off");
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

const cluster_host* cluster_layout::template_host() const {
    const auto has_tests = [](const cluster_host& it) { return !it.tests.commands.empty(); };
    const auto host = std::ranges::find_if(hosts, has_tests);
    return host == hosts.end() ? nullptr : &*host;
}

std::size_t cluster_layout::node_count() const {
    return static_cast<std::size_t>(std::ranges::count_if(hosts, [](const cluster_host& it) {
        return it.role == host_role::server || it.is_faulty;
    }));
}

}  // namespace partita::detail
