#include "delivery/layer.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "decoded.hpp"

namespace partita::detail {
namespace {

/// The layer's own timer.
struct delivery_due {};
PARTITA_MESSAGE(delivery_due)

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

std::string why_lost(const delivery_core::given_up& failure) {
    if (failure.why == loss::destination_restarted) return "destination restarted";
    if (failure.why == loss::refused) return "refused: what depends on it was delivered";
    return "not acknowledged after " + std::to_string(failure.tries) +
           (failure.tries == 1 ? " try" : " tries");
}

}  // namespace

delivery_layer::delivery_layer(live_node& home)
    : home_(home), core_({home.id, home.options.thread}, home.incarnation, home.options.delivery) {
    for (const auto& [peer, incarnation] : home.peers.table.incarnations())
        core_.reconnected(peer, incarnation, {});
}

// ---- sending -----------------------------------------------------------------------------------

void delivery_layer::send(envelope_ptr&& message, bool causal) {
    const actor_id target = message->destination;
    const delivery_lane lane{message->channel.hash, message->partition_key,
                             target.is_named() ? 0 : target.thread()};
    message->cause = home_.current_event;
    const std::size_t size = message->payload.size();
    if (size > home_.options.delivery.message_bytes_max) return reject(*message, too_long);
    std::size_t& bytes = outstanding_bytes_[target.node];
    const bool fits = bytes == 0 || bytes + size <= home_.options.delivery.outstanding_bytes_max;
    const auto sequence = fits ? core_.send(target.node, lane, causal, home_.now()) : std::nullopt;
    if (!sequence) return reject(*message, "too many unacknowledged");
    bytes += size;
    const sent_id id{target.node, *sequence};
    outstanding_[id] = std::move(message);
    transmit(id);
    update_timer();
}

bool delivery_layer::is_half_full(node_id target) const {
    const delivery_options& limits = home_.options.delivery;
    const auto bytes = outstanding_bytes_.find(target);
    return core_.outstanding(target) > limits.outstanding_max / 2 ||
           (bytes != outstanding_bytes_.end() && bytes->second > limits.outstanding_bytes_max / 2);
}

envelope_ptr delivery_layer::take_outstanding(const sent_id& id) {
    auto node = outstanding_.extract(id);
    if (node.empty()) return nullptr;
    outstanding_bytes_[id.to] -= node.mapped()->payload.size();
    return std::move(node.mapped());
}

/// Sends a copy through the hooks, with a new ordinal.
void delivery_layer::transmit(const sent_id& id) {
    const auto it = outstanding_.find(id);
    if (it == outstanding_.end()) return;
    envelope& original = *it->second;
    envelope_ptr copy = home_.clone(original);
    copy->delivery = core_.stamp_of(id);
    const event_id before = std::exchange(home_.current_event, original.cause);
    if (home_.choose_link(*copy)) {
        original.ordinal = copy->ordinal;
        original.link_from = copy->link_from;
        original.link_to = copy->link_to;
        original.cause = copy->cause;
        home_.put_on_link(std::move(copy));
    } else {
        home_.await_route(std::move(copy));
    }
    home_.current_event = before;
}

void delivery_layer::give_up(const delivery_core::given_up& failure) {
    const envelope_ptr message = take_outstanding(failure.id);
    if (!message) return;
    const std::string reason = why_lost(failure);
    home_.drop(*message, reason);
    const delivery_options& options = home_.options.delivery;
    actor_cell* const sender = home_.find(message->source);
    const bool is_handler = sender != nullptr && sender->as_fiber() == nullptr;
    if (options.report_undelivered || (options.report_to_handlers && is_handler))
        report(*message, failure.tries, reason);
}

void delivery_layer::reject(const envelope& message, std::string_view reason) {
    home_.drop(message, reason);
    report(message, 0, reason);
}

void delivery_layer::report(const envelope& message, std::uint32_t tries, std::string_view reason) {
    if (home_.find(message.source) == nullptr) return;
    const undelivered notice{message.destination, std::string(message.type->name), tries,
                             std::string(reason)};
    const event_id before = std::exchange(home_.current_event, message.cause);
    home_.send(home_.address(), message.source, notice);
    home_.current_event = before;
}

void delivery_layer::execute_effects() {
    const delivery_core::effects effects = core_.take_effects();
    for (const sent_id& each : effects.reached) take_outstanding(each);
    for (const delivery_core::given_up& each : effects.lost) give_up(each);
    for (const reliable_receiver::abandoned& each : effects.abandoned) {
        if (const envelope_ptr message = take_held(each.id))
            home_.drop(*message, why_abandoned(each.why));
    }
    for (const sent_id& each : effects.again) {
        if (home_.stopping) return;
        transmit(each);
    }
    update_timer();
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
            held_bytes_ += message->payload.size();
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
        case arrival::incarnation_unknown:
            answer_to(*message, replies);  // reports only the incarnation
            break;
        default:
            break;
    }
    home_.drop(*message, why_dropped(result));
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
    core_.may_hold(held_bytes_ + message->payload.size() <=
                   home_.options.delivery.outstanding_bytes_max);
    handle_arrival(core_.arrive(source, stamp, home_.now()), std::move(message), replies);
    finish_event(std::move(replies), cause);
}

envelope_ptr delivery_layer::take_held(const stamped_id& id) {
    auto node = held_.extract(id);
    if (node.empty()) return nullptr;
    held_bytes_ -= node.mapped()->payload.size();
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
    envelope_ptr message = home_.encoded(reply.content);
    message->source = home_.address();
    message->destination = {target.node, std::uint64_t{target.thread} << actor_id::thread_shift};
    message->channel = reply.channel;
    home_.route(std::move(message));
}

bool delivery_layer::is_own(const envelope& message) {
    const bool to_an_actor = message.destination.is_named() || message.destination.ordinal() != 0;
    if (message.type == nullptr || to_an_actor) return false;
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
    core_.acknowledged(source, *ack, home_.now());
    finish_event({}, cause);
}

void delivery_layer::reconnected(node_id peer, std::uint64_t incarnation) {
    core_.reconnected(peer, incarnation, home_.now());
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
