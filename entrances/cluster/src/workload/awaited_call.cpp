#include "awaited_call.hpp"

#include <algorithm>

namespace partita::detail {

std::optional<duration> awaited_call::pause_after_error(time_point now) {
    constexpr duration pause_min = std::chrono::milliseconds(250);
    // The first attempt may only have met a broken connection. Later ones wait for an election.
    if (++errors == 1 && now < deadline) return duration{0};
    // The last one needs some time for its answer.
    const duration pause_max = deadline - now - pause_min;
    if (pause_max <= duration{0}) return std::nullopt;
    return std::min(pause_min + (now - begin) / 3, pause_max);
}

bool are_most_out(const std::vector<network_host>& servers, const current_faults& faults) {
    int lead = 0;
    for (const network_host& each : servers) {
        if (!faults.absent.contains(each.node)) lead += faults.out.contains(each.node) ? 1 : -1;
    }
    return lead > 0;
}

std::string healthy_server(const std::vector<network_host>& servers, const std::string& name,
                           bool takes_next, const current_faults& faults) {
    const auto first =
        static_cast<std::size_t>(std::ranges::find(servers, name, &network_host::name) -
                                 servers.begin()) +
        (takes_next ? 1 : 0);
    for (std::size_t turn = 0; turn < servers.size(); ++turn) {
        const network_host& each = servers[(first + turn) % servers.size()];
        if (!faults.out.contains(each.node) && !faults.absent.contains(each.node)) return each.name;
    }
    return servers[first % servers.size()].name;
}

}  // namespace partita::detail
