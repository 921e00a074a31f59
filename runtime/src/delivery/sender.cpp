#include "delivery/sender.hpp"

#include <algorithm>

#include "deadline_timer.hpp"
#include "flow_control.hpp"

namespace partita::detail {
namespace {

/// The number of a transmission ends in that of its connection, which an answer cannot show.
constexpr std::uint64_t connections_max = 64;
/// A message of up to this weight costs little more than a probe, and saves a round trip.
constexpr std::uint64_t own_probe_max = 2'048;

}  // namespace

// ---- first transmissions -----------------------------------------------------------------------

std::uint64_t reliable_sender::add(const outgoing& message, time_point now) {
    const std::uint64_t sequence = ++last_;
    std::uint64_t& end = lane_end_[message.lane];
    if (end != 0) items_.at(end).next = sequence;
    items_.emplace_hint(items_.end(), sequence,
                        item{.message = message, .before = end, .created = now});
    end = sequence;
    bytes_ += message.weight;
    if (message.causal) {
        causal_.insert(sequence);
        causal_unsent_.insert(sequence);
    }
    consider(sequence);
    return sequence;
}

/// A message is not sent before those for which the destination would hold it. Held messages could
/// otherwise fill the window.
void reliable_sender::consider(std::uint64_t sequence) {
    const auto it = items_.find(sequence);
    if (it == items_.end() || it->second.number != 0) return;
    const item& entry = it->second;
    if (entry.before != 0 && items_.at(entry.before).number == 0) return;
    if (!entry.message.causal || *causal_unsent_.begin() == sequence) ready_.insert(sequence);
}

void reliable_sender::unblock(const room_test& has_room, time_point now) {
    for (auto it = blocked_.begin(); it != blocked_.end();) {
        if (!has_room(*it->second.begin())) {
            ++it;
            continue;
        }
        ready_.merge(it->second);
        it = blocked_.erase(it);
        blocked_since_ = now;
    }
    unblock_due_.reset();
}

std::uint64_t reliable_sender::next_to_send(const room_test& has_room, time_point now) {
    if (unblock_due_ && *unblock_due_ <= now) unblock(has_room, now);
    std::uint64_t result = 0;
    while (result == 0 && !ready_.empty()) {
        items::value_type& slot = *items_.find(*ready_.begin());
        const outgoing& message = slot.second.message;
        // A destination accepts no message without its incarnation, so the first only asks for it.
        const std::uint64_t window = incarnation_ == 0 ? 0 : limits_.window;
        if (bytes_under_way_ != 0 && bytes_under_way_ + message.weight > window) break;
        ready_.erase(ready_.begin());
        if (message.target != 0 && (blocked_.contains(message.target) || !has_room(slot.first))) {
            if (blocked_.empty()) blocked_since_ = now;
            blocked_[message.target].insert(slot.first);
            continue;
        }
        result = slot.first;
        bytes_under_way_ += message.weight;
        transmit(slot, now);
        if (causal_unsent_.erase(result) != 0 && !causal_unsent_.empty())
            consider(*causal_unsent_.begin());
        consider(slot.second.next);
    }
    if (blocked_.empty()) unblock_due_.reset();
    if (!blocked_.empty() && !unblock_due_)
        unblock_due_ = later(now, pause_after(now - blocked_since_));
    return result;
}

std::uint64_t reliable_sender::next_number(const item& entry) {
    return ++transmissions_ * connections_max + entry.message.connection;
}

void reliable_sender::transmit(items::value_type& slot, time_point now) {
    auto& [sequence, entry] = slot;
    const auto [it, is_new] = paths_.try_emplace(key_of(entry));
    path& route = it->second;
    if (is_new) {
        route.quiet_since = route.opened = now;
        route.wait = probe_wait();
        route.timed = sequence;
    }
    route.sequences.insert(sequence);
    route.in_doubt.erase(entry.number);
    entry.number = next_number(entry);
    route.in_doubt.emplace_hint(route.in_doubt.end(), entry.number, sequence);
    entry.sent = now;
    entry.held = false;
    ++entry.tries;
}

// ---- repetitions -------------------------------------------------------------------------------

void reliable_sender::retransmit(items::value_type& slot, time_point now) {
    transmit(slot, now);
    changes_.again.push_back({slot.first, slot.second.number});
}

/// Each message on a slow link would be repeated. A single slow answer can be due to a pause.
duration reliable_sender::probe_wait() const {
    const duration round_trip = std::ranges::min(round_trips_);
    if (round_trip < first_wait()) return first_wait();
    return std::max(first_wait(), std::min(2 * round_trip, longest_wait()));
}

void reliable_sender::probe(path& route, time_point now) {
    items::value_type& oldest = *items_.find(*route.sequences.begin());
    if (oldest.second.message.weight <= own_probe_max) return retransmit(oldest, now);
    item& entry = oldest.second;
    // A held message is in doubt again only if the answer to this probe does not list it.
    const std::uint64_t number = next_number(entry);
    if (entry.held) {
        entry.number = number;
        set_held(oldest, false);
    }
    ++entry.tries;
    changes_.again.push_back({oldest.first, number, true});
}

void reliable_sender::set_held(items::value_type& slot, bool is_held) {
    auto& [sequence, entry] = slot;
    entry.held = is_held;
    std::map<std::uint64_t, std::uint64_t>& in_doubt = paths_.at(key_of(entry)).in_doubt;
    if (is_held) {
        in_doubt.erase(entry.number);
    } else {
        in_doubt.emplace(entry.number, sequence);
    }
}

/// These messages no longer wait for their predecessor, but were not acknowledged with it. Their
/// acknowledgement was lost, or they need a stamp without that predecessor.
void reliable_sender::doubt_held_from(std::uint64_t sequence) {
    for (auto it = items_.find(sequence); it != items_.end() && it->second.held;
         it = items_.find(it->second.next))
        set_held(*it, false);
}

/// A message that was only overtaken has retransmit_interval to arrive.
std::optional<time_point> reliable_sender::loss_due(const path& route) const {
    if (route.in_doubt.empty() || route.in_doubt.begin()->first > route.answered)
        return std::nullopt;
    return later(items_.at(route.in_doubt.begin()->second).sent, first_wait());
}

/// Requires: a message is outstanding.
time_point reliable_sender::absence_due() const {
    return later(std::max(last_answer_, items_.begin()->second.created), limits_.absence);
}

std::optional<time_point> reliable_sender::next_due() const {
    if (items_.empty()) return std::nullopt;
    std::optional<time_point> due = earlier(absence_due(), unblock_due_);
    for (const auto& [key, route] : paths_)
        due = earlier(due, earlier(loss_due(route), later(route.quiet_since, route.wait)));
    return due;
}

reliable_sender::changes reliable_sender::tick(time_point now) {
    // The invariant allows giving up only the lowest sequence.
    while (!items_.empty() && absence_due() <= now) give_up(items_.begin(), loss::unanswered, now);
    for (auto& [key, route] : paths_) {
        const bool is_quiet = later(route.quiet_since, route.wait) <= now;
        const std::size_t before = changes_.again.size();
        while (loss_due(route).value_or(time_point::max()) <= now)
            retransmit(*items_.find(route.in_doubt.begin()->second), now);
        if (!is_quiet) continue;
        if (changes_.again.size() == before) probe(route, now);
        const duration limit = std::max(longest_wait(), route.wait);
        route.wait = route.wait > limit / 2 ? limit : route.wait * 2;
        route.quiet_since = now;
    }
    return std::exchange(changes_, {});
}

void reliable_sender::reset_waits(time_point now) {
    for (auto& [key, route] : paths_) {
        route.quiet_since = now;
        route.wait = first_wait();
    }
}

void reliable_sender::resend_all(time_point now) {
    reset_waits(now);
    std::set<std::uint64_t> all;
    for (const auto& [key, route] : paths_)
        all.insert(route.sequences.begin(), route.sequences.end());
    for (const std::uint64_t each : all) retransmit(*items_.find(each), now);
}

// ---- the end of a message ----------------------------------------------------------------------

void reliable_sender::remove(items::iterator slot, time_point now) {
    const std::uint64_t sequence = slot->first;
    const item entry = slot->second;
    const outgoing& message = entry.message;
    if (entry.before != 0) items_.at(entry.before).next = entry.next;
    if (entry.next != 0) {
        items_.at(entry.next).before = entry.before;
    } else if (entry.before != 0) {
        lane_end_[message.lane] = entry.before;
    } else {
        lane_end_.erase(message.lane);
    }
    items_.erase(slot);
    causal_.erase(sequence);
    bytes_ -= message.weight;
    if (entry.number == 0) {
        ready_.erase(sequence);
        const auto others = blocked_.find(message.target);
        if (others != blocked_.end() && others->second.erase(sequence) != 0 &&
            others->second.empty())
            blocked_.erase(others);
        if (causal_unsent_.erase(sequence) != 0 && !causal_unsent_.empty())
            consider(*causal_unsent_.begin());
        return consider(entry.next);
    }
    bytes_under_way_ -= message.weight;
    path& route = paths_.at(key_of(entry));
    const bool was_oldest = *route.sequences.begin() == sequence;
    route.sequences.erase(sequence);
    route.in_doubt.erase(entry.number);
    if (route.sequences.empty()) return void(paths_.erase(key_of(entry)));
    if (!was_oldest) return;
    // A message that has been under way for longer is in a slow queue, which is moving.
    const time_point sent = items_.at(*route.sequences.begin()).sent;
    route.quiet_since = now - sent < first_wait() / 2 ? sent : now;
    route.wait = probe_wait();
}

void reliable_sender::give_up(items::iterator slot, loss reason, time_point now) {
    const item entry = slot->second;
    changes_.given_up.push_back({slot->first, entry.tries, reason});
    if (entry.message.causal && reason == loss::unanswered) {
        causal_lost_ = slot->first;
        reported_from_ = last_ + 1;
    }
    remove(slot, now);
    doubt_held_from(entry.next);
}

/// Only for a message that was sent once is it clear which transmission has arrived.
void reliable_sender::note_arrival(const items::value_type& slot, bool is_first_copy,
                                   time_point now) {
    const auto& [sequence, entry] = slot;
    path& route = paths_.at(key_of(entry));
    if (entry.tries == 1) route.answered = std::max(route.answered, entry.number);
    if (route.timed != sequence) return;
    route.timed = 0;
    if (is_first_copy) round_trips_ = {now - route.opened, round_trips_.front()};
}

reliable_sender::changes reliable_sender::acknowledged(const acknowledgement& answer,
                                                       std::uint64_t channel, std::uint64_t echo,
                                                       time_point now) {
    if (answer.incarnation < incarnation_) return {};
    last_answer_ = now;
    if (enter_incarnation(answer.incarnation, now)) return tick(now);
    const auto route = paths_.find({channel, static_cast<std::uint32_t>(echo % connections_max)});
    if (route != paths_.end() && echo / connections_max <= transmissions_)
        route->second.answered = std::max(route->second.answered, echo);
    const auto under_way = [&](std::uint64_t sequence) {
        const auto it = items_.find(sequence);
        return it != items_.end() && it->second.number != 0 ? it : items_.end();
    };
    for (const std::uint64_t sequence : answer.held) {
        const auto it = under_way(sequence);
        if (it == items_.end()) continue;
        note_arrival(*it, echo == 0, now);
        set_held(*it, true);
    }
    std::vector<std::uint64_t> successors;
    for (const std::uint64_t sequence : answer.reached) {
        const auto it = under_way(sequence);
        if (it == items_.end()) continue;
        note_arrival(*it, echo == 0, now);
        if (it->second.tries > 1) successors.push_back(it->second.next);
        remove(it, now);
        changes_.reached.push_back(sequence);
        if (sequence >= reported_from_) causal_lost_ = 0;
    }
    for (const std::uint64_t sequence : successors) doubt_held_from(sequence);
    for (const std::uint64_t sequence : answer.refused) {
        if (const auto it = under_way(sequence); it != items_.end())
            give_up(it, loss::refused, now);
    }
    return tick(now);
}

// ---- incarnations ------------------------------------------------------------------------------

/// Returns whether it is new. It has then accepted none of the messages.
bool reliable_sender::enter_incarnation(std::uint64_t incarnation, time_point now) {
    if (incarnation <= incarnation_) return false;
    last_answer_ = std::max(last_answer_, now);
    const bool restarted = std::exchange(incarnation_, incarnation) != 0;
    while (restarted && !causal_.empty())
        give_up(items_.find(*causal_.begin()), loss::destination_restarted, now);
    causal_lost_ = 0;
    resend_all(now);
    return true;
}

reliable_sender::changes reliable_sender::reconnected(std::uint64_t incarnation, time_point now,
                                                      bool is_relayed) {
    if (!enter_incarnation(incarnation, now) && (incarnation == 0 || incarnation == incarnation_)) {
        last_answer_ = now;
        if (is_relayed) {
            reset_waits(now);
        } else {
            resend_all(now);
        }
    }
    return tick(now);
}

reliable_sender::changes reliable_sender::destination_started(std::uint64_t incarnation,
                                                              time_point now) {
    (void)enter_incarnation(incarnation, now);
    return tick(now);
}

reliable_sender::changes reliable_sender::send_all(time_point now) {
    resend_all(now);
    return tick(now);
}

}  // namespace partita::detail
