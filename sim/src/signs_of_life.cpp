// Failure detection: reachability between nodes, and timeouts for silent peers.

#include <algorithm>

#include "connections.hpp"
#include "world_host.hpp"

namespace partita {

using detail::pending;
using detail::pending_kind;

bool world::only_timers_wait() const { return space_.queue_->only_timers(); }

bool world::is_idle() const { return space_.queue_->empty(); }

bool world::is_connected() const { return !connections_->is_any_missing(); }

bool world::hears(std::uint32_t listener, std::uint32_t speaker) const {
    return !hosts_[speaker].paused &&
           (!options_.passes || options_.passes(hosts_[speaker].id, hosts_[listener].id));
}

void world::links_changed() {
    if (options_.fate) return;  // the recording contains the disconnections
    for (const auto& [one, other] : connections_->all_up()) {
        listen(one, other);
        listen(other, one);
    }
    for (std::uint32_t target = 0; target < hosts_.size(); ++target) {
        for (const node_id watcher : hosts_[target].watched_by) listen(place_of(watcher), target);
    }
    constexpr duration retry = std::chrono::seconds(1);
    for (const auto& [from, to] : connections_->missing()) {
        if (hosts_[to].running && hears(from, to) && hears(to, from))
            after(retry, [this, one = from, other = to] { open(one, other); });
    }
}

/// On sockets a message needs a connection. Without this, a node could hear from a peer that it
/// believes to be down, and never learn of that peer's next crash.
void world::reconnect(std::uint32_t from, std::uint32_t to) {
    if (!hosts_[to].running || !hears(from, to) || !hears(to, from)) return;
    open(from, to);
    open(to, from);
}

/// Records the start of a silence, or clears it when it ends.
void world::listen(std::uint32_t listener, std::uint32_t speaker) {
    const std::pair<std::uint32_t, std::uint32_t> ends{listener, speaker};
    if (hears(listener, speaker)) return void(silences_.erase(ends));
    const auto [entry, is_new] = silences_.try_emplace(ends, silences_ever_ + 1);
    if (!is_new) return;
    ++silences_ever_;
    after(silence_max, [this, listener, speaker, since = silences_ever_] {
        fall_silent(listener, speaker, since);
    });
}

void world::fall_silent(std::uint32_t listener, std::uint32_t speaker, std::uint64_t silence_id) {
    const auto entry = silences_.find({listener, speaker});
    if (entry == silences_.end() || entry->second != silence_id) return;
    silences_.erase(entry);
    host& silent = hosts_[speaker];
    const node_id listener_id = hosts_[listener].id;
    const bool was_watched = std::erase(silent.watched_by, listener_id) != 0;
    const bool was_connected = connections_->close(listener, speaker);
    if (!was_watched && !was_connected) return;
    tell_peer_down(listener_id, silent.id, true);
    // Notify the other end too: it would either see the close or time out itself.
    if (was_connected) tell_peer_down(silent.id, listener_id, true);
}

void world::tell_peer_up(std::uint32_t watcher, std::uint32_t peer_id) {
    pending event;
    event.kind = pending_kind::peer_up;
    event.host = watcher;
    event.incarnation = hosts_[watcher].incarnation;
    event.subject = hosts_[peer_id].id.bits();
    push(now_, std::move(event));
}

void world::peer_up_at(host& machine, node_id peer_id) {
    const std::uint32_t self = place_of(machine.id);
    const std::uint32_t peer = place_of(peer_id);
    if (!connections_->up(self, peer)) return;
    running_node& instance = *machine.running;
    instance.peer_up(
        {peer_id, peer_id.name(), connections_->address(self, peer), hosts_[peer].role},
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

void world::watch(node_id watcher, node_id target) {
    const auto index = index_of(target);
    if (!index) return tell_peer_down(watcher, target);
    host& machine = hosts_[*index];
    // A node that has never started does not count as down.
    if (!machine.running && machine.started) return tell_peer_down(watcher, target);
    if (std::find(machine.watched_by.begin(), machine.watched_by.end(), watcher) ==
        machine.watched_by.end()) {
        machine.watched_by.push_back(watcher);
        if (options_.passes) listen(place_of(watcher), *index);
    }
}

void world::tell_peer_down(node_id watcher, node_id peer, bool silent) {
    if (options_.fate) return;
    pending event;
    event.kind = silent ? pending_kind::peer_silent : pending_kind::peer_down;
    event.host = place_of(watcher);
    event.incarnation = hosts_[event.host].incarnation;
    event.subject = peer.bits();
    push(later(now_, notice_time()), std::move(event));
}

duration world::notice_time() const {
    const auto* constant = std::get_if<constant_latency>(&options_.latency);
    return constant != nullptr ? constant->time : duration(std::chrono::milliseconds(1));
}

}  // namespace partita
