#include "race_log.hpp"

#include <algorithm>

#include <partita/faults/kind.hpp>
#include <partita/sim/event_groups.hpp>

namespace partita::detail {

void race_log::reset(const options& trial) {
    options_ = trial;
    may_overtake_ = trial.plan->reverses(fault_kind::reordering);
    // Delays and local waits also change the order of events at different nodes, which properties
    // can see.
    options_.is_opaque = trial.is_opaque || trial.plan->includes(fault_kind::local_order);
    is_vain_ = false;
    entries_.clear();
    first_undecided_ = 0;
    sources_.assign(trial.nodes.size(), 0);
    // Other nodes cannot distinguish a lane that waits from one whose messages are all lost.
    const bool losses_cover_waits =
        trial.plan->most_of(fault_kind::omission) == fault_plan::unbounded && !may_overtake_ &&
        !options_.is_opaque && trial.plan->skips_unobservable && trial.nodes.size() <= 64;
    contested_ = losses_cover_waits ? 0 : UINT64_MAX;
}

/// Returns the number of nodes if `node` is unknown.
std::uint32_t race_log::index_of(node_id node) const {
    return static_cast<std::uint32_t>(std::ranges::find(options_.nodes, node) -
                                      options_.nodes.begin());
}

race_log::entry& race_log::add(entry_kind kind, node_id node) {
    entry& item = entries_.emplace_back();
    item.kind = kind;
    item.node = index_of(node);
    item.trace_size = options_.world->trace().size();
    item.time = options_.world->now();
    if (kind == entry_kind::wait || kind == entry_kind::deviation)
        first_undecided_ = static_cast<std::uint32_t>(entries_.size());
    return item;
}

void race_log::add_source(node_id node, std::uint64_t source) {
    if (contested_ == UINT64_MAX) return;
    const std::uint32_t index = index_of(node);
    if (index == sources_.size()) return;
    if (sources_[index] == 0) sources_[index] = source;
    if (sources_[index] != source) contested_ |= std::uint64_t{1} << index;
}

event_id race_log::record(const trace_event& event) {
    if (event.kind == event_kind::send) {
        const envelope& message = *event.message;
        add_source(message.destination.node,
                   mix_bits(event.node.bits() ^ message.channel.hash) + message.partition_key);
    } else if (event.kind == event_kind::respond) {
        add(entry_kind::response, event.node);
    } else if (is_one_of(event.kind, event_kind::fault, event_kind::restart, event_kind::resume,
                         event_kind::failure)) {
        add(entry_kind::global, event.node);
    }
    return options_.next != nullptr ? options_.next->record(event) : event_id{};
}

/// A message that waited is enabled by the next event of its node, any other by its predecessor in
/// the lane. Requires: `message` is the last entry.
std::uint32_t race_log::enabler_of(const entry& message) const {
    std::uint32_t next_event = none;
    for (auto index = static_cast<std::uint32_t>(entries_.size() - 1); index-- > 0;) {
        const entry& each = entries_[index];
        if (each.node != message.node || each.kind == entry_kind::queued) continue;
        if (each.id == message.id) return next_event;
        // A late copy, or a message that is late by a fixed time, can follow one sent later.
        if (each.lane == message.lane && !may_overtake_ && each.send_event <= message.send_event)
            return index;
        if (each.kind != entry_kind::wait) next_event = index;
    }
    return none;
}

void race_log::ready(const ready_message& arrival) {
    const envelope& message = arrival.message;
    const node_id node = message.destination.node;
    entry& item = add(arrival.waits ? entry_kind::wait : entry_kind::message, node);
    std::ranges::copy(arrival.alternatives, item.alternatives.begin());
    item.id = arrival.id;
    item.question = arrival.question;
    item.has_waited = arrival.has_waited;
    item.lane = arrival.lane;
    item.is_opaque = options_.is_opaque || options_.faults->may_affect_nodes();
    if (item.is_opaque) {
        contested_ = UINT64_MAX;
        return;
    }
    item.source = index_of(message.source.node);
    item.send_event = message.cause.value;
    item.enabler = enabler_of(item);
    item.timers = options_.world->timers_of(node);
    if (options_.copies == nullptr || message.delivery) return;
    item.state = options_.copies->state_of(*options_.world->find(node), message.destination);
    if (item.state != 0) item.content = options_.copies->keep(message);
}

void race_log::queued(const envelope& message) {
    entry& item = add(entry_kind::queued, message.destination.node);
    item.source = index_of(message.source.node);
    item.send_event = message.cause.value;
}

void race_log::happened(const event_label& event, event_id cause) {
    entry& item = add(event.kind == event_kind::fire     ? entry_kind::timer
                      : event.kind == event_kind::local  ? entry_kind::message
                      : event.kind == event_kind::invoke ? entry_kind::command
                                                         : entry_kind::global,
                      event.node);
    item.source = item.node;
    item.send_event = cause.value;
    if (event.kind != event_kind::fire) add_source(event.node, 1);
}

void race_log::waited_in_vain(node_id cause) {
    if (std::exchange(is_vain_, true)) return;
    const time_point now = add(entry_kind::vain, cause).time;
    options_.faults->stop_offers();
    options_.world->events().record(
        {event_kind::bound, now, options_.nodes.front(), {}, nullptr, {}, "wait in vain"});
}

/// Whether waiting messages were reconsidered because of this arrival, and not 1 ns later.
bool race_log::follows_release(std::uint32_t arrival) const {
    const entry& last = entries_[arrival];
    for (std::uint32_t index = arrival; index-- > 0;) {
        if (entries_[index].node != last.node || entries_[index].time != last.time) break;
        if (entries_[index].has_waited) return true;
    }
    return false;
}

/// Whether a deviation at this entry, or at the send of its message, could lead to another rival.
/// After the first rival it would be too late to let the message wait: the search would not return
/// to the choices in between. Requires: the entry is not in the future of the message.
bool race_log::may_add_rival(const entry& later) const {
    return first_rival_ != none &&
           (future_[later.node] == none || later.send_event > entries_[first_rival_].trace_size);
}

/// Whether a later entry connects the future of the message with the rest of the trial. If the
/// entry belongs to that future, adds it to future_.
bool race_log::interferes(const entry& message, std::uint32_t index) {
    const entry& later = entries_[index];
    const std::uint32_t reached = future_[later.node];
    switch (later.kind) {
        case entry_kind::global:
            return true;
        case entry_kind::timer:  // was pending when its node was reached, or is in the future
            return false;
        case entry_kind::response:
            has_responded_ = has_responded_ || reached != none;
            return false;
        case entry_kind::command:
            return has_responded_ || reached != none;
        case entry_kind::deviation:
            return reached != none;
        case entry_kind::vain:
            return reached != none || (may_overtake_ && later.node != options_.nodes.size());
        case entry_kind::queued:
        case entry_kind::message:
        case entry_kind::wait:
            break;
    }
    const std::uint32_t origin = future_[later.source];
    const bool is_consequence = origin != none && later.send_event > entries_[origin].trace_size;
    if (later.is_opaque || (is_consequence && reached == none && follows_release(index)))
        return true;
    if (!is_consequence && may_add_rival(later)) return true;
    if (later.kind == entry_kind::queued) return false;
    if (later.kind == entry_kind::wait) return is_consequence || reached != none;
    if (reached == none) {
        if (!is_consequence) return false;
        future_[later.node] = index;
        const time_point timer = std::min(later.timers.actors, later.timers.runtime);
        return timer != time_point::max() && timer <= deadline_;
    }
    if (is_consequence) return false;
    const bool is_blocked = later.enabler != none && later.enabler >= reached;
    if (later.node != message.node) return !is_blocked;
    has_followers_ = has_followers_ || later.lane == message.lane;
    if (later.lane == message.lane && !may_overtake_) return false;
    rivals_.push_back(later.content);
    if (!may_overtake_) rival_lanes_.push_back(later.lane);
    if (!is_blocked && first_rival_ == none) first_rival_ = index;
    return !is_blocked && (message.content == nullptr || later.content == nullptr);
}

race_log::finding race_log::examine(std::uint32_t index) {
    const entry& message = entries_[index];
    // An earlier trial shared the prefix up to the last decision and already offered this wait.
    const auto race_at = [this](std::uint32_t position) {
        return position < first_undecided_ ? finding::closed : finding::races;
    };
    if (message.is_opaque || (may_overtake_ && message.timers.any) ||
        message.timers.runtime != time_point::max())
        return race_at(index);
    deadline_ = message.timers.actors;
    future_.assign(options_.nodes.size() + 1, none);
    future_[message.node] = index;
    rivals_.clear();
    rival_lanes_.clear();
    first_rival_ = none;
    has_responded_ = false;
    has_followers_ = false;
    for (std::uint32_t position = index + 1; position < entries_.size(); ++position) {
        if (entries_[position].time > deadline_) {
            if (position < first_undecided_) return finding::closed;
            break;
        }
        if (interferes(message, position)) return race_at(position);
        if (entries_[position].kind == entry_kind::vain) break;
    }
    if (first_rival_ == none) return finding::no_race;
    // A longer wait holds the followers at no cost. Their own wait would be one more deviation.
    if (has_followers_ && message.alternatives.front() == wait_longer) return finding::races;
    const rehearsal::competition rivals{
        .others = rivals_, .lanes = rival_lanes_, .has_followers = has_followers_};
    const bool commutes = std::ranges::count(rivals_, nullptr) == 0 &&
                          options_.copies->commutes(message.state, *message.content, rivals);
    return commutes ? finding::commutes : finding::races;
}

void race_log::report(trial_report& report) {
    if (!options_.world->is_idle()) add(entry_kind::global, {});  // more could have happened
    report.vain = is_vain_;
    if (is_vain_) {
        report.verdict = verdict::inconclusive;
        report.violation.reset();
    }
    report.contested = contested_;
    for (std::uint32_t index = 0; index < entries_.size(); ++index) {
        const entry& each = entries_[index];
        if (each.kind != entry_kind::message || !each.alternatives.front()) continue;
        const finding result = examine(index);
        if (result == finding::closed) continue;
        const bool races = result == finding::races;
        const bool is_earlier = index < first_undecided_;
        const auto node = static_cast<std::uint8_t>(each.node % 64);
        if (races && !is_earlier && (contested_ >> node & 1) != 0) continue;
        if (result == finding::commutes && !is_earlier) ++report.commuting;
        for (const action_id action : each.alternatives) {
            if (!action) continue;
            const decision wait{each.question, action};
            if (!races && !is_earlier) std::erase(report.offers, wait);
            if (!options_.faults->waits().permits(action)) continue;
            report.waits.push_back({.decision = wait,
                                    .message = each.id,
                                    .node = node,
                                    .races = races,
                                    .is_earlier = is_earlier});
        }
    }
}

}  // namespace partita::detail
