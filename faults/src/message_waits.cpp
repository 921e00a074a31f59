#include <partita/faults/kind.hpp>
#include <partita/faults/message_waits.hpp>

#include <algorithm>
#include <string>
#include <utility>

#include <partita/faults/nemesis.hpp>
#include <partita/runtime/channel_options.hpp>
#include <partita/text/list.hpp>

#include "event_label.hpp"

namespace partita {

void message_waits::offer(const fault_plan& plan) {
    plan_ = &plan;
    delays_allowed_ = plan.reverses(fault_kind::delay) || plan.allows(fault_kind::local_order);
}

event_label message_waits::waiting_message::label() const {
    if (is_local()) return label_of_local(*message, local_ordinal);
    event_label event = label_of(*message);
    event.copy_number = copy_number;
    return event;
}

bool message_waits::admits(envelope_ptr& message, std::uint64_t lane) {
    return admits({.message = std::move(message), .node = {}, .id = {}, .lane = lane}, message);
}

bool message_waits::admits_local(envelope_ptr& message, std::uint64_t ordinal) {
    // Timers fire in the order of their deadlines, and writes end in the order of their start.
    const std::string_view source = is_timer_of_actor(*message) ? "timers"
                                    : message->is_timer         ? "writes"
                                                                : "itself";
    const std::uint64_t lane = name_hash(source) ^ message->channel.hash;
    return admits({.message = std::move(message),
                   .node = {},
                   .id = {},
                   .lane = lane,
                   .local_ordinal = ordinal},
                  message);
}

bool message_waits::admits(waiting_message&& arrival, envelope_ptr& admitted) {
    const envelope& content = *arrival.message;
    const std::uint64_t lane = arrival.lane;
    arrival.node = content.destination.node;
    if (content.is_copy) arrival.copy_number = ++copies_.insert(message_site(content).value).value;
    arrival.id = id_of(arrival.label());
    arrival.arrival = ++arrivals_;
    const bool is_behind = std::ranges::any_of(waiting_, [&](const waiting_message& each) {
        return !each.alone && each.node == arrival.node && each.lane == lane;
    });
    if (!is_behind && !waits(arrival)) {
        overtake(arrival);
        admitted = std::move(arrival.message);
        return true;
    }
    environment_.events->record({event_kind::delay, environment_.now(), arrival.node,
                                 content.source, &content, content.cause, "held"});
    arrival.has_waited = true;
    // This is no event, but it makes the earlier waits last longer.
    const auto is_earlier = [&](const waiting_message& each) {
        return each.condition == waits_for::chooser && each.since < environment_.now();
    };
    if (delays_allowed_ && std::ranges::any_of(waiting_, is_earlier))
        arrival.progress = ++progress_;
    if (is_behind) {
        if (environment_.arrivals != nullptr) environment_.arrivals->queued(content);
        queues_[{content.destination.node, lane}].push_back(std::move(arrival));
    } else {
        waiting_.push_back(std::move(arrival));
    }
    return false;
}

envelope_ptr message_waits::take_next(node_id node) {
    for (std::size_t index = 0; index < waiting_.size(); ++index) {
        waiting_message& each = waiting_[index];
        if (each.node != node) continue;
        const bool blocked_lane = !each.alone;
        const std::uint64_t lane = each.lane;
        if (waits(each)) {
            if (blocked_lane && each.alone) advance(node, lane);
            continue;
        }
        if (each.needs_overtake) waited_in_vain(node);
        if (each.condition == waits_for::count) name(each, to_text(each.last_event));
        // A long wait counts as an active fault, and properties may ask when the last one ended.
        if (each.condition != waits_for::lane &&
            environment_.now() - each.since >= std::chrono::seconds(5)) {
            const std::string text = "release " + to_text(each.label());
            environment_.events->record(
                {event_kind::fault, environment_.now(), node, {}, nullptr, {}, text});
        }
        last_release_ = environment_.now();
        overtake(each);
        envelope_ptr message = std::move(each.message);
        waiting_.erase(waiting_.begin() + static_cast<std::ptrdiff_t>(index));
        if (blocked_lane) advance(node, lane);
        return message;
    }
    return nullptr;
}

void message_waits::cancel(timer_id timer) {
    if (locals_ == 0) return;
    const auto is_timer = [&](const waiting_message& each) {
        return each.is_local() && each.message->timer == timer;
    };
    const auto match = std::ranges::find_if(waiting_, is_timer);
    if (match == waiting_.end()) {
        for (auto& [lane, queue] : queues_) queue.remove_if(is_timer);
        return;
    }
    if (match->condition == waits_for::count && match->events != 0)
        name(*match, to_text(match->last_event));
    const node_id node = match->node;
    const std::uint64_t lane = match->lane;
    waiting_.erase(match);
    advance(node, lane);
    wake(node);
}

/// Moves the next queued message to the front of its lane.
void message_waits::advance(node_id node, std::uint64_t lane) {
    const auto queue = queues_.find({node, lane});
    if (queue == queues_.end() || queue->second.empty()) return;
    waiting_message& next = queue->second.front();
    const auto position =
        std::ranges::upper_bound(waiting_, next.arrival, {}, &waiting_message::arrival);
    waiting_.insert(position, std::move(next));
    queue->second.pop_front();
}

void message_waits::overtake(const waiting_message& entry) {
    for (waiting_message& each : waiting_) {
        if (&each == &entry) break;
        if (each.node == entry.node && each.lane == entry.lane) each.needs_overtake = false;
    }
}

bool message_waits::waits(waiting_message& entry) {
    if (entry.condition == waits_for::lane) {
        const action_id answer = choose(entry);
        if (!answer) return false;
        begin(entry, answer);
    }
    if (entry.condition == waits_for::nothing) return false;
    if (entry.condition == waits_for::event || entry.events < entry.events_min) return true;
    return entry.condition == waits_for::chooser && choose(entry);
}

action_id message_waits::choose(waiting_message& entry) {
    const envelope& message = *entry.message;
    std::array<action_id, 2> actions;
    std::size_t count = 0;
    if (plan_ != nullptr && may_begin_ && plan_->covers(entry.node) &&
        (plan_->membership || message.channel.hash != membership_channel.hash)) {
        const bool is_first = entry.condition == waits_for::lane;
        for (const action_id each : {wait_for_event, let_overtake, wait_longer}) {
            if (is_first != (each == wait_longer) && permits(entry, each)) actions[count++] = each;
        }
    }
    const std::span alternatives(actions.data(), count);
    const lazy_site question(arrival_of(entry.id, entry.events),
                             entry.is_local() ? entry.local_ordinal : message.ordinal,
                             [&] { return to_text(entry.label()); });
    const action_id answer = may_begin_ ? chooser_->choose(question, alternatives) : action_id{};
    if (environment_.arrivals != nullptr) {
        environment_.arrivals->ready({.message = message,
                                      .id = entry.id,
                                      .lane = entry.lane,
                                      .question = question.id,
                                      .alternatives = alternatives,
                                      .has_waited = entry.has_waited,
                                      .waits = static_cast<bool>(answer)});
    }
    entry.events_min = entry.events + 1;
    entry.progress = progress_;
    entry.all_events = all_events_;
    return answer;
}

void message_waits::begin(waiting_message& entry, action_id answer) {
    const site_action* const action = actions_.find(answer);
    entry.alone =
        action == nullptr ? answer == let_overtake : action->kind == fault_kind::reordering;
    if (action == nullptr) {
        entry.condition = waits_for::chooser;
        entry.needs_overtake = entry.alone && permits(wait_for_event);
    } else if (action->arguments.bit) {
        entry.events_min = *action->arguments.bit;
        entry.condition = entry.events_min == 0 ? waits_for::nothing : waits_for::count;
    } else {
        entry.until = action->arguments.message;
        const node_id* const node = past_.find(entry.until.value);
        const bool is_past = node != nullptr && (*node == entry.node || environment_.wake);
        entry.condition = is_past ? waits_for::nothing : waits_for::event;
    }
    entry.since = environment_.now();
    ++(entry.is_local() ? locals_ : entry.alone ? reorders_ : holds_);
}

void message_waits::happened(const event_label& event) {
    ++all_events_;
    if (delays_allowed_ || event.kind == event_kind::fire || event.kind == event_kind::invoke)
        ++progress_;
    site_id id;
    if (actions_.names_events()) {
        id = id_of(event);
        past_.insert(id.value).value = event.node;
    }
    for (waiting_message& each : waiting_) {
        const bool is_here = each.node == event.node;
        // A real node knows only its own events.
        if (each.condition == waits_for::event && each.until == id &&
            (is_here || environment_.wake)) {
            each.condition = waits_for::nothing;
            wake(each.node);
        }
        if (!is_here || each.condition == waits_for::lane) continue;
        ++each.events;
        each.last_event = event;
        if (event.kind == event_kind::fire) pass_timer(each, each.node);
        wake(each.node);
    }
}

void message_waits::lose(node_id node) {
    const auto drop = [&](const waiting_message& each) {
        if (each.node != node) return false;
        // An earlier crash loses the message too, but not those that were sent in the meantime.
        const bool is_later =
            each.all_events != all_events_ && (delays_allowed_ || each.alone || each.is_local());
        const bool is_unchanged =
            (each.events < each.events_min && !is_later) || each.needs_overtake;
        if (each.condition == waits_for::chooser && is_unchanged) waited_in_vain(node);
        if (each.is_local()) return true;  // the trace never shows that these are lost
        const envelope& message = *each.message;
        environment_.events->record({event_kind::drop, environment_.now(), node,
                                     message.destination, &message, message.cause, "node crashed"});
        return true;
    };
    std::erase_if(waiting_, drop);
    for (auto& [lane, queue] : queues_)
        if (lane.first == node) queue.remove_if(drop);
}

bool message_waits::end_oldest(node_id node) {
    constexpr site_id quiet = site_hasher{}.word("quiet").id();
    for (waiting_message& each : waiting_) {
        if (each.condition == waits_for::lane || each.condition == waits_for::nothing) continue;
        if (node != node_id{} && each.node != node) continue;
        if (!expects_steps_ || each.until == quiet) {
            end(each);
            return true;
        }
        each.passed_quiet = true;
    }
    return false;
}

bool message_waits::end_all() {
    bool any = false;
    while (end_oldest()) any = true;
    return any;
}

/// Ends a wait without an event of its node. The execution is new if others made progress.
void message_waits::end(waiting_message& entry) {
    if (entry.condition == waits_for::chooser && entry.progress == progress_) waited_in_vain({});
    pass_timer(entry, {});
    if (entry.condition == waits_for::count && !entry.passed_quiet) name(entry, "quiet");
    entry.condition = waits_for::nothing;
    wake(entry.node);
}

/// From here on the wait counts as a delay, not as an order.
void message_waits::pass_timer(waiting_message& entry, node_id cause) {
    if (entry.condition != waits_for::chooser || entry.is_local()) return;
    if (std::exchange(entry.passed_timer, true)) return;
    const bool may_delay = permits_delay();
    entry.needs_overtake = entry.needs_overtake && may_delay;
    if (entry.alone) return;
    ++delays_;
    if (!may_delay) waited_in_vain(cause);
}

std::uint64_t message_waits::bound_of(fault_kind kind) const {
    return plan_ != nullptr && plan_->reverses(kind) ? plan_->most_of(kind) : 0;
}

/// The waits of local messages beyond the bound of their own kind count as delays.
std::uint64_t message_waits::local_delays() const {
    // Without an offer of such waits, they are those of the base schedule.
    if (plan_ == nullptr || !plan_->includes(fault_kind::local_order)) return 0;
    return locals_ - std::min(locals_, bound_of(fault_kind::local_order));
}

bool message_waits::permits_delay() const {
    return delays_ + local_delays() < bound_of(fault_kind::delay);
}

bool message_waits::permits(const waiting_message& entry, action_id action) const {
    if (!entry.is_local() || action == wait_longer) return permits(action);
    // The kernel of a program runs all its timers from one timer of its actor.
    if (action == let_overtake || environment_.has_programs) return false;
    return locals_ < bound_of(fault_kind::local_order) || (permits_delay() && permits(action));
}

bool message_waits::permits(action_id action) const {
    if (action == let_overtake) return reorders_ < bound_of(fault_kind::reordering);
    return action == wait_longer ||
           holds_ + local_delays() < bound_of(fault_kind::order) + bound_of(fault_kind::delay);
}

void message_waits::name(const waiting_message& entry, const std::string& event) {
    named_.push_back({entry.alone ? "reorder" : "hold", site_label(to_text(entry.label())),
                      words_in("until " + event)});
}

void message_waits::waited_in_vain(node_id cause) const {
    if (environment_.arrivals != nullptr) environment_.arrivals->waited_in_vain(cause);
}

void message_waits::wake(node_id node) const {
    if (environment_.wake) environment_.wake(node);
}

}  // namespace partita
