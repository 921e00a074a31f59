#include "node_held.hpp"

#include <algorithm>
#include <utility>

namespace partita::detail {

node_held::lane_name node_held::name_of(const envelope& message) const {
    return {message.source.node, message.channel.hash,
            lane_of(message.partition_key, home_.channels.of(message.channel).parallelism)};
}

bool node_held::keep(envelope_ptr& message, const disposition& answer) {
    const time_point now = home_.outside.clock->now();
    const time_point due = later(now, answer.delay);
    lane_name name = name_of(*message);
    if (answer.ticket && answer.overtakable) name.alone = mix_bits(*answer.ticket) | 1;
    const auto known = lanes_.find(name);
    // Those kept back until this very instant may still be on their way.
    const bool behind = known != lanes_.end() && !answer.overtakable &&
                        (known->second.until >= now || known->second.last != timer_id{} ||
                         !known->second.waiting.empty());
    if (answer.ticket || (behind && !known->second.waiting.empty())) {
        if (waiting_ >= home_.options.mailbox_max) {
            home_.drop(*message, "too many held back");
            message.reset();
            return true;
        }
        ++waiting_;
        lanes_[name].waiting.push_back({std::move(message), answer.ticket, due});
        return true;
    }
    if (due == now && !behind) {
        if (known != lanes_.end() && !answer.overtakable) lanes_.erase(known);
        return false;
    }
    const time_point until = behind ? std::max(due, known->second.until) : due;
    if (answer.overtakable) {
        home_.outside.clock->start_timer(until - now, std::move(message));
    } else {
        give_to_clock(lanes_[name], until - now, std::move(message));
    }
    return true;
}

/// Where time goes on meanwhile, the message is due somewhat later than it was to be, and so is
/// what comes behind it.
void node_held::give_to_clock(lane& of, duration wait, envelope_ptr message) {
    // A simulated clock hands one for another node to that node, never to this one.
    const bool comes_back = message->destination.node == home_.id;
    const timer_id timer = home_.outside.clock->start_timer(wait, std::move(message));
    if (comes_back) of.last = timer;
    of.until = later(home_.outside.clock->now(), wait);
}

void node_held::came_back(const envelope& message) {
    const auto known = lanes_.find(name_of(message));
    if (known != lanes_.end() && known->second.last == message.timer) known->second.last = {};
}

bool node_held::release(std::uint64_t ticket) {
    bool found = false;
    for (auto& [name, each] : lanes_) {
        for (waiting_envelope& kept : each.waiting) {
            if (kept.ticket != ticket) continue;
            kept.ticket.reset();
            found = true;
        }
        let_go(each);
    }
    std::erase_if(lanes_, [](const auto& each) {
        return each.first.alone != 0 && each.second.waiting.empty();
    });
    return found;
}

/// Those at the front that wait for nothing but their time. What comes behind them at this instant
/// has to find the lane taken.
void node_held::let_go(lane& from) {
    const time_point now = home_.outside.clock->now();
    while (!from.waiting.empty() && !from.waiting.front().ticket) {
        waiting_envelope first = std::move(from.waiting.front());
        from.waiting.pop_front();
        --waiting_;
        const bool overdue = from.last != timer_id{} && from.until < now;
        from.until = std::max({from.until, first.due, now});
        if (in_event_ && from.until == now && !overdue) {
            ready_.push_back(std::move(first.message));
        } else {
            give_to_clock(from, from.until - now, std::move(first.message));
        }
    }
}

envelope_ptr node_held::take_ready() {
    if (ready_.empty()) {
        in_event_ = false;
        return nullptr;
    }
    envelope_ptr next = std::move(ready_.front());
    ready_.erase(ready_.begin());
    return next;
}

void node_held::lose() {
    for (const envelope_ptr& each : ready_) home_.lose(*each);
    ready_.clear();
    for (const auto& [name, each] : lanes_) {
        for (const waiting_envelope& kept : each.waiting) home_.lose(*kept.message);
    }
    lanes_.clear();
}

}  // namespace partita::detail
