#include "recent_losses.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <partita/checkers/operation_counts.hpp>
#include <partita/trials/printed_history.hpp>

namespace partita::detail {

void allow_recent_losses(client_history& history, const trace& log,
                         const cluster_workload& workload) {
    constexpr std::int64_t first_own_process = 1'000'000;
    if (!workload.loss_time) return;
    std::set<time_point> losses;
    for (const traced_event& each : log.events()) {
        if (each.kind == event_kind::crash) losses.insert(each.at);
    }
    if (losses.empty()) return;
    const auto lines = log.notes<history_line>();
    const auto precedes_loss = [&](const client_operation& it) {
        const auto loss = losses.lower_bound(lines.at(it.line - 1).at);
        return loss != losses.end() &&
               (it.response_line == 0 ||
                *loss - lines.at(it.response_line - 1).at <= *workload.loss_time);
    };
    std::map<history_value, std::uint64_t> first_doubts;  // by key
    for (const client_operation& each : history) {
        // One with an unknown outcome may have taken effect just before any later power loss.
        if (is_update(each) && (each.outcome == response_kind::unknown ||
                                (each.outcome == response_kind::ok && precedes_loss(each))))
            first_doubts.emplace(each.key, each.invoked);
    }
    // Another replica can show such an update until the one that has lost it becomes the leader.
    std::map<history_value, std::set<history_value>> results;  // by key
    for (auto each = history.rbegin(); each != history.rend(); ++each) {
        if (is_update(*each) || each->outcome != response_kind::ok) continue;
        const auto doubt = first_doubts.find(each->key);
        const bool may_be_undone =
            precedes_loss(*each) || (workload.members.size() > 1 && results.contains(each->key) &&
                                     lines.at(each->response_line - 1).at >= *losses.begin());
        if (may_be_undone && doubt != first_doubts.end() && doubt->second < each->responded) {
            each->outcome = response_kind::fail;
        } else {
            results[each->key].insert(each->result);
        }
    }
    const bool has_unique_values = workload.row().shared_keys != 0 && !workload.row().only_grows;
    for (client_operation& each : history) {
        if (!is_update(each) || each.outcome != response_kind::ok || !precedes_loss(each)) continue;
        // It has survived. With an unknown outcome, it could pass for later than newer writes.
        if (has_unique_values && !each.argument.nothing() &&
            results[each.key].contains(each.argument))
            continue;
        each.outcome = response_kind::unknown;
        each.result = {};
        each.responded = client_operation::never;
        // Its process has gone on, which one with an unknown outcome cannot.
        each.process =
            workload.process_of(workload.client_of(each.process),
                                first_own_process + static_cast<std::int64_t>(each.line));
    }
}

}  // namespace partita::detail
