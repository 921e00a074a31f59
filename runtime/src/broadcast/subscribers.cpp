#include "broadcast/subscribers.hpp"

#include <partita/runtime/detail/delivery_stamp.hpp>

#include "live_node.hpp"

namespace partita::detail {
namespace {

std::uint64_t topic_key(std::uint64_t topic) { return topic_address({}, topic).local; }

}  // namespace

void subscriber_table::add(actor_id actor, std::uint64_t topic) {
    if (order_.try_emplace({actor, topic}, ++last_order_).second)
        by_topic_[topic_key(topic)][last_order_] = {actor, home_.now()};
}

bool subscriber_table::remove(actor_id actor, std::uint64_t topic) {
    const auto entry = order_.extract({actor, topic});
    if (!entry) return false;
    behind_.erase({topic_key(topic), actor});
    const auto all = by_topic_.find(topic_key(topic));
    all->second.erase(entry.mapped());
    if (!all->second.empty()) return false;
    by_topic_.erase(all);
    return true;
}

std::vector<std::uint64_t> subscriber_table::topics_of(actor_id actor) const {
    std::vector<std::uint64_t> topics;
    for (auto it = order_.lower_bound({actor, 0}); it != order_.end() && it->first.first == actor;
         ++it)
        topics.push_back(it->first.second);
    return topics;
}

std::vector<actor_id> subscriber_table::recipients(std::uint64_t key, time_point published) const {
    std::vector<actor_id> all;
    const auto it = by_topic_.find(key);
    if (it == by_topic_.end()) return all;
    for (const auto& [order, each] : it->second) {
        if (each.since <= published) all.push_back(each.actor);
    }
    return all;
}

void subscriber_table::count(actor_id recipient, std::uint64_t weight, std::uint64_t key) {
    if (!home_.count_sent({recipient}, weight)) behind_.emplace(key, recipient);
}

void subscriber_table::send_locally(const envelope& message, std::uint64_t topic) {
    send_options options{.channel = message.channel};
    if (message.delivery && message.delivery->causal) options.causal = true;
    for (const actor_id each : recipients(topic_key(topic), time_point::max())) {
        envelope_ptr copy = home_.clone(message);
        if (options.causal) copy->delivery.reset();
        home_.send(message.source, each, std::move(copy), options);
        count(each, weight_of(message), topic_key(topic));
    }
}

void subscriber_table::deliver(envelope_ptr&& message, std::uint64_t topic, time_point published) {
    const std::vector<actor_id> all =
        topic == 0 ? std::vector{message->destination} : recipients(topic_key(topic), published);
    deliver_to(all, std::move(message), topic_key(topic));
}

void subscriber_table::deliver_reliable(envelope_ptr&& message) {
    const std::uint64_t key = message->destination.local;
    deliver_to(recipients(key, time_point::max()), std::move(message), key);
}

void subscriber_table::deliver_to(const std::vector<actor_id>& all, envelope_ptr&& message,
                                  std::uint64_t key) {
    const std::uint64_t weight = weight_of(*message);
    message->is_paced = true;
    for (std::size_t index = all.size(); index-- > 0;) {
        // NOLINTNEXTLINE(bugprone-use-after-move): moved only in the last iteration
        envelope_ptr each = index == 0 ? std::move(message) : home_.ports.envelopes->copy(*message);
        each->destination = all[index];
        home_.deliver_released(std::move(each));
        count(all[index], weight, key);
    }
}

bool subscriber_table::has_room(actor_id address) {
    bool result = true;
    for (auto it = behind_.lower_bound({address.local, {}});
         it != behind_.end() && it->first == address.local;) {
        const bool is_free = home_.flows->room_in({it->second}) == room::free;
        it = is_free ? behind_.erase(it) : std::next(it);
        result = result && is_free;
    }
    return result;
}

}  // namespace partita::detail
