#include "broadcast/broadcast_layer.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include <partita/runtime/detail/delivery_stamp.hpp>

#include "decoded.hpp"

namespace partita::detail {
namespace {

/// The layer's own timer.
struct broadcast_due {};
PARTITA_MESSAGE(broadcast_due)

/// Carries the broadcast protocol's control messages.
constexpr channel broadcast_channel{"broadcast"};
/// In milliseconds, about a year. Clamps untrusted input.
constexpr std::uint64_t age_max = 1ULL << 35;

constexpr duration probe_timeout = std::chrono::seconds(1);
/// A node is lost after this many unanswered probes.
constexpr int unanswered_max = 3;

std::optional<time_point> earlier(std::optional<time_point> one, std::optional<time_point> other) {
    return one && other ? std::min(one, other) : one ? one : other;
}

broadcast_content_ptr content_of(const envelope& message, actor_id origin) {
    return std::make_shared<const broadcast_content>(
        broadcast_content{origin, message.destination.local, message.type, message.channel,
                          message.payload, *message.type != message_type_of<way_question>});
}

}  // namespace

actor_id origin_of(const envelope& message) {
    const bool is_broadcast = message.delivery && message.delivery->tree;
    return is_broadcast ? message.delivery->tree->origin : message.source;
}

broadcast_layer::broadcast_layer(live_node& home)
    : routes(home),
      home_(home),
      tree_(home.options.broadcast != nullptr ? *home.options.broadcast : broadcast_options{},
            home.ports.random->seed_of("broadcast " + home.id.name())) {
    refresh();
}

bool broadcast_layer::is_neighbour(node_id other) const {
    const bool is_connected = !home_.overlay->dynamic() || home_.peers.table.contains(other);
    return is_connected && other != home_.id && home_.overlay->next_hop(other) == other;
}

void broadcast_layer::refresh() {
    // Not neighbours(), which lists only the peers that this node requested.
    std::vector<node_id> current = home_.overlay->members();
    std::erase_if(current, [&](node_id each) { return !is_neighbour(each); });
    for (const node_id each : std::vector(tree_.neighbours())) {
        const bool is_wanted = std::ranges::binary_search(current, each);
        const bool was_wanted = std::ranges::binary_search(wanted_, each);
        // A one-sided neighbour stays as long as it is connected.
        if (!is_wanted && (was_wanted || !is_neighbour(each))) tree_.lost(each);
    }
    for (const node_id each : current) tree_.found(each);
    wanted_ = std::move(current);
    flush();
}

// ---- the application's messages ----------------------------------------------------------------

void broadcast_layer::start(const envelope& message, std::uint64_t topic) {
    tree_.start({home_.id, home_.next_correlation(), topic}, content_of(message, message.source),
                home_.now());
    flush();
    const auto it = subscribers_.find(topic);
    if (it == subscribers_.end()) return;
    for (const subscriber& each : std::vector(it->second))
        home_.send(message.source, each.actor, home_.clone(message), {.channel = message.channel});
}

std::vector<actor_id> broadcast_layer::receive(const envelope& message) {
    const tree_place& header = *message.delivery->tree;
    const broadcast_id id{header.origin.node, header.number, header.topic};
    const plumtree::push push{id, header.round, content_of(message, header.origin),
                              std::chrono::milliseconds(std::min(header.age, age_max))};
    const time_point now = home_.now();
    const bool is_new = tree_.take(message.link_from, push, now);
    const event_id before = std::exchange(home_.current_event, message.cause);
    flush();
    home_.current_event = before;
    if (!is_new) {
        home_.drop(message, "came by another way before");
        return {};
    }
    if (header.topic == 0) return {message.destination};
    std::vector<actor_id> all;
    const auto it = subscribers_.find(header.topic);
    if (it == subscribers_.end()) return all;
    // Recovery can deliver messages that predate a subscription; skip those.
    for (const subscriber& each : it->second) {
        if (each.since <= now - push.age) all.push_back(each.actor);
    }
    return all;
}

void broadcast_layer::subscribe(actor_id actor, std::uint64_t topic, bool enable) {
    std::vector<subscriber>& all = subscribers_[topic];
    const auto it = std::ranges::find(all, actor, &subscriber::actor);
    if (enable && it == all.end()) all.push_back({actor, home_.now()});
    if (!enable && it != all.end()) all.erase(it);
    if (all.empty()) {
        subscribers_.erase(topic);
        tree_.unsubscribe(topic);
    } else {
        tree_.subscribe(topic);
    }
    flush();
}

void broadcast_layer::send(node_id peer, const plumtree::push& push) {
    const broadcast_content& content = *push.content;
    envelope_ptr copy = home_.ports.envelopes->make();
    copy->source = {home_.id, content.target};
    copy->destination = {peer, content.target};
    copy->type = content.type;
    copy->channel = content.channel;
    copy->partition_key = content.origin.local;
    copy->payload = content.payload;
    auto stamp = std::make_shared<delivery_stamp>();
    stamp->tree = {content.origin, push.id.number, push.id.topic, push.round,
                   static_cast<std::uint64_t>(push.age.count())};
    copy->delivery = std::move(stamp);
    transmit(std::move(copy));
}

// ---- control messages --------------------------------------------------------------------------

template <described Message>
void broadcast_layer::send(node_id peer, const Message& body) {
    envelope_ptr message = home_.encoded(body);
    message->source = home_.address();
    message->destination = {peer, 0};
    message->channel = broadcast_channel;
    transmit(std::move(message));
}

/// Drops the message if its destination is no longer reachable.
void broadcast_layer::transmit(envelope_ptr&& message) {
    if (home_.choose_link(*message)) return home_.put_on_link(std::move(message));
    message->cause = home_.current_event;
    home_.drop(*message, "no route");
}

void broadcast_layer::flush() {
    for (const plumtree::answer& each : tree_.take_answers()) {
        if (home_.stopping) return;  // crashed while sending
        std::visit([&](const auto& body) { send(each.to, body); }, each.what);
    }
    update_timer();
}

bool broadcast_layer::is_own(const envelope& message) {
    return message.type != nullptr && message.destination.local == 0 &&
           message.channel == broadcast_channel;
}

template <described Message>
bool broadcast_layer::pass_to_tree(const envelope& message) {
    const auto body = decoded<Message>(message);
    if (body) tree_.hear(message.source.node, *body, home_.now());
    return body.has_value();
}

void broadcast_layer::take(const envelope& message) {
    const event_id before = home_.current_event;
    if (message.is_timer) {
        timer_.id = {};
        const time_point now = home_.now();
        tree_.tick(now);
        for (const node_id each : routes.tick(now)) request_route(each);
        send_probes(now);
    } else {
        home_.record_delivery(message, message.destination, event_kind::deliver);
        if (!pass_to_tree<i_have>(message) && !pass_to_tree<graft>(message) &&
            !pass_to_tree<prune>(message) && !pass_to_tree<summary>(message) &&
            !handle_route_message(message)) {
            home_.drop(message, "does not decode");
        }
    }
    flush();
    home_.current_event = before;
}

// ---- routes to non-neighbours ------------------------------------------------------------------

std::optional<node_id> broadcast_layer::next_hop(node_id target) const {
    const auto hop = routes.next_hop(target);
    return hop && is_neighbour(*hop) ? hop : tree_.way_to(target);
}

void broadcast_layer::await_route(envelope_ptr&& message) {
    const node_id target = message->destination.node;
    if (routes.wait(std::move(message))) request_route(target);
    update_timer();
}

void broadcast_layer::request_route(node_id target) {
    const envelope_ptr question = home_.encoded(way_question{target});
    question->source = question->destination = home_.address();
    question->channel = broadcast_channel;
    start(*question, 0);
}

/// Returns false if the message is neither a way_question nor a way_answer.
bool broadcast_layer::handle_route_message(const envelope& message) {
    if (const auto question = decoded<way_question>(message)) {
        if (question->wanted == home_.id)
            send(origin_of(message).node, way_answer{home_.options.incarnation});
        return true;
    }
    const auto reply = decoded<way_answer>(message);  // its arrival establishes the route
    if (const auto it = probed_.find(message.source.node); reply && it != probed_.end()) {
        probed_node& state = it->second;
        const bool has_restarted = state.incarnation != 0 && state.incarnation != reply->life;
        if (has_restarted) lost_.push_back(it->first);
        state = {later(home_.now(), probe_interval), 0, reply->life};
    }
    return reply.has_value();
}

// ---- liveness probes ---------------------------------------------------------------------------

void broadcast_layer::probe(node_id peer, duration delay) {
    const time_point due = later(home_.now(), delay);
    probed_node& state = probed_.try_emplace(peer, probed_node{due}).first->second;
    state.due = std::min(state.due, due);
    update_timer();
}

void broadcast_layer::send_probes(time_point now) {
    // Move all deadlines first, because sending sets the timer.
    std::vector<std::pair<node_id, int>> due;
    for (auto& [peer, state] : probed_) {
        if (state.due > now) continue;
        due.emplace_back(peer, state.unanswered++);
        state.due = later(now, probe_timeout);
    }
    for (const auto& [peer, unanswered] : due) {
        if (unanswered == unanswered_max) lost_.push_back(peer);
        if (unanswered == unanswered_max || !home_.is_watched_by_actors(peer)) {
            probed_.erase(peer);
        } else if (unanswered != 0 || !home_.next_hop(peer)) {
            request_route(peer);
        } else {
            send(peer, way_question{peer});
        }
    }
}

void broadcast_layer::update_timer() {
    std::optional<time_point> due = earlier(tree_.next_due(), routes.next_due());
    for (const auto& [peer, state] : probed_) due = earlier(due, state.due);
    home_.set_deadline(timer_, due, [this] {
        envelope_ptr message = home_.encoded(broadcast_due{});
        message->channel = broadcast_channel;
        return message;
    });
}

}  // namespace partita::detail
