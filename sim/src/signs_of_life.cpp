// Who hears whom, and what follows when one has not heard the other for too long.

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
    if (options_.fate) return;  // it was recorded who lost whom
    for (const auto& [one, other] : connections_->all_up()) {
        listen(one, other);
        listen(other, one);
    }
    for (std::uint32_t watched = 0; watched < hosts_.size(); ++watched) {
        for (const node_id watcher : hosts_[watched].watched_by) listen(place_of(watcher), watched);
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

/// Takes down when a silence begins, and forgets it when it ends.
void world::listen(std::uint32_t listener, std::uint32_t speaker) {
    const std::pair<std::uint32_t, std::uint32_t> ends{listener, speaker};
    if (hears(listener, speaker)) return void(silences_.erase(ends));
    const auto [known, fresh] = silences_.try_emplace(ends, silences_ever_ + 1);
    if (!fresh) return;
    ++silences_ever_;
    after(silence_max, [this, listener, speaker, since = silences_ever_] {
        fall_silent(listener, speaker, since);
    });
}

void world::fall_silent(std::uint32_t listener, std::uint32_t speaker, std::uint64_t since) {
    const auto known = silences_.find({listener, speaker});
    if (known == silences_.end() || known->second != since) return;
    silences_.erase(known);
    host& silent = hosts_[speaker];
    const node_id who = hosts_[listener].id;
    const bool watched = std::erase(silent.watched_by, who) != 0;
    const bool connected = connections_->close(listener, speaker);
    if (!watched && !connected) return;
    tell_peer_down(who, silent.id, true);
    // The other end hears at once that this one gave up, if it hears it at all: else it does so
    // itself.
    if (connected) tell_peer_down(silent.id, who, true);
}

void world::tell_peer_up(std::uint32_t watcher, std::uint32_t found) {
    pending what;
    what.kind = pending_kind::peer_up;
    what.host = watcher;
    what.incarnation = hosts_[watcher].incarnation;
    what.subject = hosts_[found].id.bits();
    push(now_, std::move(what));
}

void world::peer_up_at(host& place, node_id found) {
    const std::uint32_t self = place_of(place.id);
    const std::uint32_t peer = place_of(found);
    if (!connections_->up(self, peer)) return;
    running_node& running = *place.running;
    running.peer_up({found, found.name(), connections_->address(self, peer), hosts_[peer].role},
                    hosts_[peer].incarnation);
    // What it sends, now that the peer is there, may be where it crashes.
    const auto channel_up = [&](std::uint64_t hash) {
        if (place.running.get() == &running) running.channel_up(found, hash);
    };
    channel_up(channel{}.hash);
    channel_up(membership_channel.hash);
    for (const channel_options& each : options_.node.channels->declared())
        channel_up(channel(each.name).hash);
}

void world::watch(node_id watcher, node_id watched) {
    const auto known = index_of(watched);
    if (!known) return tell_peer_down(watcher, watched);
    host& place = hosts_[*known];
    // One that has yet to start for the first time is not down.
    if (!place.running && place.started) return tell_peer_down(watcher, watched);
    if (std::find(place.watched_by.begin(), place.watched_by.end(), watcher) ==
        place.watched_by.end()) {
        place.watched_by.push_back(watcher);
        if (options_.passes) listen(place_of(watcher), *known);
    }
}

void world::tell_peer_down(node_id watcher, node_id gone, bool silent) {
    if (options_.fate) return;
    pending what;
    what.kind = silent ? pending_kind::peer_silent : pending_kind::peer_down;
    what.host = place_of(watcher);
    what.incarnation = hosts_[what.host].incarnation;
    what.subject = gone.bits();
    push(later(now_, notice_time()), std::move(what));
}

duration world::notice_time() const {
    const auto* constant = std::get_if<constant_latency>(&options_.latency);
    return constant != nullptr ? constant->time : duration(std::chrono::milliseconds(1));
}

}  // namespace partita
