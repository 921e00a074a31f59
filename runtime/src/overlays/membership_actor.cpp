#include "overlays/membership_actor.hpp"

#include <algorithm>

namespace partita::detail {
namespace {

template <typename Message>
bool read(const envelope& message, Message& value) {
    return message.type->hash == message_type_of<Message>.hash && decode(message.payload, value);
}

}  // namespace

void membership_actor::on_start(context& self) { start(self, running_.back()); }

void membership_actor::start(context& self, generation& instance) {
    const std::uint64_t seed = home_.outside.random->seed_of("overlay " + home_.id.name());
    const std::uint64_t epoch = home_.options.incarnation + instance.version;
    (void)apply(self, instance, overlay_started{mix_bits(seed + epoch)});
}

handling membership_actor::on_envelope(context& self, const envelope& message) {
    // Only local messages are requests. Remote nodes may send only overlay messages.
    if (message.link_from == node_id{}) return on_request(self, message);
    // Duplicating a walk at every hop would multiply it without bound. Streams never duplicate.
    if (message.is_letter && message.is_copy) return handling::handled;
    if (*message.type == message_type_of<overlay_change>) return hear(self, message);
    if (message.correlation == change_.version) begin(self);
    generation* const instance = generation_of(message.correlation);
    if (instance == nullptr) {
        tell(self, message.source.node, false);  // one side must switch overlays
        return handling::handled;
    }
    const peer_said event{message.source.node, message.type, &message.payload};
    return apply(self, *instance, event) ? handling::handled : handling::undecodable;
}

handling membership_actor::on_request(context& self, const envelope& message) {
    if (message.is_timer) return on_timer(self, message);
    membership_join join_request;
    membership_leave leave_request;
    membership_peer_up up;
    membership_peer_down loss;
    membership_peer_parted parted;
    membership_contact contact;
    overlay_wish wish;
    if (read(message, join_request)) {
        join(self, join_request);
    } else if (read(message, leave_request)) {
        leave(self, leave_request.who);
    } else if (read(message, up)) {
        found(self, up);
    } else if (read(message, loss)) {
        lost(self, {loss.peer});
    } else if (read(message, parted)) {
        lost(self, {parted.peer, true});
    } else if (read(message, contact)) {
        named(self, {contact.address, contact.who});
    } else if (read(message, wish)) {
        change(self, wish);
    } else {
        return handling::not_accepted;
    }
    return handling::handled;
}

/// Ignores timers of retired overlays.
handling membership_actor::on_timer(context& self, const envelope& message) {
    generation* const instance = generation_of(message.correlation);
    membership_timer timer;
    if (*message.type == message_type_of<overlay_review>) {
        review_ = {};
        review(self);
    } else if (instance != nullptr && read(message, timer)) {
        (void)apply(self, *instance, overlay_timer{timer.which});
    } else if (instance != nullptr) {
        instance->tick = {};
        (void)apply(self, *instance, overlay_tick{});
    }
    return handling::handled;
}

void membership_actor::join(context& self, const membership_join& request) {
    has_left_ = false;
    begin(self);
    if (self.caller().correlation != 0) {
        const time_point now = home_.outside.clock->now();
        waiters_.push_back({self.caller(), request.contact, later(now, request.timeout)});
    }
    (void)apply(self, running_.back(), join_asked{request.contact});
}

void membership_actor::leave(context& self, node_id peer) {
    has_left_ = has_left_ || peer == home_.id;
    if (peer == home_.id && change_.version != 0) {
        for (const auto& [id, incarnation] : peers_.connected().lives()) tell(self, id, false);
    }
    for (generation& each : running_) (void)apply(self, each, leave_asked{peer});
}

void membership_actor::found(context& self, const membership_peer_up& up) {
    name_waiting({up.peer.address, up.peer.id});
    if (change_.version != 0) tell(self, up.peer.id, false);
    generation& first = running_.front();
    const peer_found event{up.peer, up.incarnation};
    if (first.version == 0) (void)apply(self, first, event);
    if (change_.version == 0) return;
    if (has_left_) {  // the newest overlay must refuse the peer too
        if (first.version != 0) (void)apply(self, running_.back(), event);
        return;
    }
    meet(self, up.peer.id);
    plan_review(self);
}

void membership_actor::lost(context& self, const peer_lost& loss) {
    switched_.erase(loss.peer);
    for (generation& each : running_) (void)apply(self, each, loss);
}

/// Fills in the node id for pending joins by address.
void membership_actor::name_waiting(const contact_known& contact) {
    for (waiter& each : waiters_) {
        const bool matches =
            each.contact.id == node_id{} && each.contact.address == contact.address;
        if (matches) each.contact.id = contact.id;
    }
}

void membership_actor::named(context& self, const contact_known& contact) {
    name_waiting(contact);
    for (generation& each : running_) (void)apply(self, each, contact);
}

/// False when the event was a message that the overlay could not read.
bool membership_actor::apply(context& self, generation& instance, const overlay_event& event) {
    instance.runs->at(home_.outside.clock->now());
    overlay_actions actions = instance.runs->handle(event);
    const std::vector<node_id> met =
        change_.version == 0 ? std::vector<node_id>() : reconcile(instance, actions);
    act(self, instance, actions);
    answer_waiters(self, actions.disconnect);
    const bool connected =
        std::holds_alternative<peer_found>(event) || std::holds_alternative<peer_lost>(event);
    if (connected || !actions.joined.empty() || !actions.left.empty()) home_.neighbours_changed();
    for (const node_id each : met) {
        tell(self, each, false);
        meet(self, each);
    }
    return actions.understood;
}

void membership_actor::say(context& self, overlay_message&& message, std::uint64_t version) {
    envelope_ptr fresh = home_.outside.envelopes->make();
    fresh->type = message.type;
    fresh->payload = std::move(message.content);
    fresh->is_letter = message.is_letter;
    fresh->correlation = version;
    if (!message.address.empty())
        home_.outside.connections->introduce(home_.id, {message.to, {}, message.address, {}});
    home_.send(self.self(), actor_id::named(message.to, membership_name), std::move(fresh),
               {.channel = membership_channel});
}

void membership_actor::act(context& self, generation& instance, overlay_actions& actions) {
    for (overlay_message& each : actions.messages) say(self, std::move(each), instance.version);
    for (const peer_spec& each : actions.connect) {
        home_.outside.connections->connect(home_.id, each);
    }
    for (const node_id each : actions.disconnect) {
        home_.outside.connections->disconnect(home_.id, each);
        peers_.forget(each, "disconnected");
    }
    for (const node_id each : actions.release) home_.outside.connections->release(home_.id, each);
    for (const auto& [delay, id] : actions.timers) {
        (void)start_timer(self, delay, home_.encoded(membership_timer{id}, instance.version));
    }
    for (const node_id each : actions.joined) peers_.tell(member_joined{each});
    for (const node_id each : actions.left) peers_.tell(member_left{each});
    if (actions.tick && instance.tick == timer_id{}) {
        instance.tick =
            start_timer(self, *actions.tick, home_.encoded(membership_tick{}, instance.version));
    } else if (!actions.tick && instance.tick != timer_id{}) {
        home_.outside.clock->cancel_timer(instance.tick);
        instance.tick = {};
    }
}

timer_id membership_actor::start_timer(context& self, duration delay, envelope_ptr message) {
    message->channel = membership_channel;
    return home_.start_timer(*home_.outside.clock, self.self(), delay, std::move(message));
}

void membership_actor::answer_waiters(context& self, const std::vector<node_id>& refused) {
    const auto has = [](const std::vector<node_id>& all, node_id id) {
        return std::find(all.begin(), all.end(), id) != all.end();
    };
    const time_point now = home_.outside.clock->now();
    std::erase_if(waiters_, [&](const waiter& each) {
        const node_id id = each.contact.id;
        const bool joined =
            id == home_.id || (peers_.connected().contains(id) && has(self.members(), id));
        const bool is_refused = !joined && has(refused, id);
        if (joined || is_refused) self.reply(each.who, membership_joined{is_refused});
        return joined || is_refused || each.deadline <= now;
    });
}

}  // namespace partita::detail
