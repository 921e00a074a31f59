#include "connectivity.hpp"

#include <algorithm>
#include <set>

#include "world_host.hpp"

namespace partita {

using detail::pending_kind;

constexpr duration reconnect_delay = std::chrono::seconds(1);

void world::connectivity::connect(node_id self, const peer_spec& peer) {
    if (options_.fate) return;
    const std::string_view address = peer.address;
    const node_id id =
        peer.id != node_id{} ? peer.id : node_id(address.substr(0, address.rfind(':')));
    const auto index = world_.find_index(id);
    const std::uint32_t sender = world_.host_index(self);
    if (!hosts_[sender].running || (index && *index == sender)) return;
    if (!index) return notify_peer_down(self, id);
    table_.want(sender, *index, peer.address);
    open(sender, *index);
}

/// Opening a connection takes as long as detecting its loss.
void world::connectivity::open(std::uint32_t from, std::uint32_t to) {
    if (!hosts_[from].running || !table_.wants(from, to)) return;
    if (!hosts_[to].running) {
        // A node that has never started does not count as down.
        if (hosts_[to].started) notify_peer_down(hosts_[from].id, hosts_[to].id);
        return;
    }
    const std::uint64_t attempt = table_.begin(from, to);
    if (attempt == 0) return;
    world_.after(detection_time(), [this, from, to, attempt] {
        if (!hear_each_other(from, to)) return void(table_.close(from, to));
        if (!table_.complete(from, to, attempt)) return;
        // A silence that ended the last connection in one direction may still last in the other.
        silences_.erase({from, to});
        silences_.erase({to, from});
        notify(from, pending_kind::peer_up, hosts_[to].id, duration{0});
        notify(to, pending_kind::peer_up, hosts_[from].id, duration{0});
    });
}

void world::connectivity::disconnect(node_id self, node_id peer) {
    const auto index = world_.find_index(peer);
    if (!index) return;
    const std::uint32_t from = world_.host_index(self);
    const std::uint32_t to = *index;
    table_.unwant(from, to);
    const bool peer_wants = table_.wants(to, from);
    if (peer_wants && !table_.up(from, to)) return;  // the peer's attempt continues
    if (!table_.close(from, to)) return;
    notify_peer_down(peer, self);
    if (peer_wants) world_.after(reconnect_delay, [this, from, to] { open(to, from); });
}

void world::connectivity::release(node_id self, node_id peer) {
    const std::uint32_t from = world_.host_index(self);
    const auto index = world_.find_index(peer);
    if (!index) return;
    const std::uint32_t to = *index;
    table_.unwant(from, to);
    if (table_.wants(to, from) || !table_.close(from, to)) return;
    notify_peer_down(self, peer);
    notify_peer_down(peer, self);
}

bool world::connectivity::hears(std::uint32_t listener, std::uint32_t speaker) const {
    return !hosts_[speaker].paused &&
           (!options_.passes || options_.passes(hosts_[speaker].id, hosts_[listener].id));
}

void world::connectivity::links_changed() {
    if (options_.fate) return;  // the recording contains the disconnections
    for (const auto& [one, other] : table_.all_up()) {
        track_silence(one, other);
        track_silence(other, one);
    }
    for (std::uint32_t target = 0; target < hosts_.size(); ++target) {
        for (const node_id watcher : hosts_[target].watched_by)
            track_silence(world_.host_index(watcher), target);
    }
    for (const auto& [from, to] : table_.missing()) {
        if (hosts_[to].running && hear_each_other(from, to))
            world_.after(reconnect_delay, [this, one = from, other = to] { open(one, other); });
    }
}

/// On sockets a message needs a connection. Without this, a node could hear from a peer that it
/// believes to be down, and never learn of that peer's next crash.
void world::connectivity::reconnect(std::uint32_t from, std::uint32_t to) {
    if (!hosts_[to].running || !hear_each_other(from, to)) return;
    open(from, to);
    open(to, from);
}

/// Records the start of a silence, or clears it when it ends.
void world::connectivity::track_silence(std::uint32_t listener, std::uint32_t speaker) {
    const std::pair<std::uint32_t, std::uint32_t> ends{listener, speaker};
    if (hears(listener, speaker)) return void(silences_.erase(ends));
    if (silences_.contains(ends)) return;
    silences_[ends] = ++silence_count_;
    world_.after(silence_max, [this, listener, speaker, since = silence_count_] {
        time_out(listener, speaker, since);
    });
}

void world::connectivity::time_out(std::uint32_t listener, std::uint32_t speaker,
                                   std::uint64_t silence_id) {
    const auto entry = silences_.find({listener, speaker});
    if (entry == silences_.end() || entry->second != silence_id) return;
    silences_.erase(entry);
    host& silent = hosts_[speaker];
    const node_id listener_id = hosts_[listener].id;
    const bool was_watched = std::erase(silent.watched_by, listener_id) != 0;
    const bool was_connected = table_.close(listener, speaker);
    if (!was_watched && !was_connected) return;
    notify_peer_down(listener_id, silent.id, true);
    // Notify the other end too: it would either see the close or time out itself.
    if (was_connected) notify_peer_down(silent.id, listener_id, true);
}

/// Queues a notification about `peer` for the current incarnation of `watcher`.
void world::connectivity::notify(std::uint32_t watcher, pending_kind kind, node_id peer,
                                 duration delay) {
    world_.push(later(world_.now_, delay),
                {kind, watcher, hosts_[watcher].incarnation, peer.bits(), nullptr});
}

void world::connectivity::peer_up_at(host& machine, node_id peer_id) {
    const std::uint32_t self = world_.host_index(machine.id);
    const std::uint32_t peer = world_.host_index(peer_id);
    if (!table_.up(self, peer)) return;
    running_node& instance = *machine.running;
    instance.peer_up({peer_id, peer_id.name(), table_.address(self, peer), hosts_[peer].role},
                     hosts_[peer].incarnation);
    // The node may crash while sending to the new peer.
    const auto channel_up = [&](std::uint64_t hash) {
        if (machine.running.get() == &instance) instance.channel_up(peer_id, hash);
    };
    channel_up(channel{}.hash);
    channel_up(membership_channel.hash);
    for (const channel_options& each : options_.node.channels->declared())
        channel_up(channel(each.name).hash);
}

void world::connectivity::watch(node_id watcher, node_id target) {
    const auto index = world_.find_index(target);
    if (!index) return notify_peer_down(watcher, target);
    host& machine = hosts_[*index];
    // A node that has never started does not count as down.
    if (!machine.running && machine.started) return notify_peer_down(watcher, target);
    if (std::ranges::find(machine.watched_by, watcher) != machine.watched_by.end()) return;
    machine.watched_by.push_back(watcher);
    if (options_.passes) track_silence(world_.host_index(watcher), *index);
}

void world::connectivity::notify_peer_down(node_id watcher, node_id peer, bool silent) {
    if (options_.fate) return;
    const pending_kind kind = silent ? pending_kind::peer_silent : pending_kind::peer_down;
    notify(world_.host_index(watcher), kind, peer, detection_time());
}

duration world::connectivity::detection_time() const {
    const auto* constant = std::get_if<constant_latency>(&options_.latency);
    return constant != nullptr ? constant->time : duration(std::chrono::milliseconds(1));
}

void world::connectivity::started(std::uint32_t self) {
    for (const std::uint32_t other : table_.wanting(self)) open(other, self);
}

void world::connectivity::crashed(std::uint32_t self) {
    std::erase_if(silences_, [self](const auto& each) {
        return each.first.first == self || each.first.second == self;
    });
    std::vector<node_id> peers = std::exchange(hosts_[self].watched_by, {});
    const std::set<node_id> watchers(peers.begin(), peers.end());
    for (const std::uint32_t other : table_.forget(self)) {
        if (!watchers.contains(hosts_[other].id)) peers.push_back(hosts_[other].id);
    }
    for (const node_id watcher : peers) notify_peer_down(watcher, hosts_[self].id);
}

}  // namespace partita
