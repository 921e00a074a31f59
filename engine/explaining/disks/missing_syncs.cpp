#include <engine/explaining/disks/missing_syncs.hpp>

#include <algorithm>
#include <map>
#include <set>

#include <engine/explaining/disks/recorded_trial.hpp>
#include <partita/sim/workspace.hpp>
#include <partita/workers/worker.hpp>

namespace partita::engine {
namespace {

/// The places for a sync of one file or directory before one power loss, in order.
using sync_places = std::vector<missing_sync>;

/// The events after which the node has shown something: a packet, a line or the end of a job.
std::set<std::uint64_t> visible_effects(const outcome& result, const file_log& log, node_id id) {
    std::set<std::uint64_t> events;
    for (const traced_event& each : result.trace.events()) {
        if (each.kind == event_kind::send && each.node == id) events.insert(each.id.value - 1);
    }
    for (const printed_line& each : result.printed) {
        if (each.node == id) events.insert(each.events_before);
    }
    for (const logged_job& each : log.jobs) {
        if (each.node == id && each.status) events.insert(each.end_event);
    }
    return events;
}

/// By the inode to sync.
std::map<inode_number, sync_places> places_before(const disk_incident& incident,
                                                  const file_log& log, const outcome& result) {
    const std::set<std::uint64_t> effects = visible_effects(result, log, incident.node);
    const auto time_of = [&](std::uint64_t event) { return result.trace.events()[event - 1].at; };
    std::map<inode_number, sync_places> places;
    std::map<inode_number, std::size_t> next_syncs;
    std::optional<std::size_t> survivor;
    for (auto it = incident.sites.rbegin(); it != incident.sites.rend(); ++it) {
        const disk_call& call = log.calls[*it];
        if (call.action == file_action::sync) next_syncs[call.file] = *it;
        if (incident.missing.contains(*it)) {
            missing_sync place{*it, survivor};
            if (const auto own = next_syncs.find(synced_inode(call)); own != next_syncs.end())
                place.own_sync = own->second;
            const std::uint64_t end =
                place.own_sync ? log.calls[*place.own_sync].event : incident.event;
            if (survivor && log.calls[*survivor].event > end) place.survivor.reset();
            const auto effect = effects.lower_bound(call.event);
            if (place.survivor || (effect != effects.end() && *effect < end) ||
                (!place.own_sync && time_of(call.event) < time_of(end)))
                places[synced_inode(call)].push_back(place);
        }
        if (call.is_stored) survivor = *it;
    }
    for (auto& [inode, each] : places) std::ranges::reverse(each);
    return places;
}

/// Files precede directories, because under ext4 the sync of a new file also covers its name.
std::vector<sync_places> ranked_places(const file_log& log, const outcome& result,
                                       const std::vector<disk_incident>& incidents) {
    std::vector<sync_places> groups;
    for (auto incident = incidents.rbegin(); incident != incidents.rend(); ++incident) {
        if (incident->kind != incident_kind::power_loss) continue;
        std::map<inode_number, sync_places> places = places_before(*incident, log, result);
        for (const disk_damage& each : incident->damages) {
            if (auto entry = places.extract(synced_inode(log.calls[each.calls.front()])))
                groups.push_back(std::move(entry.mapped()));
        }
    }
    return groups;
}

/// Reduces a set of syncs with which the trial holds. Each step is confirmed by a trial.
class sync_search {
   public:
    sync_search(const application& app, schedule input, const file_log& log)
        : app_(app), schedule_(std::move(input)), log_(log) {}

    std::vector<missing_sync> run(std::vector<sync_places> groups) {
        // A sync just before the power loss saves everything, and so hides a wrong order of two
        // changes. Syncs that would have kept the order say more.
        std::vector<sync_places> ordering = groups;
        std::size_t others = 0;
        for (sync_places& each : ordering)
            others += std::erase_if(each, [](const missing_sync& it) { return !it.survivor; });
        std::erase_if(ordering, [](const sync_places& it) { return it.empty(); });
        if (!ordering.empty() && others != 0 && holds_with(ordering)) {
            groups = std::move(ordering);
        } else if (!holds_with(groups)) {
            return {};
        }
        shorten(groups, groups);
        // The last group is needed, or shorten() would have removed it.
        for (std::size_t index = groups.size() - 1; index-- > 0 && trials_left_ > 0;) {
            std::vector<sync_places> fewer = groups;
            fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(index));
            if (holds_with(fewer)) groups = std::move(fewer);
        }
        std::vector<missing_sync> syncs;
        for (sync_places& each : groups) {
            shorten(each, groups);
            syncs.push_back(each.back());
        }
        std::ranges::sort(syncs, {}, &missing_sync::after);
        return syncs;
    }

   private:
    /// Each group has one sync, at its last place.
    bool holds_with(const std::vector<sync_places>& groups) {
        --trials_left_;
        file_recording recording;
        for (const sync_places& each : groups) {
            const disk_call& change = log_.calls[each.back().after];
            recording.added_syncs.push_back({change.node, change.label, synced_inode(change)});
        }
        return run_recorded(app_, schedule_, recording, &space_).verdict == verdict::holds;
    }

    /// Cuts the end off `list`, by bisection. It is `groups` or one of them.
    template <typename List>
    void shorten(List& list, const std::vector<sync_places>& groups) {
        for (std::size_t too_few = 0; list.size() > too_few + 1 && trials_left_ > 0;) {
            List whole = list;
            list.resize((too_few + list.size()) / 2);
            if (holds_with(groups)) continue;
            too_few = list.size();
            list = std::move(whole);
        }
    }

    const application& app_;
    schedule schedule_;
    const file_log& log_;
    workspace space_;  // the trials are equal up to their power loss
    int trials_left_ = 20;
};

}  // namespace

std::vector<missing_sync> missing_syncs_of(const application& app, const schedule& input,
                                           const outcome& original, const file_log& log,
                                           const std::vector<disk_incident>& incidents,
                                           const isolation_options& isolation) {
    const std::vector<sync_places> groups = ranked_places(log, original, incidents);
    if (groups.empty()) return {};
    const auto search = [&] { return sync_search(app, amended(input, original), log).run(groups); };
    return call_in_worker<std::vector<missing_sync>>(search, isolation.watchdog)
        .value_or(std::vector<missing_sync>{});
}

}  // namespace partita::engine
