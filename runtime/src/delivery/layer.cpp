#include "delivery/layer.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "decoded.hpp"
#include "node_links.hpp"

namespace partita::detail {
namespace {

/// The layer's own timer.
struct delivery_due {};
PARTITA_MESSAGE(delivery_due)
/// Asks whether the message with its stamp has arrived.
struct delivery_probe {};
PARTITA_MESSAGE(delivery_probe)

/// A reply has a caller that waits for it, and the runtime's messages do not fill a mailbox.
bool needs_room(const envelope& message) {
    const message_type& type = *message.type;
    const bool is_signal = node_links::is_own(type) || type == message_type_of<down> ||
                           type == message_type_of<monitor_request> ||
                           type == message_type_of<demonitor_request>;
    return !message.is_reply && !is_signal && !is_runtime_address(message.source);
}

/// See delivery_layer::number_local.
bool is_numbered(const envelope& message) {
    return message.delivery && message.delivery->causal &&
           message.source.node == message.destination.node;
}

/// Whether `claim` is a plausible incarnation for a peer, given this node's `own` and the peer's
/// `latest` known one (0: none). Incarnations count from 1 or are microseconds since 1970, and a
/// node supersedes one by a small step. A larger claim is bogus and could never be superseded.
bool is_plausible_incarnation(std::uint64_t claim, std::uint64_t own, std::uint64_t latest) {
    constexpr std::uint64_t lead_max = std::uint64_t{1} << 51;  // some 70 years
    constexpr std::uint64_t step = std::uint64_t{1} << 32;
    return claim <= own || claim - own <= lead_max || (claim > latest && claim - latest <= step);
}

std::string_view why_dropped(arrival result) {
    switch (result) {
        case arrival::repetition:
            return "delivered before, or given up";
        case arrival::held_already:
            return "held back already";
        case arrival::refused:
            return "too late: what depends on it was delivered";
        case arrival::full:
            return "too many held back";
        case arrival::source_restarted:
            return "from an earlier life of its node";
        case arrival::destination_restarted:
            return "for another life of this node";
        case arrival::incarnation_unknown:
            return "for whichever life of this node: its sender is told which it is";
        default:
            return "its delivery stamp makes no sense";
    }
}

std::string_view why_abandoned(reliable_receiver::reason reason) {
    if (reason == reliable_receiver::reason::source_restarted) return "its node restarted";
    return reason == reliable_receiver::reason::given_up ? "given up by its sender"
                                                         : "waited too long";
}

std::string_view why_lost(loss cause) {
    if (cause == loss::destination_restarted) return "destination restarted";
    if (cause == loss::refused) return "refused: what depends on it was delivered";
    return "not acknowledged: its node is away";
}

}  // namespace

delivery_layer::delivery_layer(live_node& home)
    : home_(home),
      core_({home.id, home.options.thread}, home.incarnation, home.options.delivery,
            home.options.limits) {
    for (const auto& [peer, incarnation] : home.peers.table.incarnations())
        core_.reconnected(peer, incarnation, {});
}

// ---- sending -----------------------------------------------------------------------------------

void delivery_layer::send(envelope_ptr&& message, bool causal, bool is_published) {
    if (enqueue(std::move(message), causal, is_published)) send_waiting();
}

void delivery_layer::send_copies(std::vector<envelope_ptr>&& copies, bool is_published) {
    std::vector<sent_id> ids;
    for (envelope_ptr& each : copies) {
        if (const auto id = enqueue(std::move(each), true, is_published)) ids.push_back(*id);
    }
    core_.join(ids);
    send_waiting();
}

std::optional<sent_id> delivery_layer::enqueue(envelope_ptr&& message, bool causal,
                                               bool is_published) {
    const actor_id target = message->destination;
    message->cause = home_.current_event;
    const reliable_sender* const sender = core_.sender_to(target.node);
    const std::uint64_t bytes = sender == nullptr ? 0 : sender->outstanding_bytes();
    const bool is_long = message->payload.size() > home_.options.delivery.message_bytes_max;
    if (is_long || (!message->is_paced && bytes != 0 &&
                    bytes + weight_of(*message) > home_.options.limits.unacknowledged)) {
        home_.lose(*message, is_long ? too_long : "too many unacknowledged");
        return std::nullopt;
    }
    const std::uint64_t key = message->partition_key;
    const outgoing summary{
        .lane = {message->channel.hash, key},
        .connection = lane_of(key, home_.channels.of(message->channel).parallelism),
        .target = needs_room(*message) ? target.local : 0,
        .weight = weight_of(*message),
        .causal = causal};
    message->is_paced = true;  // by the window
    const sent_id id{target.node, core_.send(target.node, summary, home_.now())};
    outstanding_[id] = {std::move(message), is_published};
    return id;
}

queue_state delivery_layer::state_for(node_id target, const delivery_lane& lane) const {
    const reliable_sender* const sender = core_.sender_to(target);
    if (sender == nullptr) return {};
    const std::uint64_t parts = sender->has_outstanding(lane) ? 2 : 1;
    const bool is_full = sender->outstanding_bytes() > home_.options.limits.unacknowledged / parts;
    return {is_full ? room::none : room::free, mix_bits(target.bits()) + parts};
}

void delivery_layer::send_waiting() {
    const auto flow_of = [](const envelope& message) {
        return flow{message.destination, message.channel, message.partition_key};
    };
    const auto has_room = [&](const sent_id& id) {
        return !home_.flows ||
               home_.flows->room_in(flow_of(*outstanding_.at(id).message)) == room::free;
    };
    while (!home_.stopping) {
        const auto id = core_.next_to_send(has_room, home_.now());
        if (!id) break;
        transmit({*id});
        const envelope& message = *outstanding_.at(*id).message;
        if (needs_room(message)) home_.count_sent(flow_of(message), weight_of(message));
    }
    update_timer();
}

/// Sends a copy through the hooks, with a new ordinal.
void delivery_layer::transmit(const delivery_core::transmission& attempt) {
    const auto it = outstanding_.find(attempt.id);
    if (it == outstanding_.end()) return;
    envelope& original = *it->second.message;
    envelope_ptr copy = attempt.is_probe ? home_.encoded(delivery_probe{}) : home_.clone(original);
    if (attempt.is_probe) {
        copy->source = home_.address();
        copy->destination = {attempt.id.to, 0};
        copy->channel = original.channel;
        copy->partition_key = original.partition_key;
        copy->is_paced = true;
        // The peer cannot answer while the message is still leaving through a narrow link.
        const node_id peer = attempt.id.to;
        if (home_.is_neighbour(peer) &&
            home_.ports.transport->fill_of(peer, copy->channel, copy->partition_key).waiting >=
                original.payload.size())
            heard_from(peer, true);
    }
    const std::shared_ptr<delivery_stamp> stamp = core_.stamp_of(attempt);
    stamp->is_published = it->second.is_published;
    copy->delivery = stamp;
    const event_id before = std::exchange(home_.current_event, original.cause);
    if (!home_.choose_link(*copy)) {
        home_.await_route(std::move(copy));
    } else {
        if (!attempt.is_probe) {
            original.ordinal = copy->ordinal;
            original.link_from = copy->link_from;
            original.link_to = copy->link_to;
            original.cause = copy->cause;
        }
        home_.put_on_link(std::move(copy));
    }
    home_.current_event = before;
}

void delivery_layer::give_up(const delivery_core::given_up& failure) {
    const auto entry = outstanding_.extract(failure.id);
    if (entry) home_.lose(*entry.mapped().message, why_lost(failure.why), failure.tries);
}

void delivery_layer::execute_effects() {
    const delivery_core::effects effects = core_.take_effects();
    for (const sent_id& each : effects.reached) outstanding_.erase(each);
    for (const delivery_core::given_up& each : effects.lost) give_up(each);
    for (const reliable_receiver::abandoned& each : effects.abandoned) {
        if (const envelope_ptr message = take_held(each.id))
            home_.drop(*message, why_abandoned(each.why));
    }
    for (const delivery_core::transmission& each : effects.again) {
        if (home_.stopping) return;
        transmit(each);
    }
    send_waiting();
}

// ---- causal order within the node --------------------------------------------------------------

void delivery_layer::number_local(envelope& message) {
    auto stamp = std::make_shared<delivery_stamp>();
    stamp->sequence = ++locals_sent_;
    stamp->causal.emplace();
    message.delivery = std::move(stamp);
}

/// A message that is not causal waits only so as not to overtake its sender's earlier ones.
std::optional<std::uint64_t> delivery_layer::locals_before(const envelope& message) const {
    if (message.is_timer) return std::nullopt;
    if (is_numbered(message)) {
        const std::uint64_t number = message.delivery->sequence;
        if (number <= locals_delivered_ || number > locals_sent_) return std::nullopt;  // bogus
        return number - 1;
    }
    if (message.source.node == home_.id)
        return locals_arrived_ > locals_delivered_ ? std::optional(locals_arrived_) : std::nullopt;
    const bool is_causal = message.delivery && message.delivery->causal;
    const bool is_behind = !in_turn_.empty() && (message.delivery || is_last_copy(message));
    return is_causal || is_behind ? std::optional(locals_sent_) : std::nullopt;
}

/// A sender that repeats its message learns that this node is not away.
void delivery_layer::report_wait(const envelope& message) {
    home_.record(event_kind::delay, &message, message.destination, message.cause,
                 "waits for a causal message within its node");
    if (!message.delivery || message.delivery->echo == 0) return;
    answers replies;
    answer_to(message, replies);
    finish_event(std::move(replies), message.cause);
}

bool delivery_layer::takes_in_turn(envelope_ptr& message) {
    const std::optional<std::uint64_t> before = locals_before(*message);
    if (!before) return false;
    if (is_numbered(*message)) locals_arrived_ = std::max(locals_arrived_, *before + 1);
    if (*before > locals_delivered_) report_wait(*message);
    in_turn_.emplace(*before, std::move(message));
    while (!home_.stopping && !in_turn_.empty() && in_turn_.begin()->first <= locals_delivered_) {
        envelope_ptr next = std::move(in_turn_.extract(in_turn_.begin()).mapped());
        if (is_numbered(*next)) {
            ++locals_delivered_;
            next->delivery.reset();
        }
        if (next->delivery) {
            home_.receive_stamped(std::move(next));
        } else {
            home_.deliver_released(std::move(next));
        }
    }
    return true;
}

// ---- receiving ---------------------------------------------------------------------------------

acknowledgement& delivery_layer::answer_to(const envelope& message, answers& replies) const {
    const delivery_end source{message.source.node, message.delivery->thread};
    answer& reply = replies[{source, message.channel.hash}];
    reply.content.incarnation = core_.incarnation();
    reply.content.sender_incarnation = message.delivery->incarnation;
    reply.channel = message.channel;
    return reply.content;
}

/// Acknowledges on delivery, even if the actor does not exist: a retry would not help.
void delivery_layer::hand_over(envelope_ptr&& message, answers& replies) {
    answer_to(*message, replies).reached.push_back(message->delivery->sequence);
    message->is_paced = true;
    home_.deliver_released(std::move(message));
}

void delivery_layer::handle_arrival(arrival result, envelope_ptr&& message, answers& replies) {
    const std::uint64_t sequence = message->delivery->sequence;
    switch (result) {
        case arrival::deliver:
            return hand_over(std::move(message), replies);
        case arrival::hold: {
            answer_to(*message, replies).held.push_back(sequence);
            home_.record(event_kind::delay, message.get(), message->destination, message->cause,
                         "waits for what was sent before it");
            const stamped_id id{{message->source.node, message->delivery->thread},
                                message->delivery->incarnation,
                                sequence};
            held_bytes_[id.source] += weight_of(*message);
            held_[id] = std::move(message);
            return;
        }
        case arrival::repetition:
            answer_to(*message, replies).reached.push_back(sequence);
            break;
        case arrival::held_already:
            answer_to(*message, replies).held.push_back(sequence);
            break;
        case arrival::refused:
            answer_to(*message, replies).refused.push_back(sequence);
            break;
        case arrival::source_restarted:
            // If the sender is in fact current, this makes it adopt a greater incarnation.
            if (home_.options.outlived_by) {
                answer_to(*message, replies).sender_incarnation =
                    core_.incarnation_of(message->source.node);
            }
            break;
        case arrival::destination_restarted:
            outlived_by(message->delivery->destination_incarnation);
            [[fallthrough]];
        case arrival::full:
        case arrival::missing:
        case arrival::incarnation_unknown:
            answer_to(*message, replies);  // reports only the incarnation
            break;
        default:
            break;
    }
    if (*message->type != message_type_of<delivery_probe>)
        return home_.drop(*message, why_dropped(result));
    home_.record(event_kind::deliver, message.get(), message->destination, message->cause);
}

/// Validates the incarnations in a stamp. They are remembered permanently, so a bogus one would
/// block all messages of that node.
bool delivery_layer::is_plausible(const envelope& message) const {
    const auto plausible = [&](node_id node, std::uint64_t incarnation) {
        return node == home_.id || is_plausible_incarnation(incarnation, core_.incarnation(),
                                                            core_.incarnation_of(node));
    };
    const delivery_stamp& stamp = *message.delivery;
    if (!plausible(message.source.node, stamp.incarnation)) return false;
    return !stamp.causal || std::ranges::all_of(stamp.causal->rows, [&](const causal_row& row) {
        return plausible(row.source, row.incarnation);
    });
}

void delivery_layer::receive(envelope_ptr&& message) {
    if (!is_plausible(*message)) return home_.drop(*message, why_dropped(arrival::malformed));
    const delivery_end source{message->source.node, message->delivery->thread};
    const auto stamp = message->delivery;
    const event_id cause = message->cause;
    answers replies;
    // A sender with this node's limits has at most a window under way, or one larger message.
    const auto held = held_bytes_.find(source);
    core_.may_hold(held == held_bytes_.end() || held->second <= home_.options.limits.window);
    const bool is_probe = *message->type == message_type_of<delivery_probe>;
    const std::uint64_t channel = message->channel.hash;
    handle_arrival(core_.arrive(source, stamp, home_.now(), is_probe), std::move(message), replies);
    if (const auto it = replies.find({source, channel}); it != replies.end())
        it->second.echo = stamp->echo;
    finish_event(std::move(replies), cause);
}

envelope_ptr delivery_layer::take_held(const stamped_id& id) {
    auto node = held_.extract(id);
    if (node.empty()) return nullptr;
    std::uint64_t& bytes = held_bytes_.at(id.source);
    bytes -= weight_of(*node.mapped());
    if (bytes == 0) held_bytes_.erase(id.source);
    return std::move(node.mapped());
}

/// Delivers unblocked messages, sends acknowledgements and executes the core's effects.
void delivery_layer::finish_event(answers&& replies, event_id cause) {
    while (!home_.stopping) {
        const auto ready = core_.next_ready();
        if (!ready) break;
        if (envelope_ptr message = take_held(*ready)) hand_over(std::move(message), replies);
    }
    if (home_.stopping) return;  // crashed before it could answer
    const event_id before = std::exchange(home_.current_event, cause);
    try {
        for (const auto& [key, reply] : replies) send_answer(key.first, reply);
        if (!home_.stopping) execute_effects();
    } catch (const bound_reached& bound) {
        // No actor is running, so the node records the bound.
        home_.record(event_kind::bound, nullptr, {}, cause, bound.which);
    }
    home_.current_event = before;
}

void delivery_layer::send_answer(const delivery_end& target, const answer& reply) {
    if (home_.stopping) return;
    envelope_ptr message = home_.encoded(reply.content, reply.echo);
    message->is_paced = true;
    message->source = home_.address();
    message->destination = {target.node, std::uint64_t{target.thread} << actor_id::thread_shift};
    message->channel = reply.channel;
    home_.route(std::move(message));
}

bool delivery_layer::is_own(const envelope& message) {
    if (message.type == nullptr || !is_runtime_address(message.destination)) return false;
    return *message.type == message_type_of<acknowledgement> ||
           (message.is_timer && *message.type == message_type_of<delivery_due>);
}

void delivery_layer::take(const envelope& message) {
    if (message.is_timer) {
        timer_.id = {};
        core_.tick(home_.now());
        return finish_event({}, home_.current_event);
    }
    const auto ack = decoded<acknowledgement>(message);
    if (!ack) return home_.drop(message, "does not decode");
    if (ack->sender_incarnation != core_.incarnation()) {
        outlived_by(ack->sender_incarnation);
        return home_.drop(message, why_dropped(arrival::destination_restarted));
    }
    const node_id source = message.source.node;
    if (!is_plausible_incarnation(ack->incarnation, core_.incarnation(),
                                  core_.incarnation_of(source)))
        return home_.drop(message, "of a life that never was");
    const event_id cause =
        home_.record(event_kind::deliver, &message, message.destination, message.cause);
    core_.acknowledged(source, *ack, message.channel.hash, message.correlation, home_.now());
    finish_event({}, cause);
}

void delivery_layer::reconnected(node_id peer, std::uint64_t incarnation) {
    core_.reconnected(peer, incarnation, home_.now(), home_.next_hop(peer).value_or(peer) != peer);
    finish_event({}, home_.current_event);
}

void delivery_layer::live_on(std::uint64_t incarnation) {
    core_.live_on(incarnation, home_.now());
    finish_event({}, home_.current_event);
}

void delivery_layer::outlived_by(std::uint64_t incarnation) const {
    if (incarnation > core_.incarnation() && home_.options.outlived_by)
        home_.options.outlived_by(incarnation);
}

void delivery_layer::update_timer() {
    home_.set_deadline(timer_, core_.next_due(), [this] {
        envelope_ptr message = home_.ports.envelopes->make();
        message->type = &message_type_of<delivery_due>;
        return message;
    });
}

}  // namespace partita::detail
