#include "live_node.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include <partita/runtime/prefetch.hpp>

#include "broadcast/broadcast_layer.hpp"
#include "delivery/layer.hpp"
#include "node_messages.hpp"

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
    // Accepting `undelivered` is optional, so do not trace it as dropped.
    if (message.type != nullptr && message.type->hash == message_type_of<undelivered>.hash) return;
    record(event_kind::drop, &message, message.destination, message.cause, reason);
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
    monitors.unwatch_all(cell.id);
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

// ---- other nodes -------------------------------------------------------------------------------

void live_node::neighbours_changed() {
    if (!broadcast) return;
    broadcast->refresh();
    send_routable();
}

void live_node::watch(node_id other) {
    const bool is_notified = overlay->knows_all() && !peers.may_part(other);
    if (is_notified || options.thread != 0 || overlay->next_hop(other) == other)
        return ports.connections->watch(id, other);
    ensure_broadcast().probe(other, broadcast_layer::probe_interval);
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
    ensure_broadcast().probe(other, duration{0});
}

// ---- sending -----------------------------------------------------------------------------------

envelope_ptr live_node::clone(const envelope& message) const {
    envelope_ptr copy = ports.envelopes->copy(message);
    copy->is_copy = false;
    return copy;
}

/// Only the first thread has a broadcast layer.
void live_node::on_first_thread(const std::function<void(live_node&)>& action) {
    if (stopping) return;
    if (options.thread == 0) return action(*this);
    ports.tasks->run_on(0, [action](node& first) { action(static_cast<live_node&>(first)); });
}

void live_node::start_broadcast(envelope_ptr message, std::uint64_t topic) {
    const std::shared_ptr<const envelope> shared =
        options.thread == 0 ? std::move(message) : detached(std::move(message));
    on_first_thread(
        [shared, topic](live_node& first) { first.ensure_broadcast().start(*shared, topic); });
}

void live_node::subscribe(actor_id actor, std::uint64_t topic, bool enable) {
    on_first_thread(
        [=](live_node& first) { first.ensure_broadcast().subscribe(actor, topic, enable); });
}

bool live_node::is_reliable(const send_options& settings) const {
    const channel_options& defaults = channels.of(settings.channel);
    return settings.causal.value_or(defaults.causal) ||
           settings.reliable.value_or(defaults.reliable);
}

void live_node::send(actor_id from, actor_id to, envelope_ptr&& message,
                     const send_options& settings) {
    if (stopping) return;
    message->source = from;
    message->destination = to;
    message->channel = settings.channel;
    message->partition_key = settings.partition_key.value_or(from.local);
    if (to.node == id) {
        message->cause = record(event_kind::local, message.get(), from, current_event);
        return ports.tasks->post(std::move(message));
    }
    if (!channels.plain() || settings.reliable || settings.causal) [[unlikely]] {
        const bool causal = settings.causal.value_or(channels.of(message->channel).causal);
        if (causal && ports.tasks->threads() != 1) {
            throw std::logic_error("causal order needs a node of one thread");
        }
        if (is_reliable(settings)) return ensure_delivery().send(std::move(message), causal);
    }
    route(std::move(message));
}

void live_node::route(envelope_ptr&& message) {
    if (choose_link(*message)) return put_on_link(std::move(message));
    await_route(std::move(message));
}

std::optional<node_id> live_node::next_hop(node_id destination) const {
    const auto hop = overlay->next_hop(destination);
    return hop || !broadcast ? hop : broadcast->next_hop(destination);
}

void live_node::await_route(envelope_ptr&& message) {
    if (message->source.node == id) message->cause = current_event;
    if (overlay->knows_all()) return drop(*message, "no route");
    if (options.thread == 0) return ensure_broadcast().await_route(std::move(message));
    const auto shared = std::make_shared<envelope_ptr>(detached(std::move(message)));
    on_first_thread(
        [shared](live_node& first) { first.ensure_broadcast().await_route(std::move(*shared)); });
}

bool live_node::choose_link(envelope& message) {
    const auto hop = message.is_letter ? std::optional(message.destination.node)
                                       : next_hop(message.destination.node);
    if (!hop) return false;
    message.link_from = id;
    message.link_to = *hop;
    message.ordinal = ports.transport->next_ordinal(message);
    message.cause = record(event_kind::send, &message, message.source, current_event);
    return true;
}

