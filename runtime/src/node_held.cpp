#include "node_held.hpp"

#include <algorithm>
#include <utility>

#include "live_node.hpp"

namespace partita::detail {

node_held::lane_key node_held::key_of(const envelope& message) const {
    return {message.source.node, message.channel.hash,
            lane_of(message.partition_key, home_.channels.of(message.channel).parallelism)};
}

bool node_held::hold(envelope_ptr& message, const disposition& action) {
    const time_point now = home_.now();
    const time_point due = later(now, action.delay);
    lane_key key = key_of(*message);
    if (action.ticket && action.overtakable) key.own_lane = mix_bits(*action.ticket) | 1;
    const auto it = lanes_.find(key);
    // Messages due at this instant may not have been delivered yet.
    const bool blocked =
        it != lanes_.end() && !action.overtakable &&
        (it->second.until >= now || it->second.last != timer_id{} || !it->second.waiting.empty());
    if (action.ticket || (blocked && !it->second.waiting.empty())) {
        if (!message->is_paced && waiting_bytes_ > home_.options.limits.mailbox) {
            home_.lose(*std::exchange(message, nullptr), "too many held back");
            return true;
        }
        waiting_bytes_ += weight_of(*message);
        waiting_envelope& entry = lanes_[key].waiting.emplace_back(
            waiting_envelope{std::move(message), action.ticket, due});
        if (!action.ticket) return true;
        if (!tickets_) tickets_ = std::make_unique<std::map<std::uint64_t, ticket_holders>>();
        (*tickets_)[*action.ticket][key].push_back(&entry);
        return true;
    }
    if (due == now && !blocked) {
        if (it != lanes_.end() && !action.overtakable) lanes_.erase(it);
        return false;
    }
    const time_point until = blocked ? std::max(due, it->second.until) : due;
    if (action.overtakable) {
        home_.ports.clock->start_timer(until - now, std::move(message));
    } else {
        schedule(lanes_[key], until - now, std::move(message));
    }
    return true;
}

/// A real clock advances during the call, so read it again for the lane's deadline.
void node_held::schedule(lane& queue, duration wait, envelope_ptr message) {
    // A simulated clock delivers a relayed message to its destination, not to this node.
    const bool returns_here = message->destination.node == home_.id;
    const timer_id timer = home_.ports.clock->start_timer(wait, std::move(message));
    if (returns_here) queue.last = timer;
    queue.until = later(home_.now(), wait);
}

void node_held::on_timer(const envelope& message) {
    const auto it = lanes_.find(key_of(message));
    if (it != lanes_.end() && it->second.last == message.timer) it->second.last = {};
}

bool node_held::release(std::uint64_t ticket) {
    if (!tickets_) return false;
    const auto holders = tickets_->extract(ticket);
    if (!holders) return false;
    for (const auto& [key, entries] : holders.mapped()) {
        for (waiting_envelope* const entry : entries) entry->ticket.reset();
        const auto it = lanes_.find(key);
        schedule_released(it->second);
        if (key.own_lane != 0 && it->second.waiting.empty()) lanes_.erase(it);
    }
    return true;
}

/// Schedules the leading messages that have no ticket. The lane stays occupied, so that a message
/// arriving at this instant cannot overtake them.
void node_held::schedule_released(lane& queue) {
    const time_point now = home_.now();
    while (!queue.waiting.empty() && !queue.waiting.front().ticket) {
        waiting_envelope first = std::move(queue.waiting.front());
        queue.waiting.pop_front();
        waiting_bytes_ -= weight_of(*first.message);
        const bool overdue = queue.last != timer_id{} && queue.until < now;
        queue.until = std::max({queue.until, first.due, now});
        if (in_event_ && queue.until == now && !overdue) {
            ready_.push_back(std::move(first.message));
        } else {
            schedule(queue, queue.until - now, std::move(first.message));
        }
    }
}

envelope_ptr node_held::take_ready() {
    if (next_ready_ < ready_.size()) return std::move(ready_[next_ready_++]);
    ready_.clear();
    next_ready_ = 0;
    in_event_ = false;
    return nullptr;
}

void node_held::drop_in_crash() {
    for (; next_ready_ < ready_.size(); ++next_ready_) home_.drop_in_crash(*ready_[next_ready_]);
    tickets_.reset();
    for (const auto& [key, each] : lanes_) {
        for (const waiting_envelope& entry : each.waiting) home_.drop_in_crash(*entry.message);
    }
    lanes_.clear();
}

}  // namespace partita::detail
