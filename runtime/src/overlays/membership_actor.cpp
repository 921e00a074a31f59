#include "overlays/membership_actor.hpp"

#include <algorithm>

#include "overlays/common.hpp"

namespace partita::detail {

void membership_actor::on_start(context& self) {
    address_ = self.self();
    start(running_.back());
}

void membership_actor::start(generation& instance) {
    const std::uint64_t seed = home_.ports.random->seed_of("overlay " + home_.id.name());
    const std::uint64_t epoch = home_.options.incarnation + instance.version;
    apply(instance, overlay_started{mix_bits(seed + epoch)});
}

handling membership_actor::on_envelope(context&, const envelope& message) {
    // Only local messages are requests. Remote nodes may send only overlay messages.
    if (message.link_from == node_id{}) return on_request(message);
    // Duplicating a walk at every hop would multiply it without bound. Streams never duplicate.
    if (message.is_letter && message.is_copy) return handling::handled;
    if (*message.type == message_type_of<overlay_change>) return on_announcement(message);
    if (message.correlation == change_.version) start_newest();
    generation* const instance = generation_of(message.correlation);
    if (instance == nullptr) {
        announce(message.source.node);  // one side must switch overlays
        return handling::handled;
    }
    const peer_said event{message.source.node, message.type, &message.payload};
    return apply(*instance, event) ? handling::handled : handling::undecodable;
}

handling membership_actor::on_request(const envelope& message) {
    if (message.is_timer) return on_timer(message);
    if (const auto request = decoded<membership_join>(message)) {
        join(*request, {origin_of(message), message.correlation});
    } else if (const auto removal = decoded<membership_leave>(message)) {
        leave(removal->who);
    } else if (const auto up = decoded<membership_peer_up>(message)) {
        on_peer_up(*up);
    } else if (const auto loss = decoded<membership_peer_down>(message)) {
        on_peer_lost({loss->peer});
    } else if (const auto parted = decoded<membership_peer_parted>(message)) {
        on_peer_lost({parted->peer, true});
    } else if (const auto contact = decoded<membership_contact>(message)) {
        identify_contact({contact->address, contact->who});
        apply_to_all(contact_known{contact->address, contact->who});
    } else if (const auto wish = decoded<overlay_wish>(message)) {
        initiate(*wish);
    } else {
        return handling::not_accepted;
    }
    return handling::handled;
}

/// Ignores timers of retired overlays.
handling membership_actor::on_timer(const envelope& message) {
    generation* const instance = generation_of(message.correlation);
    const auto timer = decoded<membership_timer>(message);
    if (*message.type == message_type_of<overlay_review>) {
        review_ = {};
        review();
    } else if (instance != nullptr && timer) {
        apply(*instance, overlay_timer{timer->which});
    } else if (instance != nullptr) {
        instance->tick = {};
        apply(*instance, overlay_tick{});
    }
    return handling::handled;
}

void membership_actor::join(const membership_join& request, const caller& requester) {
    has_left_ = false;
    start_newest();
    if (requester.correlation != 0)
        waiters_.push_back({requester, request.contact, later(home_.now(), request.timeout)});
    apply(running_.back(), join_asked{request.contact});
}

void membership_actor::leave(node_id peer) {
    has_left_ = has_left_ || peer == home_.id;
    if (peer == home_.id && change_.version != 0) {
        for (const node_id id : home_.peers.table.ids()) announce(id);
    }
    apply_to_all(leave_asked{peer});
}

void membership_actor::on_peer_up(const membership_peer_up& up) {
    identify_contact({up.peer.address, up.peer.id});
    if (change_.version != 0) announce(up.peer.id);
    generation& first = running_.front();
    const peer_found event{up.peer, up.incarnation};
    if (first.version == 0) apply(first, event);
    if (change_.version == 0) return;
    if (has_left_) {  // the newest overlay must refuse the peer too
        if (first.version != 0) apply(running_.back(), event);
        return;
    }
    report_peer(up.peer.id);
    schedule_review();
}

void membership_actor::on_peer_lost(const peer_lost& loss) {
    switched_.erase(loss.peer);
    apply_to_all(loss);
}

/// Fills in the node id for pending joins by address.
void membership_actor::identify_contact(const contact_known& contact) {
    for (waiter& each : waiters_) {
        const bool matches =
            each.contact.id == node_id{} && each.contact.address == contact.address;
        if (matches) each.contact.id = contact.id;
    }
}

void membership_actor::apply_to_all(const overlay_event& event) {
    for (generation& each : running_) apply(each, event);
}

/// Returns false if the event was a message that the overlay could not read.
bool membership_actor::apply(generation& instance, const overlay_event& event) {
    instance.protocol->at(home_.now());
    overlay_actions actions = instance.protocol->handle(event);
    const std::vector<node_id> reportable =
        change_.version == 0 ? std::vector<node_id>() : reconcile(instance, actions);
    execute(instance, actions);
    answer_waiters(actions.disconnect);
    const bool connected =
        std::holds_alternative<peer_found>(event) || std::holds_alternative<peer_lost>(event);
    if (connected || !actions.joined.empty() || !actions.left.empty()) home_.neighbours_changed();
    for (const node_id each : reportable) {
        announce(each);
        report_peer(each);
    }
    return actions.understood;
}

void membership_actor::send(overlay_message&& message, std::uint64_t version) {
    envelope_ptr outgoing = home_.ports.envelopes->make();
    outgoing->type = message.type;
    outgoing->payload = std::move(message.content);
    outgoing->is_letter = message.is_letter;
    outgoing->correlation = version;
    if (!message.address.empty())
        home_.ports.connections->introduce(home_.id, {message.to, {}, message.address, {}});
    home_.send(address_, actor_id::named(message.to, membership_name), std::move(outgoing),
               {.channel = membership_channel});
}

void membership_actor::execute(generation& instance, overlay_actions& actions) {
    for (overlay_message& each : actions.messages) send(std::move(each), instance.version);
    home_.peers.change_connections(actions);
    for (const auto& [delay, id] : actions.timers) {
        start_timer(delay, home_.encoded(membership_timer{id}, instance.version));
    }
    home_.peers.report_members(actions);
    if (actions.tick && instance.tick == timer_id{}) {
        instance.tick =
            start_timer(*actions.tick, home_.encoded(membership_tick{}, instance.version));
    } else if (!actions.tick && instance.tick != timer_id{}) {
        home_.ports.clock->cancel_timer(std::exchange(instance.tick, {}));
    }
}

timer_id membership_actor::start_timer(duration delay, envelope_ptr message) {
    message->channel = membership_channel;
    return home_.start_timer(*home_.ports.clock, address_, delay, std::move(message));
}

void membership_actor::answer_waiters(const std::vector<node_id>& refused) {
    const time_point now = home_.now();
    std::erase_if(waiters_, [&](const waiter& each) {
        const node_id id = each.contact.id;
        const bool joined =
            id == home_.id || (is_connected(id) && contains(home_.overlay->members(), id));
        const bool is_refused = !joined && contains(refused, id);
        if (joined || is_refused)
            home_.reply(address_, each.requester, membership_joined{is_refused});
        return joined || is_refused || each.deadline <= now;
    });
}

}  // namespace partita::detail
