#include "start_order.hpp"

#include <algorithm>

namespace partita::detail {

start_order::start_order(live_trial& trial, const cluster_layout& cluster)
    : trial_(trial), notes_(trial) {
    for (const cluster_host& each : cluster.hosts) {
        if (!each.after.empty()) waiting_.push_back(&each);
    }
}

bool start_order::can_start(const cluster_host& host) const {
    return std::ranges::all_of(host.after, [&](const dependency& it) {
        return reached_.contains({it.node, it.awaited});
    });
}

bool start_order::is_due() {
    using enum dependency::state;
    notes_.advance([&](const trace& log, const traced_event& event) {
        if (note_in<program_start>(log, event)) reached_.emplace(event.node, started);
        if (note_in<server_ready>(log, event)) reached_.emplace(event.node, ready);
        if (note_in<task_done>(log, event)) reached_.emplace(event.node, done);
    });
    return std::ranges::any_of(waiting_, [&](const cluster_host* it) { return can_start(*it); });
}

void start_order::start_due() {
    // Docker needs this long to start a container. Here computing takes no time, so without it a
    // server would begin at the very moment in which the one that it is after begins.
    trial_.take("wait 200ms");
    std::vector<node_id> due;
    std::erase_if(waiting_, [&](const cluster_host* it) {
        if (can_start(*it)) due.push_back(it->address.node);
        return can_start(*it);
    });
    request<start_server>(trial_, due);
}

}  // namespace partita::detail