void live_node::put_on_link(envelope_ptr&& message) {
    if (hooks.empty()) return ports.transport->send(std::move(message), {});
    const disposition answer = hooks.apply(direction::send, *message);
    if (stopping) return drop_in_crash(*message);
    if (answer.dropped) return drop(*message, answer.reason);
    if (answer.ticket) throw std::logic_error("only a receive hook can make a message wait");
    record_disposition(*message, answer);
    std::vector<envelope_ptr> copies;
    for (std::uint32_t copy = 0; copy < answer.copies; ++copy) {
        copies.push_back(ports.envelopes->copy(*message));
    }
    ports.transport->send(std::move(message), {answer.delay, answer.overtakable});
    const passage_options later{answer.delay + answer.copies_after,
                                answer.overtakable || answer.copies_after > duration{0}};
    for (envelope_ptr& copy : copies) ports.transport->send(std::move(copy), later);
}

/// Sends the queued messages that now have a route.
void live_node::send_routable() {
    for (envelope_ptr& each : ensure_broadcast().routes.take_routable()) {
        if (stopping) {
            drop_in_crash(*each);
        } else if (each->source.node != id) {
            each->link_from = id;
            relay(std::move(each));
        } else {
            const event_id before = std::exchange(current_event, each->cause);
            route(std::move(each));
            current_event = before;
        }
    }
}

/// Learns the route back to the source of a relayed message.
void live_node::learn_route(const envelope& message) {
    if (overlay->knows_all() || options.thread != 0) return;
    ensure_broadcast().routes.learn(message.source.node, message.link_from);
    send_routable();
}

/// Forwards a message addressed to another node.
void live_node::relay(envelope_ptr&& message) {
    const bool discovers_routes = !overlay->knows_all();
    const auto hop = next_hop(message->destination.node);
    // A message whose next hop is its previous hop was misrouted.
    if (!hop || (discovers_routes && hop == message->link_from))
        return await_route(std::move(message));
    const std::size_t limit = std::max<std::size_t>(options.relays_max, overlay->relays_most());
    if (message->relays >= std::min<std::size_t>(limit, UINT8_MAX)) {
        if (discovers_routes && broadcast) broadcast->routes.forget(message->destination.node);
        return drop(*message, "relayed too often");
    }
    ++message->relays;
    message->link_from = id;
    message->link_to = *hop;
    put_on_link(std::move(message));
}

void live_node::record_disposition(const envelope& message, const disposition& answer) const {
    const auto trace = [&](event_kind kind) {
        record(kind, &message, message.source, message.cause, answer.reason);
    };
    if (answer.rewritten) trace(event_kind::rewrite);
    if (answer.delay > duration{0} || answer.ticket) trace(event_kind::delay);
    if (answer.copies != 0) trace(event_kind::duplicate);
}

// ---- receiving ---------------------------------------------------------------------------------

/// Returns true if the runtime consumed the message.
bool live_node::handle_runtime_message(envelope& message) {
    if (message.type == nullptr) return false;
    if (message.is_reply) [[unlikely]] {
        if ((message.correlation & node_requests::correlation_bit) == 0) return false;
        if (requests.settle(message)) return false;
        drop(message, "late reply");
        return true;
    }
    if (!may_be_runtime_message(*message.type)) [[likely]]
        return false;
    if (message.is_timer) {
        return *message.type == message_type_of<request_failed> && !requests.settle(message);
    }
    if (monitors.handle(message)) return true;
    if (!node_links::is_own(*message.type)) return false;
    const event_id before = std::exchange(current_event, message.cause);
    ensure_links().take(message);
    current_event = before;
    destroy_ended_actors();
    return true;
}

// Inlined by force for the sake of fibers: see fiber::resume.
[[gnu::always_inline]] inline void live_node::dispatch(envelope_ptr&& message, event_kind kind) {
    if (handle_runtime_message(*message)) return;
    actor_cell* const cell = find(message->destination);
    if (cell == nullptr) {
        if (delivery_layer::is_own(*message)) return ensure_delivery().take(*message);
        if (broadcast_layer::is_own(*message)) {
            ensure_broadcast().take(*message);
            for (const node_id each : ensure_broadcast().take_lost()) node_lost(each);
            return send_routable();
        }
        if (!message->is_timer) drop(*message, "no such actor");
        return;
    }
    const event_id before = current_event;
    ++depth_;
    cell->take(*this, std::move(message), kind);
    --depth_;
    current_event = before;
    destroy_ended_actors();
}

[[gnu::always_inline]] inline void live_node::receive(envelope_ptr&& message, event_kind kind) {
    if (stopping) return;
    if (message->relays != 0) [[unlikely]]
        learn_route(*message);
    if (message->destination.node != id) [[unlikely]]
        return relay(std::move(message));
    if (message->delivery) [[unlikely]]
        return receive_stamped(std::move(message));
    dispatch(std::move(message), kind);
}

