// The path of a message through a node: sending, relaying and receiving.

#include <algorithm>
#include <memory>
#include <stdexcept>
#include <utility>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include <partita/runtime/membership.hpp>
#include <partita/runtime/prefetch.hpp>

#include "broadcast/broadcast_layer.hpp"
#include "delivery/layer.hpp"
#include "live_node.hpp"
#include "node_messages.hpp"
#include "routing/router.hpp"

namespace partita {
namespace detail {
namespace {

void set_path(envelope& message, actor_id from, actor_id to, const send_options& settings) {
    message.source = from;
    message.destination = to;
    message.channel = settings.channel;
    message.partition_key = settings.partition_key.value_or(from.local);
}

}  // namespace

// ---- sending -----------------------------------------------------------------------------------

envelope_ptr live_node::clone(const envelope& message) const {
    envelope_ptr copy = ports.envelopes->copy(message);
    copy->is_copy = false;
    return copy;
}

/// Only the first thread has a broadcast layer and a router.
void live_node::on_first_thread(const std::function<void(live_node&)>& action) {
    if (stopping) return;
    if (options.thread == 0) return action(*this);
    ports.tasks->run_on(0, [action](node& first) { action(static_cast<live_node&>(first)); });
}

void live_node::start_broadcast(envelope_ptr message, std::uint64_t topic, bool uses_tree) {
    const auto shared = std::make_shared<envelope_ptr>(
        options.thread == 0 ? std::move(message) : detached(std::move(message)));
    on_first_thread([=](live_node& first) {
        if (uses_tree) return first.ensure_broadcast().start(std::move(*shared), topic);
        if (first.broadcast) first.broadcast->subscribers.send_locally(**shared, topic);
    });
}

void live_node::subscribe(actor_id actor, std::uint64_t topic, bool enable) {
    on_first_thread(
        [=](live_node& first) { first.ensure_broadcast().subscribe(actor, topic, enable); });
}

/// A reliable message waits for a remote mailbox in the delivery layer.
queue_state live_node::mailbox_state(actor_id from, actor_id to, const send_options& settings) {
    if (!flows || (to.node != id && is_reliable(settings))) return {};
    const room state =
        flows->room_in({to, settings.channel, settings.partition_key.value_or(from.local)});
    // Another thread of this node is only busy.
    return {state == room::unknown && to.node == id ? room::none : state, flow_control::key_of(to)};
}

queue_state live_node::link_state(actor_id from, actor_id to, const send_options& settings) {
    if (to.node == id) return {};
    const std::uint64_t key = settings.partition_key.value_or(from.local);
    if (is_reliable(settings))
        return delivery ? delivery->state_for(to.node, {settings.channel.hash, key})
                        : queue_state{};
    const auto hop = next_hop(to.node);
    if (!hop) return {};
    const bool is_full = ports.transport->fill_of(*hop, settings.channel, key).congested();
    if (!is_full && !lines) return {};
    const std::uint32_t connection = lane_of(key, channels.of(settings.channel).parallelism);
    return {is_full ? room::none : room::free,
            mix_bits(hop->bits() ^ mix_bits(settings.channel.hash + connection + 1))};
}

bool live_node::has_room(actor_id address) {
    if (actor_cell* const cell = find(address)) {
        const fiber_cell* const fiber = cell->as_fiber();
        return fiber == nullptr || fiber->mailbox_bytes() <= options.limits.mailbox / 2;
    }
    return !broadcast || broadcast->has_room(address);
}

void live_node::send_own(const flow& path, envelope_ptr&& message) {
    message->is_paced = true;
    send(address(), path.target, std::move(message),
         {.channel = path.channel,
          .partition_key = path.partition_key,
          .reliable = false,
          .causal = false});
}

void live_node::require_causal_order() const {
    if (ports.tasks->threads() != 1)
        throw std::logic_error("causal order needs a node of one thread");
}

void live_node::send_copies(actor_id from, const std::vector<actor_id>& to, const envelope& message,
                            const send_options& settings, bool is_published) {
    if (stopping) return;
    std::vector<envelope_ptr> copies;
    for (const actor_id each : to)
        set_path(*copies.emplace_back(clone(message)), from, each, settings);
    ensure_delivery().send_copies(std::move(copies), is_published);
}

void live_node::send(actor_id from, actor_id to, envelope_ptr&& message,
                     const send_options& settings) {
    if (stopping) return;
    set_path(*message, from, to, settings);
    if (to.node == id) {
        message->cause = record(event_kind::local, message.get(), from, current_event);
        if ((!channels.plain() || settings.causal) && is_causal(settings) && from.node == id &&
            ports.tasks->threads() == 1) [[unlikely]]
            ensure_delivery().number_local(*message);
        return ports.tasks->post(std::move(message));
    }
    if (!channels.plain() || settings.reliable || settings.causal) [[unlikely]] {
        const bool causal = is_causal(settings);
        if (causal) require_causal_order();
        if (is_reliable(settings)) {
            const bool is_published = std::exchange(message->delivery, nullptr) != nullptr;
            return ensure_delivery().send(std::move(message), causal, is_published);
        }
        if (channels.of(message->channel).monotonic) add_version(*message);
    }
    route(std::move(message));
}

/// A change of the route must not let a message arrive after one that has made it obsolete.
void live_node::add_version(envelope& message) {
    const node_id target = message.destination.node;
    if (overlay->knows_all() && overlay->next_hop(target) == target) return;
    if (queue_gate::subject_of(message) == 0 || is_runtime_address(message.source)) return;
    auto stamp = std::make_shared<delivery_stamp>();
    stamp->version = next_correlation();
    message.delivery = std::move(stamp);
}

void live_node::route(envelope_ptr&& message) {
    if (choose_link(*message)) return put_on_link(std::move(message));
    await_route(std::move(message));
}

std::optional<node_id> live_node::next_hop(node_id destination) const {
    const auto hop = overlay->next_hop(destination);
    return hop || !routes ? hop : routes->next_hop(destination);
}

void live_node::await_route(envelope_ptr&& message) {
    if (message->source.node == id) message->cause = current_event;
    if (overlay->knows_all()) return lose(*message, "no route");
    if (options.thread == 0) return ensure_router().await_route(std::move(message));
    const auto shared = std::make_shared<envelope_ptr>(detached(std::move(message)));
    on_first_thread([shared](live_node& first) { first.resume(std::move(*shared)); });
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

void live_node::resume(envelope_ptr&& message) {
    if (stopping) return drop_in_crash(*message);
    if (message->source.node != id) {
        message->link_from = id;
        return relay(std::move(message));
    }
    const event_id before = std::exchange(current_event, message->cause);
    route(std::move(message));
    current_event = before;
}

/// Forwards a message addressed to another node.
void live_node::relay(envelope_ptr&& message) {
    const bool discovers_routes = !overlay->knows_all();
    const auto hop = next_hop(message->destination.node);
    // A message whose next hop is its previous hop was misrouted.
    if (!hop || (discovers_routes && hop == message->link_from))
        return await_route(std::move(message));
    const std::size_t limit = std::max<std::size_t>(options.relays_max, overlay->relays_most());
    if (message->relays >= std::min<std::size_t>(limit, UINT16_MAX)) {
        if (discovers_routes && routes) routes->forget(message->destination.node);
        return lose(*message, "relayed too often");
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
        if (requests.settle(message)) return end_if_work_failed(message);
        drop(message, "late reply");
        return true;
    }
    if (!may_be_runtime_message(*message.type)) [[likely]]
        return false;
    if (node_losses::handle(*this, message)) return true;
    if (message.is_timer) {
        return *message.type == message_type_of<request_failed> && !requests.settle(message);
    }
    if (monitors.handle(message) || flow_control::handle(*this, message)) return true;
    if (!node_links::is_own(*message.type)) return false;
    const event_id before = std::exchange(current_event, message.cause);
    ensure_links().take(message);
    current_event = before;
    destroy_ended_actors();
    return true;
}

/// For a message that no actor has the address of.
void live_node::deliver_to_layer(const envelope& message) {
    if (delivery_layer::is_own(message)) return ensure_delivery().take(message);
    if (router::is_own(message)) return ensure_router().take(message);
    if (broadcast_layer::is_own(message)) return ensure_broadcast().take(message);
    if (!message.is_timer) drop(message, "no such actor");
}

// Inlined by force for the sake of fibers: see fiber::resume.
[[gnu::always_inline]] inline void live_node::dispatch(envelope_ptr&& message, event_kind kind) {
    if (handle_runtime_message(*message)) return;
    actor_cell* const cell = find(message->destination);
    if (cell == nullptr) return deliver_to_layer(*message);
    const event_id before = current_event;
    ++depth_;
    cell->take(*this, std::move(message), kind);
    --depth_;
    current_event = before;
    destroy_ended_actors();
}

[[gnu::always_inline]] inline void live_node::receive(envelope_ptr&& message, event_kind kind) {
    if (stopping) return;
    if (message->relays != 0 && !overlay->knows_all() && options.thread == 0) [[unlikely]]
        ensure_router().learn(message->source.node, message->link_from);
    if (message->destination.node != id) [[unlikely]]
        return relay(std::move(message));
    if (delivery && delivery->awaits_locals() && delivery->takes_in_turn(message)) [[unlikely]]
        return;
    if (message->delivery) [[unlikely]]
        return receive_stamped(std::move(message));
    dispatch(std::move(message), kind);
}

void live_node::receive_stamped(envelope_ptr&& message) {
    const delivery_stamp& stamp = *message->delivery;
    if (stamp.tree) return ensure_broadcast().receive(std::move(message));
    if (stamp.version == 0) return ensure_delivery().receive(std::move(message));
    if (ensure_router().is_overtaken(*message)) return drop(*message, queue_gate::obsolete);
    message->delivery.reset();
    deliver_released(std::move(message));
}

void live_node::deliver_released(envelope_ptr&& message) {
    if (stopping) return drop_in_crash(*message);
    if (message->delivery && message->delivery->is_published) {
        message->delivery.reset();
        if (broadcast) broadcast->subscribers.deliver_reliable(std::move(message));
        return;
    }
    if (ports.tasks->threads() != 1) return ports.tasks->post(std::move(message));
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

bool is_last_copy(const envelope& message) {
    const bool is_repeated = message.delivery && message.delivery->version == 0;
    return !is_repeated && !detail::is_runtime_address(message.source) &&
           message.channel != membership_channel && !message.is_letter;
}

std::uint64_t running_node::messages_pending() const {
    const auto& self = static_cast<const detail::live_node&>(*this);
    return (self.delivery ? self.delivery->messages_pending() : 0) +
           (self.broadcast ? self.broadcast->messages_pending() : 0) +
           (self.routes ? self.routes->messages_pending() : 0);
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
    const input_scope input(*this, node_input::kind::message, message.get());
    auto& self = static_cast<detail::live_node&>(*this);
    if (self.hooks.empty() && self.held.empty())
        return self.receive(std::move(message), event_kind::deliver);
    self.held.begin_event();
    self.pass_receive_hooks(std::move(message));
    while (envelope_ptr next = self.held.take_ready())
        self.receive(std::move(next), event_kind::deliver);
}

void running_node::deliver_local(envelope_ptr message) {
    const input_scope input(*this, node_input::kind::local, message.get());
    auto& self = static_cast<detail::live_node&>(*this);
    if (gate_ != nullptr) gate_->before_local(*message);
    const bool is_taken =
        self.delivery && self.delivery->awaits_locals() && self.delivery->takes_in_turn(message);
    if (!is_taken && !self.stopping) self.dispatch(std::move(message), event_kind::deliver);
    if (gate_ != nullptr) gate_->handled(self.id);
}

void running_node::deliver_timer(envelope_ptr message) {
    const input_scope input(*this, node_input::kind::timer, message.get());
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
