#include "outage_watch.hpp"

#include <algorithm>

#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/workloads/drawing.hpp>

namespace partita::detail {

bool outage_watch::is_minority(const current_faults& faults) const {
    const auto faulty = std::ranges::count_if(
        workload_.members, [&](node_id it) { return faults.nodes.contains(it); });
    return std::ssize(workload_.members) >= servers_with_minority_min &&
           2 * faulty < std::ssize(workload_.members) && !healthy_servers(faults).empty();
}

word_list outage_watch::healthy_servers(const current_faults& faults) const {
    // The client itself then has to find a server that works.
    if (workload_.repertoire.servers.empty()) return {workload_.servers.front().name};
    word_list names;
    for (const network_host& each : workload_.servers) {
        if (!faults.nodes.contains(each.node)) names.push_back(each.name);
    }
    return names;
}

std::optional<std::string> outage_watch::count(const ended_update& update,
                                               const current_faults& faults) {
    const workloads::call& request = update.request;
    if (request.operation != &workload_.row().operations.front() || !workloads::is_update(request))
        return std::nullopt;
    if (!update.error) last_success_ = std::max(last_success_, update.begin);
    if (!update.error || !is_minority(faults) || (since_ && *since_ < faults.last_change)) {
        since_.reset();
        late_failures_.clear();
    }
    const word_list servers = healthy_servers(faults);
    const std::string& server =
        workload_.repertoire.servers.empty() ? workload_.servers.front().name : request.server;
    // An exit code does not tell a refusal from an error.
    const bool may_be_refusal = request.operation->may_be_refused() && request.client != client;
    if (!update.error || may_be_refusal || !is_minority(faults) ||
        std::ranges::count(servers, server) == 0 || update.end < faults.last_change)
        return std::nullopt;

    if (!since_) since_ = std::max({update.begin, faults.last_change, last_success_});
    longest_ = std::max(longest_, update.end - *since_);
    // Only one server may take updates, and a call that began earlier may have come too early.
    if (!workload_.outage_max || has_failed_ ||
        update.begin < later(*since_, *workload_.outage_max))
        return std::nullopt;
    late_failures_.insert(server);
    if (late_failures_.size() < servers.size()) return std::nullopt;
    has_failed_ = true;
    word_list faulty;
    for (const network_host& each : workload_.servers) {
        if (faults.nodes.contains(each.node)) faulty.push_back(each.name);
    }
    return "no `" + request.operation->function + "` succeeded within " +
           time_in_words(*workload_.outage_max) + ", although " +
           (faults.nodes.empty() ? "no server was faulty"
            : faulty.empty()     ? "only a minority of the servers was faulty"
                                 : "only " + joined(faulty) + " had a fault") +
           "; in the last attempt, " + *update.error;
}

bool outage_watch::has_doubt(const current_faults& faults) const {
    return workload_.outage_max && !has_failed_ && is_minority(faults) &&
           (since_ || last_success_ < faults.last_change);
}

std::vector<workloads::call> outage_watch::next_calls(const current_faults& faults) {
    const workloads::workload& row = workload_.row();
    std::vector<workloads::call> calls;
    if (!row.preparation.empty()) calls.push_back({&row.at(row.preparation)});
    calls.push_back(workloads::draw_probe(row, last_unique_));
    const word_list servers = healthy_servers(faults);
    const std::string& server = servers[turn_++ % servers.size()];
    for (workloads::call& each : calls) {
        each.client = client;
        each.server = server;
    }
    return calls;
}

}  // namespace partita::detail