void live_node::receive_stamped(envelope_ptr&& message) {
    if (!message->delivery->tree) return ensure_delivery().receive(std::move(message));
    const std::vector<actor_id> recipients = ensure_broadcast().receive(*message);
    if (recipients.empty()) return;
    const auto deliver_to = [this](actor_id recipient, envelope_ptr each) {
        each->destination = recipient;
        if (ports.tasks->threads() == 1) return deliver_released(std::move(each));
        each->source = origin_of(*each);
        each->delivery.reset();
        ports.tasks->post(std::move(each));
    };
    for (std::size_t index = recipients.size() - 1; index > 0; --index)
        deliver_to(recipients[index], ports.envelopes->copy(*message));
    deliver_to(recipients.front(), std::move(message));
}

void live_node::deliver_released(envelope_ptr&& message) {
    if (stopping) return drop_in_crash(*message);
    dispatch(std::move(message), event_kind::deliver);
}

void live_node::pass_receive_hooks(envelope_ptr&& message) {
    disposition answer;
    if (!hooks.empty()) {
        answer = hooks.apply(direction::receive, *message);
        if (stopping) return drop_in_crash(*message);
        if (answer.dropped) return drop(*message, answer.reason);
        record_disposition(*message, answer);
    }
    const auto pass = [this](envelope_ptr each, const disposition& action) {
        const bool is_free = action.delay == duration{0} && !action.ticket && held.empty();
        if (is_free || !held.hold(each, action)) receive(std::move(each), event_kind::deliver);
    };
    if (answer.copies != 0) {
        disposition later = answer;
        later.delay += answer.copies_after;
        later.overtakable = answer.overtakable || answer.copies_after > duration{0};
        for (std::uint32_t copy = 0; copy < answer.copies; ++copy) {
            pass(ports.envelopes->copy(*message), later);
        }
    }
    pass(std::move(message), answer);
}

}  // namespace detail

// ---- from the ports ----------------------------------------------------------------------------

bool is_timer_of_actor(const envelope& timer) {
    return timer.is_timer && (timer.destination.is_named() || timer.destination.ordinal() != 0) &&
           (timer.type == nullptr || *timer.type != message_type_of<written>);
}

void running_node::deliver(envelope_ptr message) {
    auto& self = static_cast<detail::live_node&>(*this);
    if (gate_ == nullptr || message->destination.node != self.id)
        return deliver_admitted(std::move(message));
    const std::uint64_t lane =
        mix_bits(message->source.node.bits() ^ message->channel.hash) +
        lane_of(message->partition_key, self.channels.of(message->channel).parallelism);
    if (!gate_->admits(message, lane)) return;
    deliver_admitted(std::move(message));
    gate_->handled(self.id);
}

void running_node::deliver_admitted(envelope_ptr message) {
    auto& self = static_cast<detail::live_node&>(*this);
    if (self.hooks.empty() && self.held.empty())
        return self.receive(std::move(message), event_kind::deliver);
    self.held.begin_event();
    self.pass_receive_hooks(std::move(message));
    while (envelope_ptr next = self.held.take_ready())
        self.receive(std::move(next), event_kind::deliver);
}

void running_node::deliver_local(envelope_ptr message) {
    auto& self = static_cast<detail::live_node&>(*this);
    if (gate_ != nullptr) gate_->before_local(*message);
    self.receive(std::move(message), event_kind::deliver);
    if (gate_ != nullptr) gate_->handled(self.id);
}

void running_node::deliver_timer(envelope_ptr message) {
    auto& self = static_cast<detail::live_node&>(*this);
    const event_kind kind = message->is_timer ? event_kind::fire : event_kind::deliver;
    if (!message->is_timer && !self.held.empty()) self.held.on_timer(*message);
    if (gate_ != nullptr && message->source.node == self.id) gate_->before_local(*message);
    self.receive(std::move(message), kind);
    if (gate_ != nullptr) gate_->handled(self.id);
}

void running_node::expect(const envelope& message, memory stage) const {
    constexpr std::size_t cell_bytes = 320;
    const auto& self = static_cast<const detail::live_node&>(*this);
    if (stage == memory::node) return detail::prefetch(&self, self.hot_bytes());
    const actor_cell* const cell = self.find(message.destination);
    if (cell == nullptr) return;
    if (stage == memory::actor) return detail::prefetch(cell, cell_bytes);
    cell->expect(static_cast<unsigned>(stage) - static_cast<unsigned>(memory::body));
}

}  // namespace partita
