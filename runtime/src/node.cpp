#include <partita/runtime/node.hpp>

#include <partita/runtime/detail/node_storage.hpp>
#include <partita/runtime/running_node.hpp>

#include "broadcast/broadcast_layer.hpp"
#include "delivery/layer.hpp"
#include "live_node.hpp"
#include "overlays/membership_actor.hpp"
#include "routing/router.hpp"

namespace partita {
namespace {

constexpr std::string_view restarted = "restarted";

detail::live_node& live(node& base) { return static_cast<detail::live_node&>(base); }
const detail::live_node& live(const node& base) {
    return static_cast<const detail::live_node&>(base);
}

}  // namespace

// ---- node --------------------------------------------------------------------------------------

storage_port& detail::storage_of(node& target) { return *live(target).ports.storage; }

node_id node::id() const { return live(*this).id; }
std::uint64_t node::incarnation() const { return live(*this).incarnation; }
std::size_t node::actors() const { return live(*this).alive; }
const channel_table& node::channels() const { return live(*this).channels; }
partita::overlay& node::overlay() { return *live(*this).overlay; }
interposition& node::hooks() { return live(*this).hooks; }

actor_id node::spawn_behaviour(std::string_view name, std::unique_ptr<behaviour> body) {
    return live(*this).add(std::make_unique<handler_cell>(std::move(body)), name);
}
actor_id node::spawn_fiber(std::string_view name, fiber_function body) {
    return live(*this).add(std::make_unique<fiber_cell>(std::move(body)), name);
}

std::size_t node::threads() const { return live(*this).ports.tasks->threads(); }
void node::on_thread(std::size_t thread, std::function<void(node&)> action) {
    if (thread == live(*this).options.thread) return action(*this);
    live(*this).ports.tasks->run_on(thread, std::move(action));
}

void node::join(const peer_spec& contact) { live(*this).peers.join(contact); }
void node::leave(node_id peer) { live(*this).peers.leave(peer); }
const std::vector<node_id>& node::members() const { return live(*this).overlay->members(); }
std::vector<node_id> node::connected() const { return live(*this).peers.table.ids(); }
void node::sync_join(const peer_spec& contact, duration timeout,
                     std::function<void(tl::expected<void, join_error>)> done) {
    spawn_fiber("", [contact, timeout, done = std::move(done)](fiber_context& self) {
        done(self.sync_join(contact, timeout));
    });
}
event_handle node::on_up(up_callback call, const event_filter& filter) {
    const event_handle handle = live(*this).peers.table.on_up(std::move(call), filter);
    live(*this).peers.connect_to_preset_members();
    return handle;
}
event_handle node::on_down(down_callback call, const event_filter& filter) {
    const event_handle handle = live(*this).peers.table.on_down(std::move(call), filter);
    live(*this).peers.connect_to_preset_members();
    return handle;
}
bool node::cancel(event_handle handle) { return live(*this).peers.table.cancel(handle); }

bool node::release(std::uint64_t ticket) { return live(*this).held.release(ticket); }
void node::set_clock(std::shared_ptr<clock_port> clock) {
    detail::live_node& self = live(*this);
    self.actor_clock = clock ? clock.get() : self.ports.clock;
    self.decorated_clock = std::move(clock);
}
clock_port& node::real_clock() { return *live(*this).ports.clock; }
bool node::delay_fiber(duration time) {
    detail::live_node& self = live(*this);
    fiber_cell* const fiber = self.actors.running_fiber();
    if (fiber != nullptr) fiber->wait_for(self, time);
    return fiber != nullptr;
}

// ---- running_node ------------------------------------------------------------------------------

std::unique_ptr<running_node> running_node::make(node_id id, const node_options& options,
                                                 const ports& node_ports,
                                                 std::unique_ptr<partita::overlay> routing,
                                                 stack_pool& stacks) {
    return std::make_unique<detail::live_node>(id, options, node_ports, std::move(routing), stacks);
}

void running_node::start_membership() {
    detail::live_node& self = live(*this);
    if (!self.overlay->dynamic()) return;
    spawn_behaviour(membership_name, std::make_unique<detail::membership_actor>(self));
}

void running_node::live_on(std::uint64_t incarnation) {
    detail::live_node& self = live(*this);
    if (self.stopping || incarnation <= self.incarnation) return;
    self.incarnation = incarnation;
    if (self.delivery) self.delivery->live_on(incarnation);
}

void running_node::lose(const envelope& message, std::string_view reason) {
    live(*this).lose(message, reason);
}
std::uint64_t running_node::mailbox_bytes() const { return live(*this).mailbox_bytes; }

void running_node::stop() { live(*this).stopping = true; }
void running_node::crash() {
    detail::live_node& self = live(*this);
    self.held.drop_in_crash();
    if (self.routes) self.routes->drop_in_crash();
    stop();
}

void running_node::peer_up(const peer_spec& peer, std::uint64_t incarnation) {
    detail::live_node& self = live(*this);
    if (self.stopping) return;
    if (const auto previous = self.peers.table.incarnation_of(peer.id)) {
        if (*previous == incarnation) return;
        peer_down(peer.id, restarted);
    }
    if (self.delivery) self.delivery->reconnected(peer.id, incarnation);
    self.peers.up(peer, incarnation);
}

void running_node::peer_down(node_id peer, std::string_view reason) {
    detail::live_node& self = live(*this);
    if (self.stopping) return;
    if (reason == restarted) {
        self.node_lost(peer);
    } else {
        self.connection_lost(peer);
    }
    self.peers.down(peer, reason);
}

void running_node::channel_up(node_id peer, std::uint64_t channel) {
    detail::peer_table& table = live(*this).peers.table;
    if (!live(*this).stopping && table.add_channel(peer, channel)) table.notify_up(peer, channel);
}

void running_node::channel_down(node_id peer, std::uint64_t channel) {
    constexpr std::string_view reason = "connection lost";
    detail::peer_table& table = live(*this).peers.table;
    if (live(*this).stopping || !table.remove_channel(peer, channel)) return;
    table.notify_down(peer, channel, reason);
    if (table.contains(peer) && table.channels_of(peer).empty()) peer_down(peer, reason);
}

void running_node::contact_known(const std::string& address, node_id peer) {
    if (!live(*this).stopping) live(*this).peers.contact_known(address, peer);
}

void running_node::hear(const peer_change& change) {
    switch (change.what) {
        case peer_change::kind::up:
            return peer_up(change.peer, change.number);
        case peer_change::kind::down:
            return peer_down(change.peer.id, change.reason);
        case peer_change::kind::channel_up:
            return channel_up(change.peer.id, change.number);
        case peer_change::kind::channel_down:
            return channel_down(change.peer.id, change.number);
    }
}

}  // namespace partita
