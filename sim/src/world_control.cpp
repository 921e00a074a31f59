// Node crashes, restarts and pauses.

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
    for (const host& machine : hosts_) ids.push_back(machine.id);
    return ids;
}

bool world::is_up(node_id id) const { return host_of(id).running != nullptr; }

bool world::is_paused(node_id id) const { return host_of(id).paused; }

void world::crash(node_id id) {
    host& machine = host_of(id);
    std::erase(returning_, place_of(id));
    if (!machine.running) return;
    record_node(event_kind::crash, id);
    machine.running->crash();
    graveyard_.push_back(std::move(machine.running));
    if (machine.paused || machine.catching_up) --stalls_;
    machine.paused = machine.catching_up = false;
    for (const pending& event : std::exchange(machine.stalled, {})) lose(event, "node down");
    // The handler that crashed may keep writing. Those writes must not reach the new disk.
    auto disk = machine.storage->after_crash();
    old_disks_.push_back(std::exchange(machine.storage, std::move(disk)));
    machine.lane_ends.clear();
    const std::uint32_t self = place_of(id);
    std::erase_if(silences_, [self](const auto& each) {
        return each.first.first == self || each.first.second == self;
    });
    if (lanes_) lanes_->forget(self, now_);
    std::vector<node_id> peers = std::exchange(machine.watched_by, {});
    const std::set<node_id> watchers(peers.begin(), peers.end());
    for (const std::uint32_t other : connections_->forget(self)) {
        if (!watchers.contains(hosts_[other].id)) peers.push_back(hosts_[other].id);
    }
    for (const node_id watcher : peers) tell_peer_down(watcher, id);
}

void world::restart(node_id id) {
    host& machine = host_of(id);
    if (machine.running || is_returning(id)) return;
    record_node(event_kind::restart, id);
    ++machine.incarnation;
    boot(machine);
    if (!in_event_ && options_.event_done) options_.event_done();
}

void world::restart_at_once(node_id id) {
    host& machine = host_of(id);
    if (is_returning(id)) return;
    crash(id);
    // Messages sent from now on go to the next incarnation.
    ++machine.incarnation;
    returning_.push_back(place_of(id));
}

bool world::is_returning(node_id id) const {
    return std::find(returning_.begin(), returning_.end(), place_of(id)) != returning_.end();
}

void world::boot_returning() {
    while (!returning_.empty() && !in_event_) {
        host& machine = hosts_[returning_.front()];
        returning_.erase(returning_.begin());
        record_node(event_kind::restart, machine.id);
        boot(machine);
        if (options_.event_done) options_.event_done();
    }
}

void world::pause(node_id id) {
    host& machine = host_of(id);
    if (!machine.running || machine.paused) return;
    record_node(event_kind::pause, id);
    if (!machine.catching_up) ++stalls_;
    machine.paused = true;
    links_changed();
}

void world::resume(node_id id) {
    host& machine = host_of(id);
    if (!machine.paused) return;
    record_node(event_kind::resume, id);
    machine.paused = false;
    links_changed();
    if (!machine.catching_up) schedule_catch_up(machine);
    machine.catching_up = true;
}

void world::schedule_catch_up(const host& machine) {
    pending event;
    event.kind = pending_kind::catch_up;
    event.host = place_of(machine.id);
    push(now_, std::move(event));
}

}  // namespace partita
