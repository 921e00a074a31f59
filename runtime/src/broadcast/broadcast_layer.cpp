#include "broadcast/broadcast_layer.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <variant>

#include <partita/runtime/detail/delivery_stamp.hpp>

#include "broadcast/plumtree_stream.hpp"
#include "decoded.hpp"
#include "overlays/common.hpp"
#include "routing/router.hpp"

namespace partita::detail {
namespace {

/// The layer's own timer.
struct broadcast_due {};
PARTITA_MESSAGE(broadcast_due)

/// In milliseconds, about a year. Clamps untrusted input.
constexpr std::uint64_t age_max = 1ULL << 35;

/// A connection with more than this in its queue may take longer than a repair waits.
constexpr std::uint64_t backlog_min = 16 << 10;

}  // namespace

actor_id origin_of(const envelope& message) {
    const bool is_broadcast = message.delivery && message.delivery->tree;
    return is_broadcast ? message.delivery->tree->origin : message.source;
}

struct broadcast_layer::backlogs : std::map<node_id, std::map<broadcast_id, position_set>> {};

broadcast_layer::broadcast_layer(live_node& home)
    : subscribers(home),
      home_(home),
      tree_(home.options.broadcast != nullptr ? *home.options.broadcast : broadcast_options{},
            home.ports.random->seed_of("broadcast " + home.id.name()), home.options.limits),
      pacer_(home, tree_, subscribers),
      queued_(std::make_unique<backlogs>()) {
    refresh();
}

broadcast_layer::~broadcast_layer() = default;

void broadcast_layer::refresh() {
    // Not neighbours(), which lists only the peers that this node requested.
    std::vector<node_id> current = home_.overlay->members();
    std::erase_if(current, [&](node_id each) { return !home_.is_neighbour(each); });
    for (const node_id each : std::vector(tree_.neighbours())) {
        const bool is_wanted = std::ranges::binary_search(current, each);
        const bool was_wanted = std::ranges::binary_search(wanted_, each);
        // A one-sided neighbour stays as long as it is connected.
        if (is_wanted || (!was_wanted && home_.is_neighbour(each))) continue;
        tree_.lost(each);
        pacer_.lost(each);
        queued_->erase(each);
    }
    for (const node_id each : current) tree_.found(each);
    wanted_ = std::move(current);
    flush();
}

// ---- the application's messages ----------------------------------------------------------------

void broadcast_layer::start(envelope_ptr&& message, std::uint64_t topic) {
    pacer_.start(std::move(message), topic);
    flush();
}

void broadcast_layer::receive(envelope_ptr&& message) {
    const tree_place header = *message->delivery->tree;
    const plumtree::push push{{header.origin.node, header.number, header.topic},
                              header.round,
                              std::make_shared<const broadcast_content>(broadcast_content{
                                  header.origin, message->destination.local, message->type,
                                  message->channel, message->payload}),
                              std::chrono::milliseconds(std::min(header.age, age_max))};
    const time_point now = home_.now();
    const bool is_new = tree_.take(message->link_from, push, now);
    const event_id before = std::exchange(home_.current_event, message->cause);
    flush();
    // A recipient can then reply without a search.
    if (is_new && !home_.overlay->knows_all() && !home_.next_hop(header.origin.node))
        home_.ensure_router().learn(header.origin.node, message->link_from);
    home_.current_event = before;
    if (!is_new) return home_.drop(*message, "came by another way before");
    if (header.topic == 0 && header.origin.node == home_.id)
        return home_.drop(*message, "a broadcast of an earlier incarnation of this node");
    subscribers.deliver(std::move(message), header.topic, now - push.age);
}

void broadcast_layer::subscribe(actor_id actor, std::uint64_t topic, bool enable) {
    if (enable) {
        subscribers.add(actor, topic);
        tree_.subscribe(topic, home_.now());
    } else if (subscribers.remove(actor, topic)) {
        tree_.unsubscribe(topic);
    }
    flush();
}

void broadcast_layer::ended(actor_id actor) {
    for (const std::uint64_t topic : subscribers.topics_of(actor)) subscribe(actor, topic, false);
}

bool broadcast_layer::has_room(actor_id address) {
    if (address.is_named()) return subscribers.has_room(address) && pacer_.has_room(address);
    return address.local != 0 || pacer_.has_room(address);
}

void broadcast_layer::send(node_id peer, const plumtree::push& push) {
    const broadcast_content& content = *push.content;
    const auto has_backlog = [&] {
        return home_.ports.transport->fill_of(peer, content.channel, content.origin.local).waiting >
               backlog_min;
    };
    // A neighbour requests a message again while it is in the queue. Copies would fill the link.
    const broadcast_id stream = at_position(push.id, 0);
    if (const auto streams = queued_->find(peer); streams != queued_->end()) {
        const auto it = streams->second.find(stream);
        if (it != streams->second.end() && !has_backlog()) {
            streams->second.erase(it);
        } else if (it != streams->second.end() &&
                   boost::icl::contains(it->second, position_of(push.id))) {
            return;
        }
    }
    envelope_ptr copy = home_.ports.envelopes->make();
    copy->source = {home_.id, content.target};
    copy->destination = {peer, content.target};
    copy->type = content.type;
    copy->channel = content.channel;
    copy->partition_key = content.origin.local;
    copy->payload = content.payload;
    copy->is_paced = true;
    auto stamp = std::make_shared<delivery_stamp>();
    stamp->tree = {content.origin, push.id.number, push.id.topic, push.round,
                   static_cast<std::uint64_t>(push.age.count())};
    copy->delivery = std::move(stamp);
    transmit(std::move(copy));
    if (has_backlog()) (*queued_)[peer][stream] += position_of(push.id);
}

// ---- control messages --------------------------------------------------------------------------

template <described Message>
void broadcast_layer::send(node_id peer, const Message& body) {
    envelope_ptr message = home_.encoded(body);
    message->source = home_.address();
    message->destination = {peer, 0};
    message->channel = broadcast_channel;
    message->is_paced = true;
    transmit(std::move(message));
}

/// Drops the message if its destination is no longer a neighbour.
void broadcast_layer::transmit(envelope_ptr&& message) {
    const node_id peer = message->destination.node;
    if (home_.overlay->next_hop(peer) == peer && home_.choose_link(*message))
        return home_.put_on_link(std::move(message));
    message->cause = home_.current_event;
    home_.drop(*message, "no route");
}

void broadcast_layer::flush() {
    for (const plumtree::answer& each : tree_.take_answers()) {
        if (home_.stopping) return;  // crashed while sending
        std::visit([&](const auto& body) { send(each.to, body); }, each.what);
    }
    for (const auto& [message, topic] : pacer_.take_launched()) {
        const event_id before = std::exchange(home_.current_event, message->cause);
        subscribers.send_locally(*message, topic);
        home_.current_event = before;
    }
    report_losses();
    const auto due = earlier(tree_.next_due(), pacer_.next_due());
    if (!due) queued_->clear();
    home_.set_deadline(timer_, due, [this] {
        envelope_ptr message = home_.encoded(broadcast_due{});
        message->channel = broadcast_channel;
        return message;
    });
}

void broadcast_layer::report_losses() {
    const auto report = [this](std::string_view reason, std::uint64_t count) {
        if (count != 0 && home_.options.on_loss) home_.options.on_loss(reason, "broadcasts", count);
    };
    const plumtree::losses counts = tree_.take_losses();
    report("cache full: no longer kept for absent nodes", counts.evicted);
    report("missed: no neighbour has kept them", counts.missed);
    if (counts.missed == 0) return;
    home_.record(event_kind::drop, nullptr, home_.address(), home_.current_event,
                 std::to_string(counts.missed) + " broadcasts were missed");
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

bool broadcast_layer::pass_to_pacer(const envelope& message) {
    const auto question = verified<backlog_question>(*message.type, message.payload);
    if (question) pacer_.hear(message.source.node, *question);
    const auto answer = decoded<backlog_answer>(message);
    if (answer) pacer_.hear(message.source.node, *answer);
    return question || answer;
}

void broadcast_layer::take(const envelope& message) {
    const event_id before = home_.current_event;
    if (message.is_timer) {
        timer_.id = {};
        tree_.tick(home_.now());
        pacer_.tick();
    } else {
        home_.record_delivery(message, message.destination, event_kind::deliver);
        if (!pass_to_tree<i_have>(message) && !pass_to_tree<graft>(message) &&
            !pass_to_tree<prune>(message) && !pass_to_tree<summary>(message) &&
            !pass_to_pacer(message)) {
            home_.drop(message, "does not decode");
        }
    }
    flush();
    home_.current_event = before;
}

}  // namespace partita::detail
