#include "recent_losses.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <partita/checkers/operation_counts.hpp>
#include <partita/trials/printed_history.hpp>

#include "cluster_control.hpp"

namespace partita::detail {
namespace {

bool is_among(std::string_view verb, std::initializer_list<std::string_view> verbs) {
    return std::ranges::count(verbs, verb) != 0;
}

/// A server that syncs by a timer needs the whole promised time without a break.
class sync_clock {
   public:
    /// Call for the events of its node, in order.
    void read(const trace& log, const traced_event& event, duration promise) {
        if (obstacles_.empty() && event.at - last_break_ >= promise) synced_ = event.at - promise;
        const std::set<obstacle> old_obstacles = obstacles_;
        const std::string_view verb = event.kind == event_kind::fault ? log.reason(event) : "";
        const bool starts = note_in<program_start>(log, event).has_value();
        if (is_among(verb, {"kill", "stop", "recreate"})) obstacles_.insert(obstacle::ended);
        if (starts || verb == "restart") obstacles_.erase(obstacle::ended);
        if (verb == "freeze") obstacles_.insert(obstacle::frozen);
        if (is_among(verb, {"thaw", "resume", "kill"})) obstacles_.erase(obstacle::frozen);
        if (event.kind == event_kind::pause) obstacles_.insert(obstacle::paused);
        if (event.kind == event_kind::resume) obstacles_.erase(obstacle::paused);
        if (event.kind == event_kind::disk_fault ||
            is_among(verb, {"stall", "clock", "freeze_child", "kill_child"}))
            obstacles_.insert(obstacle::hindered);
        if (event.kind == event_kind::restart) {
            obstacles_.clear();
            synced_ = event.at;
        }
        if (starts || obstacles_ != old_obstacles) last_break_ = event.at;
    }

    /// What was acknowledged before this time must be on its disk.
    [[nodiscard]] time_point synced() const { return synced_; }

   private:
    /// No event tells when a hindered server works normally again.
    enum class obstacle : std::uint8_t { ended, frozen, paused, hindered };

    std::set<obstacle> obstacles_;
    time_point last_break_{};
    time_point synced_{};
};

/// For the time of each power loss, that of the oldest update which it or a later one may take.
std::map<time_point, time_point> power_losses_in(const trace& log, duration promise) {
    std::map<node_id, sync_clock> clocks;
    std::map<time_point, time_point> losses;
    for (const traced_event& each : log.events()) {
        sync_clock& clock = clocks[each.kind == event_kind::fault ? each.subject : each.node];
        clock.read(log, each, promise);
        if (each.kind != event_kind::crash) continue;
        losses.emplace(each.at, each.at - promise);
        for (auto it = losses.lower_bound(clock.synced()); it != losses.end(); ++it)
            it->second = std::min(it->second, clock.synced());
    }
    return losses;
}

}  // namespace

void allow_recent_losses(client_history& history, const trace& log,
                         const cluster_workload& workload) {
    constexpr std::int64_t first_own_process = 1'000'000;
    if (!workload.loss_time) return;
    const std::map<time_point, time_point> losses = power_losses_in(log, *workload.loss_time);
    if (losses.empty()) return;
    const auto lines = log.notes<history_line>();
    const auto precedes_loss = [&](const client_operation& it) {
        const auto loss = losses.lower_bound(lines.at(it.line - 1).at);
        return loss != losses.end() &&
               (it.response_line == 0 || lines.at(it.response_line - 1).at >= loss->second);
    };
    const bool has_unique_values = workload.row().shared_keys != 0 && !workload.row().only_grows;
    // By key and value. Where values are not unique, a read may show any update of its key.
    std::map<std::pair<history_value, history_value>, std::uint64_t> first_doubts;
    for (const client_operation& each : history) {
        // One with an unknown outcome may have taken effect just before any later power loss.
        if (is_update(each) && (each.outcome == response_kind::unknown ||
                                (each.outcome == response_kind::ok && precedes_loss(each))))
            first_doubts.emplace(
                std::pair(each.key, has_unique_values ? each.argument : history_value{}),
                each.invoked);
    }
    // Another replica can show such an update until the one that has lost it becomes the leader.
    std::map<history_value, std::set<history_value>> results;  // by key
    for (auto each = history.rbegin(); each != history.rend(); ++each) {
        if (is_update(*each) || each->outcome != response_kind::ok) continue;
        const auto doubt =
            first_doubts.find({each->key, has_unique_values ? each->result : history_value{}});
        const bool may_be_undone =
            precedes_loss(*each) || (workload.members.size() > 1 && results.contains(each->key) &&
                                     lines.at(each->response_line - 1).at >= losses.begin()->first);
        if (may_be_undone && doubt != first_doubts.end() && doubt->second < each->responded) {
            each->outcome = response_kind::fail;
        } else {
            results[each->key].insert(each->result);
        }
    }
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
