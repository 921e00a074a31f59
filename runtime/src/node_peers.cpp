#include "node_peers.hpp"

#include <algorithm>
#include <string>

#include <partita/runtime/membership.hpp>

#include "containers.hpp"
#include "live_node.hpp"

namespace partita::detail {

// ---- the table ---------------------------------------------------------------------------------

void peer_table::add(node_id id, std::uint64_t incarnation) {
    entry& peer = up_[id];
    peer = {incarnation, {}};
    peer.channels.reserve(2);  // the count when none are declared
}

std::optional<std::uint64_t> peer_table::incarnation_of(node_id id) const {
    const auto it = up_.find(id);
    if (it == up_.end()) return std::nullopt;
    return it->second.incarnation;
}

bool peer_table::remove(node_id id) { return up_.erase(id) != 0; }

bool peer_table::add_channel(node_id id, std::uint64_t channel) {
    const auto it = up_.find(id);
    if (it == up_.end() || detail::contains(it->second.channels, channel)) return false;
    it->second.channels.push_back(channel);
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

std::vector<std::pair<node_id, std::uint64_t>> peer_table::incarnations() const {
    std::vector<std::pair<node_id, std::uint64_t>> all;
    for (const auto& [id, each] : up_) all.emplace_back(id, each.incarnation);
    return all;
}

std::vector<node_id> peer_table::ids() const {
    std::vector<node_id> all;
    for (const auto& [id, each] : up_) all.push_back(id);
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

bool peer_table::callback::matches(node_id id, std::optional<std::uint64_t> channel) const {
    if (filter.node && *filter.node != id) return false;
    return filter.channel ? channel == filter.channel->hash : !channel;
}

template <typename Call>
void peer_table::for_each_callback(const Call& call) {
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
    for_each_callback([&](const callback& each) {
        if (each.up && each.matches(id, channel)) each.up(id);
    });
}

void peer_table::notify_down(node_id id, std::optional<std::uint64_t> channel,
                             std::string_view reason) {
    for_each_callback([&](const callback& each) {
        if (each.down && each.matches(id, channel)) each.down(id, reason);
    });
}

// ---- connection events -------------------------------------------------------------------------

node_peers::node_peers(live_node& home) : table(home.stopping), home_(home) {}

actor_id node_peers::membership_address() const {
    return actor_id::named(home_.id, membership_name);
}

template <described Event>
void node_peers::notify_membership(const Event& event) {
    if (home_.overlay->dynamic()) home_.send(membership_address(), membership_address(), event);
}

template <described Event>
void node_peers::notify_watchers(const Event& event) {
    for (const actor_tie& each : watchers_.find({membership_address()})) {
        if (home_.find(each.other) == nullptr) {
            unwatch(each.other);
        } else {
            home_.send(each.own, each.other, event);
        }
    }
}

void node_peers::contact_known(const std::string& address, node_id peer) {
    notify_membership(membership_contact{address, peer});
}

void node_peers::up(const peer_spec& peer, std::uint64_t incarnation) {
    table.add(peer.id, incarnation);
    if (switches) switches->retired_peers.erase(peer.id);
    notify_watchers(node_up{peer.id, incarnation});
    // Only the first thread notifies the membership actor.
    if (home_.options.thread == 0) notify_membership(membership_peer_up{peer, incarnation});
    table.notify_up(peer.id, {});
}

void node_peers::down(node_id peer, std::string_view reason) {
    const bool was_up = remove(peer, reason);
    if (home_.options.thread != 0) return;  // as in up()
    if (reason == nobody_asks) return notify_membership(membership_peer_parted{peer});
    if (was_up || home_.overlay->writes_letters()) notify_membership(membership_peer_down{peer});
}

bool node_peers::remove(node_id peer, std::string_view reason) {
    const std::vector<std::uint64_t> channels = table.channels_of(peer);
    if (!table.remove(peer)) return false;
    notify_watchers(node_down{peer, std::string(reason)});
    for (const std::uint64_t channel : channels) table.notify_down(peer, channel, reason);
    table.notify_down(peer, {}, reason);
    return true;
}

// ---- membership --------------------------------------------------------------------------------

void node_peers::join(const peer_spec& contact) {
    if (home_.overlay->dynamic()) return notify_membership(membership_join{contact, duration{0}});
    apply_to_preset(join_asked{contact});
}

void node_peers::leave(node_id peer) {
    if (home_.overlay->dynamic()) return notify_membership(membership_leave{peer});
    apply_to_preset(leave_asked{peer});
}

void node_peers::apply_to_preset(const overlay_event& event) {
    const overlay_actions actions = home_.overlay->handle(event);
    change_connections(actions);
    report_members(actions);
}

void node_peers::change_connections(const overlay_actions& actions) {
    connection_port& connections = *home_.ports.connections;
    for (const peer_spec& each : actions.connect) connections.connect(home_.id, each);
    for (const node_id each : actions.disconnect) {
        connections.disconnect(home_.id, each);
        remove(each, "disconnected");
    }
    for (const node_id each : actions.release) connections.release(home_.id, each);
}

void node_peers::report_members(const overlay_actions& actions) {
    for (const node_id each : actions.joined) notify_watchers(member_joined{each});
    for (const node_id each : actions.left) notify_watchers(member_left{each});
}

// ---- subscriptions -----------------------------------------------------------------------------

void node_peers::connect_to_preset_members() {
    if (home_.overlay->dynamic() || std::exchange(preset_connected_, true)) return;
    const std::vector<node_id> members = home_.overlay->members();
    for (const node_id each : members) {
        if (each != home_.id)
            home_.ports.connections->connect(home_.id, {each, each.name(), {}, {}});
    }
}

void node_peers::watch(actor_id watcher) {
    if (!watchers_.find({membership_address(), watcher}).empty()) return;
    watchers_.add({membership_address(), watcher});
    for (const auto& [id, incarnation] : table.incarnations()) {
        home_.send(membership_address(), watcher, node_up{id, incarnation});
    }
    connect_to_preset_members();
}

}  // namespace partita::detail
