#include <partita/runtime/node.hpp>

#include <partita/runtime/detail/node_storage.hpp>
#include <partita/runtime/running_node.hpp>

#include "delivery/layer.hpp"
#include "live_node.hpp"
#include "overlays/membership_actor.hpp"

namespace partita {
namespace {

detail::live_node& whole(node& base) { return static_cast<detail::live_node&>(base); }
constexpr std::string_view restarted = "restarted";

const detail::live_node& whole(const node& base) {
    return static_cast<const detail::live_node&>(base);
}

}  // namespace

// ---- node --------------------------------------------------------------------------------------

storage_port& detail::storage_of(node& target) { return *whole(target).outside.storage; }

node_id node::id() const { return whole(*this).id; }
std::uint64_t node::incarnation() const { return whole(*this).life; }
std::size_t node::actors() const { return whole(*this).alive; }
const channel_table& node::channels() const { return whole(*this).channels; }
partita::overlay& node::overlay() { return *whole(*this).overlay; }
interposition& node::hooks() { return whole(*this).hooks; }

actor_id node::spawn_behaviour(std::string_view name, std::unique_ptr<behaviour> body) {
    return whole(*this).add(std::make_unique<handler_cell>(std::move(body)), name);
}
actor_id node::spawn_fiber(std::string_view name, fiber_function body) {
    return whole(*this).add(std::make_unique<fiber_cell>(std::move(body)), name);
}

std::size_t node::threads() const { return whole(*this).outside.tasks->threads(); }
void node::on_thread(std::size_t thread, std::function<void(node&)> action) {
    if (thread == whole(*this).options.thread) return action(*this);
    whole(*this).outside.tasks->run_on(thread, std::move(action));
}

void node::join(const peer_spec& contact) { whole(*this).peers.join(contact); }
void node::leave(node_id peer) { whole(*this).peers.leave(peer); }
const std::vector<node_id>& node::members() const { return whole(*this).overlay->members(); }
std::vector<node_id> node::connected() const {
    std::vector<node_id> all;
    for (const auto& [id, incarnation] : whole(*this).peers.connected().lives()) all.push_back(id);
    return all;
}
void node::sync_join(const peer_spec& contact, duration timeout,
                     std::function<void(tl::expected<void, join_error>)> done) {
    spawn_fiber("", [contact, timeout, done = std::move(done)](fiber_context& self) {
        done(self.sync_join(contact, timeout));
    });
}
event_handle node::on_up(up_callback call, const event_filter& filter) {
    return whole(*this).peers.on_up(std::move(call), filter);
}
event_handle node::on_down(down_callback call, const event_filter& filter) {
    return whole(*this).peers.on_down(std::move(call), filter);
}
bool node::cancel(event_handle handle) { return whole(*this).peers.cancel(handle); }

bool node::release(std::uint64_t ticket) { return whole(*this).held.release(ticket); }
void node::set_clock(std::shared_ptr<clock_port> clock) {
    detail::live_node& self = whole(*this);
    self.clock = clock ? clock.get() : self.outside.clock;
    self.decorated_clock = std::move(clock);
}
clock_port& node::real_clock() { return *whole(*this).outside.clock; }
bool node::delay_fiber(duration time) {
    detail::live_node& self = whole(*this);
    actor_cell* const cell = self.actors.find_if([](const auto& each) { return each.runs_here(); });
    if (cell != nullptr) cell->sleep(self, time);
    return cell != nullptr;
}

// ---- running_node ------------------------------------------------------------------------------

std::unique_ptr<running_node> running_node::make(node_id id, const node_options& options,
                                                 const ports& outside,
                                                 std::unique_ptr<partita::overlay> routing,
                                                 stack_pool& stacks) {
    return std::make_unique<detail::live_node>(id, options, outside, std::move(routing), stacks);
}

void running_node::start_membership() {
    detail::live_node& self = whole(*this);
    if (!self.overlay->dynamic()) return;
    spawn_behaviour(membership_name, std::make_unique<detail::membership_actor>(self, self.peers));
}

void running_node::live_on(std::uint64_t incarnation) {
    detail::live_node& self = whole(*this);
    if (self.stopping || incarnation <= self.life) return;
    self.life = incarnation;
    if (self.delivery) self.delivery->live_on(incarnation);
}

void running_node::stop() { whole(*this).stopping = true; }
void running_node::crash() {
    whole(*this).held.lose();
    whole(*this).lose_waiting();
    stop();
}

void running_node::peer_up(const peer_spec& peer, std::uint64_t incarnation) {
    detail::live_node& self = whole(*this);
    if (self.stopping) return;
    if (const auto previous = self.peers.connected().life_of(peer.id)) {
        if (*previous == incarnation) return;
        peer_down(peer.id, restarted);
    }
    if (self.delivery) self.delivery->reconnected(peer.id, incarnation);
    self.peers.up(peer, incarnation);
}

void running_node::peer_down(node_id peer, std::string_view reason) {
    detail::live_node& self = whole(*this);
    if (self.stopping) return;
    if (reason == restarted || !self.doubts(peer)) self.lost(peer);
    self.peers.down(peer, reason);
}

void running_node::channel_up(node_id peer, std::uint64_t channel) {
    if (!whole(*this).stopping) whole(*this).peers.channel_up(peer, channel);
}

void running_node::channel_down(node_id peer, std::uint64_t channel) {
    detail::live_node& self = whole(*this);
    if (!self.stopping && self.peers.channel_down(peer, channel)) {
        peer_down(peer, "connection lost");
    }
}

void running_node::contact_known(const std::string& address, node_id peer) {
    if (!whole(*this).stopping) whole(*this).peers.contact_known(address, peer);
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
