#include "recent_losses.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include <partita/checkers/operation_counts.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/printed_history.hpp>

#include "cluster_control.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

bool is_among(std::string_view verb, std::initializer_list<std::string_view> verbs) {
    return std::ranges::count(verbs, verb) != 0;
}

/// Both limits are included.
struct time_span {
    time_point begin;
    time_point end;
};

/// A server that syncs by a timer needs the whole promised time without a break.
class sync_clock {
   public:
    /// Call for the events of its node, in order. The result must not depend on those that only a
    /// detailed trace has.
    void read(const trace& log, const traced_event& event, duration promise) {
        const duration needed =
            promise + (event.at - promise < hindered_until_ ? writeback_time : 0s);
        if (halts_.empty()) {
            if (!is_recovering_ && event.at - last_break_ >= needed)
                unsynced_.begin = std::max(unsynced_.begin, event.at - needed);
            unsynced_.end = event.at;
        }
        const std::set<halt> old_halts = halts_;
        const std::string_view verb = event.kind == event_kind::fault ? log.reason(event) : "";
        const bool listens = note_in<server_listens>(log, event).has_value();
        const bool starts = listens || note_in<program_start>(log, event);
        has_listened_ = has_listened_ || listens;
        if (starts) is_recovering_ = has_listened_ && !listens;
        if (is_among(verb, {"kill", "stop", "recreate"})) halts_.insert(halt::ended);
        if (verb == "restart") halts_.erase(halt::ended);
        if (verb == "freeze") halts_.insert(halt::frozen);
        if (is_among(verb, {"thaw", "resume"})) halts_.erase(halt::frozen);
        if (event.kind == event_kind::pause) halts_.insert(halt::paused);
        if (event.kind == event_kind::resume) halts_.erase(halt::paused);
        if (starts || verb == "resolve_all" || event.kind == event_kind::restart) halts_.clear();
        if (starts || halts_ != old_halts) last_break_ = event.at;
        // A server may answer calls while it shuts down.
        if (note_in<program_killed>(log, event)) unsynced_.end = event.at;
        if (event.kind == event_kind::restart) unsynced_ = {event.at, event.at};
        read_hindrance(log, event, verb, starts && !listens);
    }

    /// The time of the updates that it may have taken, and need not have synced.
    [[nodiscard]] time_span unsynced() const { return unsynced_; }

   private:
    enum class halt : std::uint8_t { ended, frozen, paused };
    /// After this time, the disk has the data even without a sync.
    static constexpr duration writeback_time = 30s;

    /// These faults can delay a sync while the server goes on.
    void read_hindrance(const trace& log, const traced_event& event, std::string_view verb,
                        bool starts) {
        const auto shift = [&] { return log.text(event).substr(log.text(event).rfind(' ')); };
        if (verb == "clock") clock_shifts_.insert(shift());
        if (verb == "end clock") (void)clock_shifts_.extract(shift());
        if (verb == "resolve_all") clock_shifts_.clear();
        if (verb == "freeze_child") has_frozen_child_ = true;
        if (starts || is_among(verb, {"end freeze_child", "resolve_all"}))
            has_frozen_child_ = false;
        if (!clock_shifts_.empty() || has_frozen_child_) {
            hindered_until_ = time_point::max();
        } else if (hindered_until_ == time_point::max() || event.kind == event_kind::disk_fault ||
                   is_among(verb, {"stall", "kill_child"})) {
            hindered_until_ = event.at + writeback_time;
        }
    }

    std::set<halt> halts_;
    std::multiset<std::string_view> clock_shifts_;  // of the faults that have not ended
    bool has_frozen_child_ = false;
    bool has_listened_ = false;
    bool is_recovering_ = false;
    time_point last_break_{};
    time_point hindered_until_ = time_point::min();
    time_span unsynced_{};
};

/// A power loss may have taken the updates of these times.
struct lossy_times {
    std::vector<time_span> promised;
    std::vector<time_span> excused;  ///< because a fault may have delayed a sync
};

lossy_times lossy_times_in(const trace& log, duration promise) {
    std::map<node_id, sync_clock> clocks;
    lossy_times times;
    for (const traced_event& each : log.events()) {
        const node_id node = each.kind == event_kind::fault ? each.subject : each.node;
        if (node == node_id{}) {
            for (auto& [id, clock] : clocks) clock.read(log, each, promise);
            continue;
        }
        clocks[node].read(log, each, promise);
        if (each.kind != event_kind::crash) continue;
        times.promised.push_back({each.at - promise, each.at});
        times.excused.push_back(clocks[node].unsynced());
    }
    return times;
}

}  // namespace

void allow_recent_losses(client_history& history, const trace& log,
                         const cluster_workload& workload, excuse_log& excuses,
                         bool has_final_reads) {
    constexpr std::int64_t first_own_process = 1'000'000;
    if (!workload.loss_time) return;
    const lossy_times losses = lossy_times_in(log, *workload.loss_time);
    if (losses.promised.empty()) return;
    const auto lines = log.notes<history_line>();
    const auto precedes_loss = [&](const client_operation& it) {
        const auto overlaps = [&](const time_span& span) {
            return lines.at(it.line - 1).at <= span.end &&
                   (it.response_line == 0 || lines.at(it.response_line - 1).at >= span.begin);
        };
        return std::ranges::any_of(losses.promised, overlaps) ||
               (std::ranges::any_of(losses.excused, overlaps) && excuses.grant(excuse::late_sync));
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
        const bool may_be_on_other_replica =
            workload.members.size() > 1 && (!has_final_reads || results.contains(each->key)) &&
            lines.at(each->response_line - 1).at >= losses.promised.front().end;
        if (doubt != first_doubts.end() && doubt->second < each->responded &&
            (may_be_on_other_replica || precedes_loss(*each))) {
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
