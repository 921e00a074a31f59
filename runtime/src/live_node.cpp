#include "live_node.hpp"

#include <algorithm>
#include <utility>

#include <partita/runtime/detail/delivery_stamp.hpp>

#include "broadcast/broadcast_layer.hpp"
#include "delivery/layer.hpp"
#include "node_messages.hpp"
#include "routing/router.hpp"

namespace partita {
namespace detail {

namespace {

/// Packs the thread and the incarnation, hashed if it does not fit, into an address prefix.
std::uint64_t prefix_of(const node_options& options) {
    constexpr std::uint64_t mask = (1ULL << 23) - 1;
    const std::uint64_t incarnation = options.incarnation <= mask
                                          ? options.incarnation
                                          : (mix_bits(options.incarnation) & mask) | 1;
    return incarnation << actor_id::incarnation_shift | std::uint64_t{options.thread}
                                                            << actor_id::thread_shift;
}

const channel_table& channels_of(const node_options& options) {
    static const channel_table none;
    return options.channels ? *options.channels : none;
}

}  // namespace

live_node::live_node(node_id self, const node_options& config, const partita::ports& node_ports,
                     std::unique_ptr<partita::overlay> routing, stack_pool& pool)
    : id(self),
      ports(node_ports),
      actor_clock(node_ports.clock),
      overlay(std::move(routing)),
      channels(channels_of(config)),
      own_options(std::make_unique<node_options>(config)),
      incarnation(config.incarnation),
      held(*this),
      actors(prefix_of(config)),
      stacks(pool),
      monitors(*this),
      requests(*this),
      peers(*this) {}

live_node::~live_node() {
    stopping = true;
    actors.clear();
}

// ---- trace and time ----------------------------------------------------------------------------

event_id live_node::record(event_kind kind, const envelope* message, actor_id actor, event_id cause,
                           std::string_view text) const {
    if (stopping || ports.events == nullptr) return {};
    return ports.events->record({kind, now(), id, actor, message, cause, text});
}

void live_node::drop(const envelope& message, std::string_view reason) const {
    record(event_kind::drop, &message, message.destination, message.cause, reason);
}

void live_node::lose(const envelope& message, std::string_view reason, std::uint32_t tries) {
    drop(message, reason);
    if (stopping || !is_last_copy(message)) return;
    const std::string type(message.type->name);
    if (options.on_loss) {
        options.on_loss(
            reason,
            type + " from " + message.source.node.name() + " to " + message.destination.node.name(),
            1);
    }
    if (!losses) losses = std::make_unique<node_losses>(*this);
    const event_id before = std::exchange(current_event, message.cause);
    losses->notify(message.source, {message.destination, type, tries, std::string(reason)});
    current_event = before;
}

void live_node::reject(const envelope& message, decoding status) const {
    const bool is_damaged = status == decoding::damaged;
    drop(message, is_damaged ? "does not decode" : "another layout");
    const std::string subject =
        "'" + std::string(message.type->name) + "' from " + message.source.node.name();
    const std::string text = is_damaged ? "a message does not decode: " + subject
                                        : "another layout: the fields of " + subject +
                                              " differ from the receiver's in name, type or order";
    if (options.log) return options.log(text);
    // A fault can damage a message, but cannot change its layout.
    if (!is_damaged) record(event_kind::failure, nullptr, message.destination, current_event, text);
}

void live_node::drop_in_crash(const envelope& message) const {
    if (ports.events == nullptr) return;
    ports.events->record({event_kind::drop, now(), id, message.destination, &message, message.cause,
                          "node crashed"});
}

timer_id live_node::start_timer(clock_port& timers, actor_id actor, duration delay,
                                envelope_ptr message) {
    if (stopping) return {};
    message->source = message->destination = actor;
    message->is_timer = true;
    message->cause = record(event_kind::local, message.get(), actor, current_event);
    return timers.start_timer(std::max(delay, duration{0}), std::move(message));
}

void live_node::set_deadline(deadline_timer& timer, std::optional<time_point> due,
                             const std::function<envelope_ptr()>& make_message) {
    if (timer.id != timer_id{} && due && timer.due <= *due) return;
    if (timer.id != timer_id{}) ports.clock->cancel_timer(std::exchange(timer.id, {}));
    if (!due || stopping) return;
    envelope_ptr message = make_message();
    message->source = message->destination = address();
    message->is_timer = true;
    timer.due = *due;
    timer.id = ports.clock->start_timer(std::max(*due - now(), duration{0}), std::move(message));
}

// ---- actors ------------------------------------------------------------------------------------

actor_id live_node::add(std::unique_ptr<actor_cell> cell, std::string_view name) {
    actor_cell& entry = *cell;
    entry.id = actor_id{id, actors.next_local()};
    entry.name = name;
    if (!name.empty()) {
        entry.name_digest = actor_id::named(id, name).local;
        actors.names.put(entry.name_digest, &entry);
        ports.tasks->name_changed(entry.name_digest, true);
    }
    actors.add(std::move(cell));
    ++alive;
    const actor_id actor = entry.id;
    const event_id before = current_event;
    current_event = record(event_kind::spawn, nullptr, actor, before, name);
    ++depth_;
    if (!stopping) entry.start(*this);  // the node may have crashed in the calling handler
    --depth_;
    current_event = before;
    destroy_ended_actors();
    return actor;
}

void live_node::end(actor_cell& cell, std::string_view reason) {
    if (!cell.alive || stopping) return;
    cell.alive = false;
    --alive;
    record(event_kind::exit, nullptr, cell.id, current_event, reason);
    const bool had_name = actors.names.erase(cell);
    if (had_name) ports.tasks->name_changed(cell.name_digest, false);
    cell.exit_index = static_cast<std::uint32_t>(ended_.size());
    ended_.push_back({&cell, std::string(reason)});
    monitors.notify_watchers(cell.id, reason, cell.id);
    if (had_name) monitors.notify_watchers(actor_id{id, cell.name_digest}, reason, cell.id);
    if (links) links->ended(cell.id, reason);
    if (lines) lines->leave(cell.id);
    monitors.unwatch_all(cell.id);
    if (!cell.has_subscribed) return;
    on_first_thread([actor = cell.id](live_node& first) { first.ensure_broadcast().ended(actor); });
}

void live_node::fail(actor_cell& cell, event_kind kind, std::string_view reason) {
    if (stopping) return;
    const bool tolerated = kind == event_kind::failure && reason.starts_with("exception: ") &&
                           links && links->tolerated(cell.id);
    if (!tolerated) record(kind, nullptr, cell.id, current_event, reason);
    try {
        end(cell, reason);
    } catch (const bound_reached&) {
        // Notifying monitors hit a bound. No exception may leave a fiber, and the reason for ending
        // the trial is already recorded.
    }
}

void live_node::destroy_ended_actors() {
    // Do not destroy cells while any actor of this node is on the call stack.
    if (depth_ != 0 || ended_.empty()) return;
    for (const ended_actor& each : std::exchange(ended_, {}))
        actors.remove(each.cell->id.ordinal());
}

std::string_view live_node::exit_reason_of(actor_id actor) const {
    const actor_cell* const cell = actors.find_spawned(actor);
    const bool is_listed = cell != nullptr && cell->exit_index < ended_.size() &&
                           ended_[cell->exit_index].cell == cell;
    return is_listed ? std::string_view(ended_[cell->exit_index].reason) : end_reason::no_actor;
}

void live_node::register_name(actor_cell& cell, std::string_view name) {
    const std::uint64_t digest = actor_id::named(id, name).local;
    if (!cell.alive || stopping || find(actor_id{id, digest}) == &cell) return;
    unregister_name(cell);
    cell.name_digest = digest;
    actors.names.put(digest, &cell);
    ports.tasks->name_changed(digest, true);
}

void live_node::unregister_name(actor_cell& cell) {
    if (!actors.names.erase(cell)) return;
    const actor_id address{id, std::exchange(cell.name_digest, 0)};
    ports.tasks->name_changed(address.local, false);
    monitors.notify_watchers(address, end_reason::no_actor, cell.id);
}

// ---- components --------------------------------------------------------------------------------

node_links& live_node::ensure_links() {
    if (!links) links = std::make_unique<node_links>(*this);
    return *links;
}

delivery_layer& live_node::ensure_delivery() {
    if (!delivery) delivery = std::make_unique<delivery_layer>(*this);
    return *delivery;
}

broadcast_layer& live_node::ensure_broadcast() {
    if (!broadcast) broadcast = std::make_unique<broadcast_layer>(*this);
    return *broadcast;
}

router& live_node::ensure_router() {
    if (!routes) routes = std::make_unique<router>(*this);
    return *routes;
}

// ---- other nodes -------------------------------------------------------------------------------

bool live_node::is_neighbour(node_id other) const {
    const bool is_connected = !overlay->dynamic() || peers.table.contains(other);
    return is_connected && other != id && overlay->next_hop(other) == other;
}

void live_node::neighbours_changed() {
    if (broadcast) broadcast->refresh();
    if (routes) routes->refresh();
}

void live_node::watch(node_id other) {
    const bool is_notified = overlay->knows_all() && !peers.may_part(other);
    if (is_notified || options.thread != 0 || overlay->next_hop(other) == other)
        return ports.connections->watch(id, other);
    ensure_router().probe(other, router::probe_interval);
}

bool live_node::is_watched_by_actors(node_id other) const {
    return monitors.involves(other) || (links && links->involves(other));
}

void live_node::node_lost(node_id other) {
    monitors.node_lost(other);
    if (links) links->node_lost(other);
}

void live_node::connection_lost(node_id other) {
    const bool may_be_up = !overlay->knows_all() || peers.may_part(other);
    if (!may_be_up || options.thread != 0 || !is_watched_by_actors(other)) return node_lost(other);
    ensure_router().probe(other, duration{0});
}

}  // namespace detail
}  // namespace partita
