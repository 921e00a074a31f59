#include <partita/applications/reliable_broadcast.hpp>

#include <algorithm>

#include <partita/sim/trace.hpp>
#include <partita/text/list.hpp>

#include "common/containers.hpp"

namespace partita {

std::optional<finding> reliable_broadcast(const evidence& trial) {
    const auto deliveries = trial.trace.notes<delivered>();
    for (const operation& each : trial.history) {
        if (each.command.name != "broadcast" || each.command.arguments.empty()) continue;
        const std::string& value = each.command.arguments.front();
        std::vector<node_id> receivers;
        std::vector<node_id> laggards;
        laggards.reserve(trial.nodes.size());
        for (const node_id id : trial.nodes) {
            const bool has = std::ranges::any_of(deliveries, [&](const auto& note) {
                return note.node == id && note.value.value == value;
            });
            if (has) receivers.push_back(id);
            if (!has && !common::contains(trial.crashed, id)) laggards.push_back(id);
        }
        const response& reply = each.response;
        if (reply.kind == response_kind::ok && !laggards.empty()) {
            return finding{"ok but not delivered by all",
                           "the caller was told ok, but " + joined_names(laggards, &node_id::name) +
                               " never delivered " + value};
        }
        if (reply.kind == response_kind::fail && !receivers.empty()) {
            return finding{"failed but delivered", "the caller was told that it failed, but " +
                                                       joined_names(receivers, &node_id::name) +
                                                       " delivered " + value};
        }
        if (reply.kind == response_kind::unknown && reply.value == "timeout") {
            return finding{"no answer in time",
                           "the caller of 'broadcast " + value + "' got no answer"};
        }
    }
    return std::nullopt;
}

}  // namespace partita
