#include "node_peers.hpp"

#include <algorithm>
#include <string>

#include <partita/runtime/membership.hpp>

namespace partita::detail {

// ---- the table ---------------------------------------------------------------------------------

void peer_table::add(node_id id, std::uint64_t incarnation) {
    entry& fresh = up_[id];
    fresh = {incarnation, {}};
    fresh.channels.reserve(2);  // the count when none are declared
}

std::optional<std::uint64_t> peer_table::life_of(node_id id) const {
    const auto it = up_.find(id);
    if (it == up_.end()) return std::nullopt;
    return it->second.incarnation;
}

bool peer_table::remove(node_id id) { return up_.erase(id) != 0; }

bool peer_table::add_channel(node_id id, std::uint64_t channel) {
    const auto it = up_.find(id);
    if (it == up_.end()) return false;
    auto& channels = it->second.channels;
    if (std::find(channels.begin(), channels.end(), channel) != channels.end()) return false;
    channels.push_back(channel);
    return true;
}

bool peer_table::remove_channel(node_id id, std::uint64_t channel) {
    const auto it = up_.find(id);
    return it != up_.end() && std::erase(it->second.channels, channel) != 0;
}

std::vector<std::uint64_t> peer_table::channels_of(node_id id) const {
    const auto it = up_.find(id);
    return it == up_.end() ? std::vector<std::uint64_t>{} : it->second.channels;
}

std::vector<std::pair<node_id, std::uint64_t>> peer_table::lives() const {
    std::vector<std::pair<node_id, std::uint64_t>> all;
    for (const auto& [id, each] : up_) all.emplace_back(id, each.incarnation);
    return all;
}

event_handle peer_table::on_up(up_callback call, const event_filter& filter) {
    callbacks_[++last_handle_] =
        std::make_shared<const callback>(callback{filter, std::move(call), {}});
    return {last_handle_};
}

event_handle peer_table::on_down(down_callback call, const event_filter& filter) {
    callbacks_[++last_handle_] =
        std::make_shared<const callback>(callback{filter, {}, std::move(call)});
    return {last_handle_};
}

bool peer_table::callback::wants(node_id id, std::optional<std::uint64_t> channel) const {
    if (filter.node && *filter.node != id) return false;
    return filter.channel ? channel == filter.channel->hash : !channel;
}

template <typename Call>
void peer_table::each_callback(const Call& call) {
    const std::uint64_t last = last_handle_;
    for (auto it = callbacks_.begin(); it != callbacks_.end() && it->first <= last;) {
        if (stopping_) return;  // the node crashed in a callback
        const std::uint64_t handle = it->first;
        const std::shared_ptr<const callback> current = it->second;  // it may cancel itself
        call(*current);
        it = callbacks_.upper_bound(handle);
    }
}

void peer_table::notify_up(node_id id, std::optional<std::uint64_t> channel) {
    each_callback([&](const callback& each) {
        if (each.up && each.wants(id, channel)) each.up(id);
    });
}

void peer_table::notify_down(node_id id, std::optional<std::uint64_t> channel,
                             std::string_view reason) {
    each_callback([&](const callback& each) {
        if (each.down && each.wants(id, channel)) each.down(id, reason);
    });
}

// ---- connection events -------------------------------------------------------------------------

actor_id node_peers::manager() const { return actor_id::named(home_.id, membership_name); }

template <described Event>
void node_peers::notify_manager(const Event& event) {
    if (home_.overlay->dynamic()) home_.send_plain(manager(), manager(), event);
}

void node_peers::contact_known(const std::string& address, node_id peer) {
    notify_manager(membership_contact{address, peer});
}

void node_peers::up(const peer_spec& peer, std::uint64_t incarnation) {
    table_.add(peer.id, incarnation);
    if (home_.moves) home_.moves->parted.erase(peer.id);
    tell(node_up{peer.id, incarnation});
    // Only the first thread notifies the membership actor.
    if (home_.options.thread == 0) notify_manager(membership_peer_up{peer, incarnation});
    table_.notify_up(peer.id, {});
}

void node_peers::down(node_id peer, std::string_view reason) {
    const bool was_up = table_.contains(peer);
    if (was_up) forget(peer, reason);
    if (home_.options.thread != 0) return;  // as in up()
    if (reason == nobody_asks) return notify_manager(membership_peer_parted{peer});
    if (was_up || home_.overlay->writes_letters()) notify_manager(membership_peer_down{peer});
}

void node_peers::channel_up(node_id peer, std::uint64_t channel) {
    if (table_.add_channel(peer, channel)) table_.notify_up(peer, channel);
}

bool node_peers::channel_down(node_id peer, std::uint64_t channel) {
    if (!table_.remove_channel(peer, channel)) return false;
    table_.notify_down(peer, channel, "connection lost");
    return table_.contains(peer) && table_.channels_of(peer).empty();
}

void node_peers::forget(node_id peer, std::string_view reason) {
    const std::vector<std::uint64_t> channels = table_.channels_of(peer);
    if (!table_.remove(peer)) return;
    tell(node_down{peer, std::string(reason)});
    for (const std::uint64_t channel : channels) table_.notify_down(peer, channel, reason);
    table_.notify_down(peer, {}, reason);
}

// ---- membership --------------------------------------------------------------------------------

void node_peers::join(const peer_spec& contact) {
    if (home_.overlay->dynamic()) return notify_manager(membership_join{contact, duration{0}});
    const overlay_actions actions = home_.overlay->handle(join_asked{contact});
    for (const peer_spec& each : actions.connect)
        home_.outside.connections->connect(home_.id, each);
    for (const node_id each : actions.joined) tell(member_joined{each});
}

void node_peers::leave(node_id peer) {
    if (home_.overlay->dynamic()) return notify_manager(membership_leave{peer});
    const overlay_actions actions = home_.overlay->handle(leave_asked{peer});
    for (const node_id each : actions.disconnect) {
        home_.outside.connections->disconnect(home_.id, each);
        forget(each, "disconnected");
    }
    for (const node_id each : actions.left) tell(member_left{each});
}

// ---- subscriptions -----------------------------------------------------------------------------

/// With preset membership, connections are first requested here.
void node_peers::ask_for_all() {
    if (home_.overlay->dynamic() || std::exchange(asked_, true)) return;
    const std::vector<node_id> members = home_.overlay->members();
    for (const node_id each : members) {
        if (each != home_.id) {
            home_.outside.connections->connect(home_.id, peer_spec{each, each.name(), {}, {}});
        }
    }
}

void node_peers::watch(actor_id watcher) {
    if (std::find(watchers_.begin(), watchers_.end(), watcher) != watchers_.end()) return;
    watchers_.push_back(watcher);
    for (const auto& [id, incarnation] : table_.lives()) {
        home_.send_plain(manager(), watcher, node_up{id, incarnation});
    }
    ask_for_all();
}

event_handle node_peers::on_up(up_callback call, const event_filter& filter) {
    const event_handle handle = table_.on_up(std::move(call), filter);
    ask_for_all();
    return handle;
}

event_handle node_peers::on_down(down_callback call, const event_filter& filter) {
    const event_handle handle = table_.on_down(std::move(call), filter);
    ask_for_all();
    return handle;
}

}  // namespace partita::detail
