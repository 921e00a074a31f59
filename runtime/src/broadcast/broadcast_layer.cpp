#include "broadcast/broadcast_layer.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "actors/actor_cell.hpp"

namespace partita::detail {
namespace {

/// The layer's own timer.
struct broadcast_due {};
PARTITA_MESSAGE(broadcast_due)

/// Carries the broadcast protocol's control messages.
constexpr channel broadcast_channel{"broadcast"};
/// In milliseconds, about a year. Clamps untrusted input.
constexpr std::uint64_t age_max = 1ULL << 35;

std::optional<time_point> earlier(std::optional<time_point> one, std::optional<time_point> other) {
    return one && other ? std::min(one, other) : one ? one : other;
}

/// A node itself: an actor without an ordinal, on the first thread.
actor_id address_of(node_id node) { return {node, 0}; }

broadcast_content_ptr content_of(const envelope& message, actor_id origin) {
    return std::make_shared<const broadcast_content>(
        broadcast_content{origin, message.destination.local, message.type, message.channel,
                          message.payload, *message.type != message_type_of<way_question>});
}

}  // namespace

actor_id origin_of(const envelope& message) {
    const bool by_tree = message.delivery && message.delivery->tree;
    return by_tree ? message.delivery->tree->origin : message.source;
}

broadcast_layer::broadcast_layer(node_core& home, const peer_table& connected)
    : home_(home),
      connected_(connected),
      tree_(home.options.broadcast != nullptr ? *home.options.broadcast : broadcast_options{},
            home.outside.random->seed_of("broadcast " + home.id.name())),
      ways_(home) {
    (void)(registered_type<i_have>::done && registered_type<graft>::done &&
           registered_type<prune>::done && registered_type<summary>::done &&
           registered_type<way_question>::done && registered_type<way_answer>::done);
    refresh();
}

bool broadcast_layer::is_neighbour(node_id other) const {
    const bool is_connected = !home_.overlay->dynamic() || connected_.contains(other);
    return is_connected && other != home_.id && home_.overlay->next_hop(other) == other;
}

void broadcast_layer::refresh() {
    // Not neighbours(), which lists only the peers that this node requested.
    std::vector<node_id> current = home_.overlay->members();
    std::erase_if(current, [&](node_id each) { return !is_neighbour(each); });
    for (const node_id each : std::vector(tree_.neighbours())) {
        const bool is_wanted = std::binary_search(current.begin(), current.end(), each);
        const bool was_wanted = std::binary_search(wanted_.begin(), wanted_.end(), each);
        // A one-sided neighbour stays as long as it is connected.
        if (!is_wanted && (was_wanted || !is_neighbour(each))) tree_.lost(each);
    }
    for (const node_id each : current) tree_.found(each);
    wanted_ = std::move(current);
    send_answers();
}

// ---- the application's messages ----------------------------------------------------------------

void broadcast_layer::start(const envelope& message, std::uint64_t topic) {
    tree_.start({home_.id, home_.next_correlation(), topic}, content_of(message, message.source),
                home_.outside.clock->now());
    send_answers();
    const auto it = subscribers_.find(topic);
    if (it == subscribers_.end()) return;
    for (const subscriber& each : std::vector(it->second)) {
        envelope_ptr copy = home_.outside.envelopes->copy(message);
        copy->is_copy = false;
        home_.send(message.source, each.who, std::move(copy), {.channel = message.channel});
    }
}

std::vector<actor_id> broadcast_layer::receive(const envelope& message) {
    const tree_place& header = *message.delivery->tree;
    const broadcast_id id{header.origin.node, header.number, header.topic};
    const plumtree::push push{id, header.round, content_of(message, header.origin),
                              std::chrono::milliseconds(std::min(header.age, age_max))};
    const time_point now = home_.outside.clock->now();
    const bool is_new = tree_.take(message.link_from, push, now);
    const event_id before = std::exchange(home_.current_event, message.cause);
    send_answers();
    home_.current_event = before;
    if (!is_new) home_.drop(message, "came by another way before");
    if (!is_new || header.topic == 0) return std::vector(is_new ? 1 : 0, message.destination);
    std::vector<actor_id> all;
    const auto it = subscribers_.find(header.topic);
    if (it == subscribers_.end()) return all;
    // Recovery can deliver messages that predate a subscription; skip those.
    for (const subscriber& each : it->second) {
        if (each.since <= now - push.age) all.push_back(each.who);
    }
    return all;
}

void broadcast_layer::subscribe(actor_id actor, std::uint64_t topic, bool enable) {
    std::vector<subscriber>& all = subscribers_[topic];
    const auto it = std::find_if(all.begin(), all.end(),
                                 [actor](const subscriber& each) { return each.who == actor; });
    if (enable && it == all.end()) all.push_back({actor, home_.outside.clock->now()});
    if (!enable && it != all.end()) all.erase(it);
    if (all.empty()) {
        subscribers_.erase(topic);
        tree_.unsubscribe(topic);
    } else {
        tree_.subscribe(topic);
    }
    send_answers();
}

void broadcast_layer::send(node_id peer, const plumtree::push& push) {
    const broadcast_content& content = *push.content;
    envelope_ptr copy = home_.outside.envelopes->make();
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
    depart(std::move(copy));
}

// ---- control messages --------------------------------------------------------------------------

template <described Word>
void broadcast_layer::send(node_id peer, const Word& body) {
    envelope_ptr message = home_.encoded(body);
    message->source = address_of(home_.id);
    message->destination = address_of(peer);
    message->channel = broadcast_channel;
    depart(std::move(message));
}

/// Drops the message if its destination is no longer reachable.
void broadcast_layer::depart(envelope_ptr&& message) {
    if (home_.choose_link(*message)) return home_.put_on_link(std::move(message));
    message->cause = home_.current_event;
    home_.drop(*message, "no route");
}

void broadcast_layer::send_answers() {
    for (const plumtree::answer& each : tree_.take_answers()) {
        if (home_.stopping) return;  // crashed while sending
        std::visit([&](const auto& body) { send(each.to, body); }, each.what);
    }
    plan_timer();
}

bool broadcast_layer::is_own(const envelope& message) {
    return message.type != nullptr && message.destination.local == 0 &&
           message.channel == broadcast_channel;
}

template <described Word>
bool broadcast_layer::heard(const envelope& message) {
    Word body{};
    if (*message.type != message_type_of<Word> || !decode(message.payload, body)) return false;
    tree_.hear(message.source.node, body, home_.outside.clock->now());
    return true;
}

void broadcast_layer::take(const envelope& message) {
    const event_id before = home_.current_event;
    if (message.is_timer) {
        timer_ = {};
        const time_point now = home_.outside.clock->now();
        tree_.tick(now);
        for (const node_id each : ways_.tick(now)) ask_for(each);
        ask_watched(now);
    } else {
        home_.current_event =
            home_.record(event_kind::deliver, &message, message.destination, message.cause);
        if (!heard<i_have>(message) && !heard<graft>(message) && !heard<prune>(message) &&
            !heard<summary>(message) && !answer(message)) {
            home_.drop(message, "does not decode");
        }
    }
    send_answers();
    home_.current_event = before;
}

// ---- routes to non-neighbours ------------------------------------------------------------------

std::optional<node_id> broadcast_layer::way_to(node_id target) const {
    const auto hop = ways_.way_to(target);
    return hop && is_neighbour(*hop) ? hop : tree_.way_to(target);
}

std::vector<envelope_ptr> broadcast_layer::take_movable() {
    if (ways_.idle()) return {};
    return ways_.take_if([this](node_id target) {
        const auto hop = home_.overlay->next_hop(target);
        return hop ? hop : way_to(target);
    });
}

void broadcast_layer::seek_way(envelope_ptr&& message) {
    const node_id target = message->destination.node;
    if (ways_.wait(std::move(message))) ask_for(target);
    plan_timer();
}

void broadcast_layer::ask_for(node_id target) {
    const envelope_ptr question = home_.encoded(way_question{target});
    question->source = question->destination = address_of(home_.id);
    question->channel = broadcast_channel;
    start(*question, 0);
}

/// Returns false if the message is neither a way_question nor a way_answer.
bool broadcast_layer::answer(const envelope& message) {
    way_answer reply;  // its arrival establishes the route
    if (*message.type == message_type_of<way_answer> && decode(message.payload, reply)) {
        const node_id peer = message.source.node;
        if (!watched_.answered(peer, reply.life, home_.outside.clock->now())) lost_.push_back(peer);
        return true;
    }
    way_question question;
    if (*message.type != message_type_of<way_question> || !decode(message.payload, question))
        return false;
    if (question.wanted == home_.id)
        send(origin_of(message).node, way_answer{home_.options.incarnation});
    return true;
}

// ---- nodes that are watched --------------------------------------------------------------------

void broadcast_layer::watch(node_id peer, bool at_once) {
    watched_.watch(peer, home_.outside.clock->now(), at_once);
    plan_timer();
}

void broadcast_layer::ask_watched(time_point now) {
    for (const auto& [peer, unanswered] : watched_.tick(now)) {
        if (unanswered == far_watch::answers_max || !home_.is_watched_by_actors(peer)) {
            if (unanswered == far_watch::answers_max) lost_.push_back(peer);
            watched_.forget(peer);
        } else if (unanswered != 0 || !(home_.overlay->next_hop(peer) || way_to(peer))) {
            ask_for(peer);
        } else {
            send(peer, way_question{peer});
        }
    }
}

// ---- time --------------------------------------------------------------------------------------

/// Keeps one timer for the earliest deadline. Firing early is harmless.
void broadcast_layer::plan_timer() {
    const auto due = earlier(earlier(tree_.next_due(), ways_.next_due()), watched_.next_due());
    if (timer_ != timer_id{} && due && timer_due_ <= *due) return;
    if (timer_ != timer_id{}) home_.outside.clock->cancel_timer(std::exchange(timer_, {}));
    if (!due || home_.stopping) return;
    envelope_ptr wake = home_.encoded(broadcast_due{});
    wake->source = wake->destination = address_of(home_.id);
    wake->channel = broadcast_channel;
    wake->is_timer = true;
    timer_due_ = *due;
    const duration left = std::max(*due - home_.outside.clock->now(), duration{0});
    timer_ = home_.outside.clock->start_timer(left, std::move(wake));
}

}  // namespace partita::detail
