#include "live_node.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <partita/runtime/prefetch.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "broadcast/broadcast_layer.hpp"
#include "delivery/layer.hpp"
#include "node_messages.hpp"

namespace partita {
namespace detail {

// ---- node_core ---------------------------------------------------------------------------------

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

node_core::node_core(node_id self, const node_options& config, const ports& node_ports,
                     std::unique_ptr<partita::overlay> routing)
    : id(self),
      address_prefix(prefix_of(config)),
      outside(node_ports),
      clock(node_ports.clock),
      overlay(std::move(routing)),
      channels(channels_of(config)),
      options(config),
      life(config.incarnation) {}

event_id node_core::record(event_kind kind, const envelope* message, actor_id actor, event_id cause,
                           std::string_view text) const {
    if (stopping || outside.events == nullptr) return {};
    return outside.events->record({kind, outside.clock->now(), id, actor, message, cause, text});
}

void node_core::drop(const envelope& message, std::string_view reason) const {
    // Accepting `undelivered` is optional, so do not trace it as dropped.
    if (message.type != nullptr && message.type->hash == message_type_of<undelivered>.hash) return;
    record(event_kind::drop, &message, message.destination, message.cause, reason);
}

void node_core::lose(const envelope& message) const {
    if (outside.events == nullptr) return;
    outside.events->record({event_kind::drop, outside.clock->now(), id, message.destination,
                            &message, message.cause, "node crashed"});
}

timer_id node_core::start_timer(clock_port& timers, actor_id actor, duration delay,
                                envelope_ptr message) {
    if (stopping) return {};
    message->source = message->destination = actor;
    message->is_timer = true;
    message->cause = record(event_kind::local, message.get(), actor, current_event);
    return timers.start_timer(std::max(delay, duration{0}), std::move(message));
}

// ---- actors ------------------------------------------------------------------------------------

live_node::live_node(node_id self, const node_options& config, const ports& node_ports,
                     std::unique_ptr<partita::overlay> routing, stack_pool& pool)
    : node_core(self, config, node_ports, std::move(routing)),
      held(*this),
      actors(address_prefix),
      stacks(pool),
      monitors(*this),
      requests(*this, monitors),
      peers(*this) {}

live_node::~live_node() {
    stopping = true;
    actors.clear();
}

actor_id live_node::add(std::unique_ptr<actor_cell> cell, std::string_view name) {
    actor_cell& entry = *cell;
    entry.id = actor_id{id, actors.next_local()};
    entry.name = name;
    if (!name.empty()) {
        entry.name_digest = actor_id::named(id, name).local;
        actors.name(entry.name_digest, entry);
        outside.tasks->name_changed(entry.name_digest, true);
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
    bury();
    return actor;
}

void live_node::end(actor_cell& cell, std::string_view reason) {
    if (!cell.alive || stopping) return;
    cell.alive = false;
    --alive;
    record(event_kind::exit, nullptr, cell.id, current_event, reason);
    const bool had_name = actors.forget_name(cell);
    if (had_name) outside.tasks->name_changed(cell.name_digest, false);
    dead_.push_back({&cell, std::string(reason)});
    monitors.gone(cell.id, reason, cell.id);
    if (had_name) monitors.gone(actor_id{id, cell.name_digest}, reason, cell.id);
    if (linked) linked->ended(cell.id, reason);
    monitors.forget(cell.id);
}

void live_node::fail(actor_cell& cell, event_kind kind, std::string_view reason) {
    if (stopping) return;
    const bool tolerated = kind == event_kind::failure && reason.starts_with("exception: ") &&
                           linked && linked->tolerated(cell.id);
    if (!tolerated) record(kind, nullptr, cell.id, current_event, reason);
    try {
        end(cell, reason);
    } catch (const bound_reached&) {
        // Notifying monitors hit a bound. No exception may leave a fiber, and the reason for ending
        // the trial is already recorded.
    }
}

void live_node::bury() {
    // Do not destroy cells while any actor of this node is on the call stack.
    if (depth_ != 0 || dead_.empty()) return;
    const std::vector<ended_actor> batch = std::exchange(dead_, {});
    for (const ended_actor& each : batch) actors.remove(*each.cell);
}

std::string_view live_node::why_ended(actor_id actor) const {
    const auto dead = std::find_if(dead_.begin(), dead_.end(),
                                   [&](const ended_actor& each) { return each.cell->id == actor; });
    return dead == dead_.end() ? end_reason::no_actor : std::string_view(dead->reason);
}

void live_node::take_name(actor_cell& cell, std::string_view name) {
    const std::uint64_t digest = actor_id::named(id, name).local;
    if (!cell.alive || stopping || find(actor_id{id, digest}) == &cell) return;
    give_up_name(cell);
    cell.name_digest = digest;
    actors.name(digest, cell);
    outside.tasks->name_changed(digest, true);
}

void live_node::give_up_name(actor_cell& cell) {
    if (!actors.forget_name(cell)) return;
    const actor_id address{id, std::exchange(cell.name_digest, 0)};
    outside.tasks->name_changed(address.local, false);
    monitors.gone(address, end_reason::no_actor, cell.id);
}

// ---- sending -----------------------------------------------------------------------------------

node_links& live_node::links() {
    if (!linked) linked = std::make_unique<node_links>(*this);
    return *linked;
}

delivery_layer& live_node::reliable() {
    if (!delivery) delivery = std::make_unique<delivery_layer>(*this, peers.connected());
    return *delivery;
}

broadcast_layer& live_node::trees() {
    if (!by_tree) by_tree = std::make_unique<broadcast_layer>(*this, peers.connected());
    return *by_tree;
}

void live_node::neighbours_changed() {
    if (!by_tree) return;
    by_tree->refresh();
    move_on();
}

void live_node::watch(node_id other) {
    const bool is_notified = overlay->knows_all() && !peers.may_part(other);
    if (is_notified || options.thread != 0 || overlay->next_hop(other) == other)
        return outside.connections->watch(id, other);
    trees().watch(other, false);
}

bool live_node::is_watched_by_actors(node_id other) const {
    return monitors.concern(other) || (linked && linked->concern(other));
}

void live_node::lost(node_id other) {
    monitors.node_lost(other);
    if (linked) linked->node_lost(other);
}

bool live_node::doubts(node_id other) {
    const bool may_be_up = !overlay->knows_all() || peers.may_part(other);
    if (!may_be_up || options.thread != 0 || !is_watched_by_actors(other)) return false;
    trees().watch(other, true);
    return true;
}

/// Trees are on the first thread.
void live_node::with_trees(const std::function<void(live_node&)>& action) {
    if (stopping) return;
    if (options.thread == 0) return action(*this);
    outside.tasks->run_on(0, [action](node& first) { action(static_cast<live_node&>(first)); });
}

void live_node::spread(envelope_ptr message, std::uint64_t topic) {
    const std::shared_ptr<const envelope> shared =
        options.thread == 0 ? std::move(message) : detached(std::move(message));
    with_trees([shared, topic](live_node& first) { first.trees().start(*shared, topic); });
}

void live_node::subscribe(actor_id actor, std::uint64_t topic, bool enable) {
    with_trees([=](live_node& first) { first.trees().subscribe(actor, topic, enable); });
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
        return outside.tasks->post(std::move(message));
    }
    if (!channels.plain() || settings.reliable || settings.causal) [[unlikely]] {
        const bool causal = settings.causal.value_or(channels.of(message->channel).causal);
        if (causal && outside.tasks->threads() != 1) {
            throw std::logic_error("causal order needs a node of one thread");
        }
        if (is_reliable(settings)) {
            return reliable().send(std::move(message), causal);
        }
    }
    if (choose_link(*message)) return put_on_link(std::move(message));
    seek_way(std::move(message));
}

std::optional<node_id> live_node::next_hop(node_id destination) const {
    const auto hop = overlay->next_hop(destination);
    return hop || !by_tree ? hop : by_tree->way_to(destination);
}

void live_node::seek_way(envelope_ptr&& message) {
    if (message->source.node == id) message->cause = current_event;
    if (overlay->knows_all()) return drop(*message, "no route");
    if (options.thread == 0) return trees().seek_way(std::move(message));
    const auto shared = std::make_shared<envelope_ptr>(detached(std::move(message)));
    with_trees([shared](live_node& first) { first.trees().seek_way(std::move(*shared)); });
}

bool live_node::choose_link(envelope& message) {
    const auto hop = message.is_letter ? std::optional(message.destination.node)
                                       : next_hop(message.destination.node);
    if (!hop) return false;
    message.link_from = id;
    message.link_to = *hop;
    message.ordinal = outside.transport->next_ordinal(message);
    message.cause = record(event_kind::send, &message, message.source, current_event);
    return true;
}

void live_node::put_on_link(envelope_ptr&& message) {
    if (hooks.empty()) return outside.transport->send(std::move(message), {});
    const disposition answer = hooks.apply(direction::send, *message);
    if (stopping) return lose(*message);
    if (answer.dropped) return drop(*message, answer.reason);
    if (answer.ticket) throw std::logic_error("only a receive hook can make a message wait");
    note(*message, answer);
    std::vector<envelope_ptr> copies;
    for (std::uint32_t copy = 0; copy < answer.copies; ++copy) {
        copies.push_back(outside.envelopes->copy(*message));
    }
    outside.transport->send(std::move(message), {answer.delay, answer.overtakable});
    const passage_options later{answer.delay + answer.copies_after,
                                answer.overtakable || answer.copies_after > duration{0}};
    for (envelope_ptr& copy : copies) outside.transport->send(std::move(copy), later);
}

void live_node::lose_waiting() {
    if (!by_tree) return;
    for (const envelope_ptr& each : by_tree->take_waiting()) lose(*each);
}

/// Sends the queued messages that now have a route.
void live_node::move_on() {
    for (envelope_ptr& each : trees().take_movable()) {
        if (stopping) {
            lose(*each);
            continue;
        }
        if (each->source.node != id) {
            each->link_from = id;
            pass_on(std::move(each));
            continue;
        }
        const event_id before = std::exchange(current_event, each->cause);
        if (choose_link(*each)) {
            put_on_link(std::move(each));
        } else {
            seek_way(std::move(each));
        }
        current_event = before;
    }
}

void live_node::learn_way(const envelope& message) {
    if (message.relays == 0 || overlay->knows_all() || options.thread != 0) return;
    trees().learn_from(message);
    move_on();
}

/// Forwards a message addressed to another node.
void live_node::relay(envelope_ptr&& message) {
    learn_way(*message);
    pass_on(std::move(message));
}

void live_node::pass_on(envelope_ptr&& message) {
    const bool finds_ways = !overlay->knows_all();
    const auto hop = next_hop(message->destination.node);
    // A message whose next hop is its previous hop was misrouted.
    if (!hop || (finds_ways && hop == message->link_from)) return seek_way(std::move(message));
    const std::size_t limit = std::max<std::size_t>(options.relays_max, overlay->relays_most());
    if (message->relays >= std::min<std::size_t>(limit, UINT8_MAX)) {
        if (finds_ways && by_tree) by_tree->led_astray(*message);
        return drop(*message, "relayed too often");
    }
    ++message->relays;
    message->link_from = id;
    message->link_to = *hop;
    put_on_link(std::move(message));
}

void live_node::note(const envelope& message, const disposition& answer) const {
    const auto trace = [&](event_kind kind) {
        record(kind, &message, message.source, message.cause, answer.reason);
    };
    if (answer.rewritten) trace(event_kind::rewrite);
    if (answer.delay > duration{0} || answer.ticket) trace(event_kind::delay);
    if (answer.copies != 0) trace(event_kind::duplicate);
}

// ---- receiving ---------------------------------------------------------------------------------

/// Returns true if the runtime consumed the message.
bool live_node::runtime_message(envelope& message) {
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
    if (monitors.take(message)) return true;
    if (!node_links::is_own(*message.type)) return false;
    const event_id before = std::exchange(current_event, message.cause);
    const bool taken = links().take(message);
    current_event = before;
    if (taken) bury();
    return taken;
}

// Inlined by force for the sake of fibers: see fiber::resume.
[[gnu::always_inline]] inline void live_node::reach(envelope_ptr&& message, event_kind kind) {
    if (runtime_message(*message)) return;
    actor_cell* const cell = find(message->destination);
    if (cell == nullptr) {
        if (delivery_layer::is_own(*message) && reliable().take(*message)) return;
        if (broadcast_layer::is_own(*message)) {
            trees().take(*message);
            for (const node_id each : trees().take_lost()) lost(each);
            return move_on();
        }
        if (!message->is_timer) drop(*message, "no such actor");
        return;
    }
    const event_id before = current_event;
    ++depth_;
    cell->take(*this, std::move(message), kind);
    --depth_;
    current_event = before;
    bury();
}

[[gnu::always_inline]] inline void live_node::receive(envelope_ptr&& message, event_kind kind) {
    if (stopping) return;
    if (message->destination.node != id) [[unlikely]]
        return relay(std::move(message));
    if (message->relays != 0) [[unlikely]]
        learn_way(*message);
    if (message->delivery) [[unlikely]]
        return receive_stamped(std::move(message));
    reach(std::move(message), kind);
}

void live_node::receive_stamped(envelope_ptr&& message) {
    if (!message->delivery->tree) return reliable().receive(std::move(message));
    const std::vector<actor_id> recipients = trees().receive(*message);
    if (recipients.empty()) return;
    const auto deliver_to = [this](actor_id recipient, envelope_ptr each) {
        each->destination = recipient;
        if (outside.tasks->threads() == 1) return hand_over(std::move(each));
        each->source = origin_of(*each);
        each->delivery.reset();
        outside.tasks->post(std::move(each));
    };
    for (std::size_t index = recipients.size() - 1; index > 0; --index)
        deliver_to(recipients[index], outside.envelopes->copy(*message));
    deliver_to(recipients.front(), std::move(message));
}

/// Delivers a message released by the delivery or broadcast layer.
void live_node::hand_over(envelope_ptr&& message) {
    if (stopping) return lose(*message);
    reach(std::move(message), event_kind::deliver);
}

void live_node::pass_receive_hooks(envelope_ptr&& message) {
    disposition answer;
    if (!hooks.empty()) {
        answer = hooks.apply(direction::receive, *message);
        if (stopping) return lose(*message);
        if (answer.dropped) return drop(*message, answer.reason);
        note(*message, answer);
    }
    const auto pass = [this](envelope_ptr each, const disposition& action) {
        const bool free = action.delay == duration{0} && !action.ticket && held.empty();
        if (free || !held.keep(each, action)) receive(std::move(each), event_kind::deliver);
    };
    if (answer.copies != 0) {
        disposition later = answer;
        later.delay += answer.copies_after;
        later.overtakable = answer.overtakable || answer.copies_after > duration{0};
        for (std::uint32_t copy = 0; copy < answer.copies; ++copy) {
            pass(outside.envelopes->copy(*message), later);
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
    if (!self.hooks.empty() || !self.held.empty()) {
        self.held.begin_event();
        self.pass_receive_hooks(std::move(message));
        while (envelope_ptr next = self.held.take_ready())
            self.receive(std::move(next), event_kind::deliver);
        return;
    }
    self.receive(std::move(message), event_kind::deliver);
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
    if (!message->is_timer && !self.held.empty()) self.held.came_back(*message);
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
