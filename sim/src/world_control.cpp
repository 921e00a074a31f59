// What befalls a node as a whole: crashes, restarts, pauses.

#include <algorithm>
#include <set>
#include <utility>

#include <partita/sim/world.hpp>

#include "connections.hpp"
#include "event_queue.hpp"
#include "lanes.hpp"
#include "world_host.hpp"

namespace partita {

using detail::pending;
using detail::pending_kind;

std::vector<node_id> world::nodes() const {
    std::vector<node_id> ids;
    ids.reserve(hosts_.size());
    for (const host& place : hosts_) ids.push_back(place.id);
    return ids;
}

bool world::is_up(node_id id) const { return host_of(id).running != nullptr; }

bool world::is_paused(node_id id) const { return host_of(id).paused; }

void world::crash(node_id id) {
    host& place = host_of(id);
    std::erase(returning_, place_of(id));
    if (!place.running) return;
    record_node(event_kind::crash, id);
    place.running->crash();
    graveyard_.push_back(std::move(place.running));
    if (place.paused || place.catching_up) --stalls_;
    place.paused = place.catching_up = false;
    for (const pending& what : std::exchange(place.stalled, {})) lose(what, "node down");
    // What the dead incarnation still writes, in the handler that it crashed in, reaches no disk.
    auto disk = place.storage->after_crash();
    old_disks_.push_back(std::exchange(place.storage, std::move(disk)));
    place.lane_ends.clear();
    const std::uint32_t self = place_of(id);
    std::erase_if(silences_, [self](const auto& each) {
        return each.first.first == self || each.first.second == self;
    });
    if (lanes_) lanes_->forget(self, now_);
    std::vector<node_id> told = std::exchange(place.watched_by, {});
    const std::set<node_id> watchers(told.begin(), told.end());
    for (const std::uint32_t other : connections_->forget(self)) {
        if (!watchers.contains(hosts_[other].id)) told.push_back(hosts_[other].id);
    }
    for (const node_id watcher : told) tell_peer_down(watcher, id);
}

void world::restart(node_id id) {
    host& place = host_of(id);
    if (place.running || is_returning(id)) return;
    record_node(event_kind::restart, id);
    ++place.incarnation;
    boot(place);
    if (!in_event_ && options_.event_done) options_.event_done();
}

void world::restart_at_once(node_id id) {
    host& place = host_of(id);
    if (is_returning(id)) return;
    crash(id);
    // What is sent to it from here on is for its next incarnation.
    ++place.incarnation;
    returning_.push_back(place_of(id));
}

bool world::is_returning(node_id id) const {
    return std::find(returning_.begin(), returning_.end(), place_of(id)) != returning_.end();
}

void world::boot_returning() {
    while (!returning_.empty() && !in_event_) {
        host& place = hosts_[returning_.front()];
        returning_.erase(returning_.begin());
        record_node(event_kind::restart, place.id);
        boot(place);
        if (options_.event_done) options_.event_done();
    }
}

void world::pause(node_id id) {
    host& place = host_of(id);
    if (!place.running || place.paused) return;
    record_node(event_kind::pause, id);
    if (!place.catching_up) ++stalls_;
    place.paused = true;
    links_changed();
}

void world::resume(node_id id) {
    host& place = host_of(id);
    if (!place.paused) return;
    record_node(event_kind::resume, id);
    place.paused = false;
    links_changed();
    if (!place.catching_up) schedule_catch_up(place);
    place.catching_up = true;
}

void world::schedule_catch_up(const host& place) {
    pending what;
    what.kind = pending_kind::catch_up;
    what.host = place_of(place.id);
    push(now_, std::move(what));
}

}  // namespace partita
