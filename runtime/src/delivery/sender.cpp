#include "delivery/sender.hpp"

#include <algorithm>

namespace partita::detail {

std::uint64_t reliable_sender::add(const delivery_lane& lane, bool causal, time_point now) {
    const std::uint64_t sequence = ++last_;
    std::uint64_t& end = lane_end_[lane];
    const item entry{.lane = lane,
                     .causal = causal,
                     .incarnation = incarnation_,
                     .before = end,
                     .wait = std::max(options_.retransmit_interval, duration(1))};
    if (end != 0) items_.at(end).next = sequence;
    end = sequence;
    if (causal) causal_.insert(sequence);
    const auto it = items_.emplace_hint(items_.end(), sequence, entry);
    reschedule(*it, later(now, entry.wait));
    return sequence;
}

std::optional<time_point> reliable_sender::next_due() const {
    if (schedule_.empty()) return std::nullopt;
    return schedule_.begin()->first;
}

void reliable_sender::reschedule(items::value_type& slot, time_point due) {
    schedule_.erase({slot.second.due, slot.first});
    slot.second.due = due;
    schedule_.insert({due, slot.first});
}

void reliable_sender::retransmit(items::value_type& slot, time_point now) {
    item& entry = slot.second;
    ++entry.tries;
    ++entry.unanswered;
    const duration limit = std::max(options_.retransmit_interval_max, entry.wait);
    entry.wait = entry.wait > limit / 2 ? limit : entry.wait * 2;
    reschedule(slot, later(now, entry.wait));
    changes_.again.push_back(slot.first);
}

void reliable_sender::remove(items::iterator slot) {
    const auto& [sequence, entry] = *slot;
    if (entry.before != 0) items_.at(entry.before).next = entry.next;
    if (entry.next != 0) {
        items_.at(entry.next).before = entry.before;
    } else if (entry.before != 0) {
        lane_end_[entry.lane] = entry.before;
    } else {
        lane_end_.erase(entry.lane);
    }
    schedule_.erase({entry.due, sequence});
    causal_.erase(sequence);
    items_.erase(slot);
}

void reliable_sender::give_up(items::iterator slot, loss reason, time_point now) {
    const item entry = slot->second;
    changes_.given_up.push_back({slot->first, entry.tries, reason});
    std::erase(changes_.again, slot->first);
    if (entry.causal && reason == loss::unanswered) {
        causal_lost_ = slot->first;
        reported_from_ = last_ + 1;
    }
    remove(slot);
    const auto next = items_.find(entry.next);
    if (next == items_.end() || !next->second.held) return;
    // The destination holds it for the abandoned predecessor, so resend it with a new stamp.
    next->second.held = false;
    next->second.unanswered = 0;
    reschedule(*next, now);
}

reliable_sender::changes reliable_sender::tick(time_point now) {
    while (!schedule_.empty() && schedule_.begin()->first <= now) {
        const auto it = items_.find(schedule_.begin()->second);
        // The invariant allows giving up only the lowest sequence; the others keep retrying.
        const bool exhausted = it->second.unanswered >= options_.tries_max;
        if (exhausted && it == items_.begin()) {
            give_up(it, loss::unanswered, now);
        } else {
            retransmit(*it, now);
        }
    }
    return std::exchange(changes_, {});
}

/// Makes all messages due now. `reset`: the destination has seen none of them.
void reliable_sender::make_all_due(time_point now, bool reset) {
    for (auto& each : items_) {
        item& entry = each.second;
        entry.wait = std::max(options_.retransmit_interval / 2, duration(1));
        const std::uint32_t limit = options_.tries_max > 0 ? options_.tries_max - 1 : 0;
        entry.unanswered = reset ? 0 : std::min(entry.unanswered, limit);
        if (reset) entry.held = false;
        reschedule(each, now);
    }
}

void reliable_sender::enter_incarnation(std::uint64_t incarnation, time_point now) {
    if (incarnation <= incarnation_) return;
    const bool restarted = std::exchange(incarnation_, incarnation) != 0;
    while (restarted && !causal_.empty())
        give_up(items_.find(*causal_.begin()), loss::destination_restarted, now);
    causal_lost_ = 0;
    for (auto& each : items_) each.second.incarnation = incarnation;
    make_all_due(now, true);
}

reliable_sender::changes reliable_sender::acknowledged(const acknowledgement& answer,
                                                       time_point now) {
    if (answer.incarnation < incarnation_) return {};
    const auto outstanding = [&](std::uint64_t sequence) {
        const auto it = items_.find(sequence);
        const bool counts = it != items_.end() && it->second.incarnation == answer.incarnation;
        return counts ? it : items_.end();
    };
    for (const std::uint64_t sequence : answer.reached) {
        const auto it = outstanding(sequence);
        if (it == items_.end()) continue;
        remove(it);
        changes_.reached.push_back(sequence);
        if (sequence >= reported_from_) causal_lost_ = 0;
    }
    for (const std::uint64_t sequence : answer.held) {
        const auto it = outstanding(sequence);
        if (it == items_.end()) continue;
        it->second.held = true;
        it->second.unanswered = 0;
    }
    for (const std::uint64_t sequence : answer.refused) {
        const auto it = outstanding(sequence);
        if (it != items_.end()) give_up(it, loss::refused, now);
    }
    enter_incarnation(answer.incarnation, now);
    return tick(now);
}

reliable_sender::changes reliable_sender::reconnected(std::uint64_t incarnation, time_point now) {
    enter_incarnation(incarnation, now);
    if (incarnation == 0 || incarnation == incarnation_) make_all_due(now, false);
    return tick(now);
}

reliable_sender::changes reliable_sender::destination_started(std::uint64_t incarnation,
                                                              time_point now) {
    enter_incarnation(incarnation, now);
    return tick(now);
}

reliable_sender::changes reliable_sender::send_all(time_point now) {
    make_all_due(now, true);
    return tick(now);
}

}  // namespace partita::detail
