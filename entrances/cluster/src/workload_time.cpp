#include "workload_time.hpp"

#include <algorithm>
#include <vector>

#include <partita/trials/account.hpp>

#include "cluster_actor.hpp"

namespace partita::detail {
namespace {

using time_range = std::pair<time_point, time_point>;

/// From the first start of a command that does work to the last end of one.
std::optional<time_range> time_of_commands(const cluster_host& host, const trace& log) {
    const auto does_work = [&](const std::string& name) {
        const template_command* const rules = host.tests.find(name);
        return rules != nullptr && rules->role != command_role::first && !rules->is_last();
    };
    std::optional<time_range> range;
    std::size_t running = 0;
    for (const traced_event& each : log.events()) {
        if (const auto start = note_in<command_start>(log, each); start && does_work(start->name)) {
            range = time_range(range ? range->first : each.at, time_point::max());
            ++running;
        } else if (const auto end = note_in<command_end>(log, each); end && does_work(end->name)) {
            if (range && --running == 0) range->second = each.at;
        }
    }
    return range;
}

/// No fault precedes the start of a client, so the range begins with the trial.
time_range time_of_client(node_id client, const trace& log) {
    const auto exit = std::ranges::find_if(log.events(), [&](const traced_event& it) {
        return it.node == client && note_in<program_exit>(log, it);
    });
    return {time_point{}, exit == log.events().end() ? time_point::max() : exit->at};
}

}  // namespace

std::optional<time_range> workload_time_in(const cluster_layout& cluster, const trace& log) {
    if (cluster.nodes_with(host_role::client).empty())
        return time_range{time_point{}, time_point::max()};
    std::optional<time_range> whole;
    for (const cluster_host& each : cluster.hosts) {
        if (each.role != host_role::client) continue;
        const std::optional<time_range> range = each.tests.commands.empty()
                                                    ? time_of_client(each.address.node, log)
                                                    : time_of_commands(each, log);
        if (!range) continue;
        const time_range others = whole.value_or(*range);
        whole = time_range(std::min(others.first, range->first),
                           std::max(others.second, range->second));
    }
    return whole;
}

}  // namespace partita::detail
