// The sites of a trial: where the nemesis asks its chooser, and what it offers there.

#include <algorithm>
#include <string>
#include <utility>

#include <partita/faults/fault.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/node.hpp>

#include "event_label.hpp"

namespace partita {
namespace {

/// Merges the effect of one more fault into `sum`.
void add(disposition& sum, disposition&& change) {
    sum.dropped = sum.dropped || change.dropped;
    sum.delay += change.delay;
    sum.copies += change.copies;
    sum.copies_after = std::max(sum.copies_after, change.copies_after);
    if (change.ticket) sum.ticket = change.ticket;
    sum.overtakable = sum.overtakable || change.overtakable;
    if (change.rewritten) sum.rewritten = std::move(change.rewritten);
    if (!change.reason.empty()) sum.reason = change.reason;
}

/// `NODE at send|receive MESSAGE`.
auto site_at(node_id here, direction way, const envelope& message) {
    return lazy_site(node_site(here, way, message), message.ordinal, [here, way, &message] {
        return here.name() + (way == direction::send ? " at send " : " at receive ") +
               to_text(label_of(message));
    });
}

/// Whether a search puts `second` at a site that has `first`. Each pair has one order: that of a
/// stored schedule.
bool combines(const site_action& first, const site_action& second) {
    const auto has = [&](fault_kind kind) { return first.kind == kind || second.kind == kind; };
    if (first.kind == second.kind || has(fault_kind::omission)) return false;
    if (has(fault_kind::crash) && has(fault_kind::pause)) return false;
    return std::pair(first.form->verb, first.kind) < std::pair(second.form->verb, second.kind);
}

}  // namespace

void asked_sites::add(site_place place) {
    const bool is_unsynced = place == site_place::unsynced;
    add(asked_sites{.messages = place == site_place::leaving,
                    .nodes = place >= site_place::node && place <= site_place::moment,
                    .arrivals = place == site_place::arriving,
                    .disks = place >= site_place::node && !is_unsynced,
                    .unsynced = is_unsynced});
}

void asked_sites::add(const asked_sites& other) {
    messages = messages || other.messages;
    arrivals = arrivals || other.arrivals;
    nodes = nodes || other.nodes;
    disks = disks || other.disks;
    unsynced = unsynced || other.unsynced;
}

asked_sites asked_sites::of(std::span<const decision> decisions, const action_table& actions) {
    asked_sites sites;
    for (const decision& each : decisions) {
        // Only a search's holds are not in the table.
        const site_action* const action = actions.find(each.action);
        sites.add(action == nullptr ? site_place::arriving : action->form->place);
    }
    return sites;
}

// ---- asking ------------------------------------------------------------------------------------

passing nemesis::passing_of(node_id here, direction way, const envelope& message, site_id site) {
    return {here, way, message, site, random_, rewrites_, active_, settling_, outside_.now()};
}

bool nemesis::may_affect(const passing& context, bool at_node) const {
    if (context.message.channel.hash == membership_channel.hash && !plan_->membership) return false;
    if (at_node) return plan_->covers(context.here);
    return plan_->covers(context.message.source.node) ||
           plan_->covers(context.message.destination.node);
}

/// Returns the nodes that the action makes faulty. Valid until the next call.
std::span<const node_id> nemesis::affected_by(const site_action& action, const passing& context) {
    if (!action.form->at_node() || !row_of(action.kind).makes_faulty) return {};
    if (action.arguments.groups.empty()) return {&context.here, 1};
    targets_ = action.arguments.groups.front();
    targets_.push_back(context.here);
    return targets_;
}

/// Whether an action for `place` applies `here`. Node faults also apply at disk operations.
static bool applies_at(site_place here, site_place place) {
    const bool at_disk = here == site_place::disk || here == site_place::writing;
    return place == here || (at_disk && place >= site_place::node && place < here) ||
           (here == site_place::node && place >= here && place <= site_place::moment) ||
           (here == site_place::node_end && place == site_place::moment);
}

/// A fault of a message for a node that is down has no effect. A crash has the same effect as at
/// the previous site of its node, if no time has passed and nothing observable has happened.
bool nemesis::is_unobservable(action_id id, const site_action& action, const passing& context) {
    if (outside_.observable == nullptr || action.arguments.time != duration{0}) return false;
    if (!action.form->at_node())
        return !context.message.is_letter && nodes_.is_crashed(context.message.link_to);
    if (action.kind != fault_kind::crash || !waits_.empty()) return false;
    // These are in the trace before they are done.
    const bool is_recorded =
        context.operation != nullptr || (context.is_sent() && context.message.ordinal != 0);
    const std::uint64_t moment = mix_bits(*outside_.observable + (is_recorded ? 1 : 2)) +
                                 static_cast<std::uint64_t>(context.now.time_since_epoch().count());
    return std::exchange(last_offers_.insert(id.value ^ context.here.bits()).value, moment) ==
           moment;
}

/// Lists what the plan allows at a site, on top of what was chosen there.
void nemesis::permit(const passing& context, site_place here,
                     std::span<const site_action* const> answers) {
    for (const auto& alternative : alternatives_) {
        const site_action& action = *alternative.second;
        const auto precedes = [&](const site_action* each) { return combines(*each, action); };
        if (!applies_at(here, action.form->place) ||
            (!restarts_offered_ && action.form->place == site_place::moment) ||
            !std::ranges::all_of(answers, precedes) ||
            !budget_.permits(action.kind, affected_by(action, context)) ||
            !action.form->fits(action.arguments, context))
            continue;
        // In the settle phase a partition loses one message, as an omission does.
        if (!answers.empty() && settling_ && action.kind == fault_kind::partition) continue;
        if (answers.empty() && is_unobservable(alternative.first, action, context)) {
            ++unobservable_;
        } else {
            permitted_.push_back(alternative.first);
        }
    }
}

/// Calls the chooser until it has no more answers, and adds their effects to `sum`.
void nemesis::decide(const site& point, const passing& context, site_place here, disposition& sum) {
    const bool at_node = here >= site_place::node;
    const bool offers = !sum.dropped && !alternatives_.empty() && may_affect(context, at_node);
    // Collect all answers first: applying one may reach other sites.
    std::vector<const site_action*> answers;
    for (;;) {
        permitted_.clear();
        if (offers) permit(context, here, answers);
        const action_id answer = chooser_->choose(point, permitted_);
        if (!answer) break;
        const site_action* const action = actions_.find(answer);
        if (action == nullptr) continue;
        answers.push_back(action);
        budget_.take(action->kind, affected_by(*action, context));
        unobservable_ = 0;
        if (outside_.arrivals != nullptr) outside_.arrivals->deviated(context.here);
    }
    if (answers.empty()) return;
    const bool was_up = at_node && outside_.control->is_up(context.here);
    for (const site_action* const action : answers) {
        const bool stops = action->kind == fault_kind::crash || action->kind == fault_kind::pause;
        const bool is_up = stops ? outside_.control->is_up(context.here) : was_up;
        const bool possible = here == site_place::unsynced || returns_when_quiet(context.here) ||
                              (at_node ? is_up : !sum.dropped);
        if (!possible) continue;
        const bool outer = std::exchange(acting_, true);
        add(sum, action->form->act(action->arguments, context, *this));
        acting_ = outer;
    }
}

void nemesis::decide(const site& point, const passing& context, site_place here) {
    disposition ignored;
    decide(point, context, here, ignored);
}

// ---- messages ----------------------------------------------------------------------------------

disposition nemesis::lasting(const passing& context) {
    disposition sum;
    for (const read_fault& each : active_) {
        const auto* const effect = std::get_if<on_messages>(&each.form->effect);
        if (effect == nullptr) continue;
        disposition change = effect->alter(each.arguments, context);
        if (change.dropped) return change;
        add(sum, std::move(change));
    }
    return sum;
}

disposition nemesis::answer(node_id here, direction way, const envelope& message) {
    // A message has sites only at its endpoints, not at relays.
    const bool sent_here = way == direction::send && message.relays == 0;
    const bool arrives = way == direction::receive && here == message.destination.node;
    disposition sum;
    if ((sent_here || arrives) && !message.is_copy && sites_.nodes) {
        const auto point = site_at(here, way, message);
        decide(point, passing_of(here, way, message, point.id), site_place::node, sum);
        if (sum.dropped) return sum;
    }
    if (!active_.empty())
        add(sum, lasting({here, way, message, {}, random_, rewrites_, active_, settling_}));
    if (sent_here && !message.is_copy && sites_.nodes && outside_.wake)
        choose_between_sent_to(message);
    if (sent_here && sites_.messages) {
        const lazy_site point(message_site(message), message.ordinal,
                              [&] { return to_text(label_of(message)); });
        // Any other fault of a message that is lost already would be the same execution.
        decide(point, {here, way, message, point.id, random_, rewrites_, active_, settling_},
               site_place::leaving, sum);
    }
    if (arrives && !sum.dropped && (sites_.nodes || sites_.arrivals)) happened(label_of(message));
    if (!sum.dropped && nodes_.any_stalled()) {
        const duration stall_time = nodes_.stalled_for(here);
        if (stall_time > duration{0}) add(sum, disposition::hold(stall_time, "paused"));
    }
    return sum;
}

bool nemesis::admits(envelope_ptr& message, std::uint64_t lane) {
    return !sites_.arrivals || waits_.admits(message, lane);
}

/// A node may crash between two messages sent to it, and restart to receive the second.
void nemesis::choose_between_sent_to(const envelope& message) {
    const node_id target = message.destination.node;
    if (outside_.find(target) == nullptr && !returns_when_quiet(target)) return;
    if (std::ranges::find(sent_to_, target) == sent_to_.end()) return sent_to_.push_back(target);
    choose_at_moment(target, site_at(target, direction::send, message), message);
}

// ---- other events ------------------------------------------------------------------------------

event_label nemesis::numbered(event_label event) {
    // A search over orders only counts events.
    if (!sites_.nodes && outside_.arrivals != nullptr && !actions_.names_events()) return event;
    const std::uint64_t key = mix_bits(event.node.bits() ^ mix_bits(event.other.bits())) +
                              (event.type == nullptr ? 0 : event.type->hash) +
                              static_cast<std::uint64_t>(event.kind);
    auto count = std::ranges::lower_bound(ordinals_, key, {}, &event_counts::value_type::first);
    if (count == ordinals_.end() || count->first != key) count = ordinals_.emplace(count, key, 0);
    event.ordinal = ++count->second;
    return event;
}

void nemesis::happened(const event_label& event, event_id cause) {
    if (sites_.nodes) event_ = event;
    if (outside_.arrivals != nullptr && event.kind != event_kind::deliver)
        outside_.arrivals->happened(event, cause);
    if (sites_.arrivals) waits_.happened(event);
}

void nemesis::at_timer(node_id here, const envelope& timer) {
    if ((!sites_.nodes && !sites_.arrivals) || !is_timer_of_actor(timer)) return;
    const event_label event = numbered(
        {.kind = event_kind::fire, .node = here, .channel = timer.channel, .type = timer.type});
    if (sites_.nodes) {
        const lazy_site point(id_of(event), event.ordinal, [&] { return to_text(event); });
        decide(point, passing_of(here, direction::receive, timer, point.id), site_place::node);
        if (!outside_.control->is_up(here)) return;
    }
    happened(event);
    if (nodes_.stalled_for(here) > duration{0}) event_.reset();  // it is not handled yet
}

void nemesis::before_local(const envelope& message) {
    const node_id here = message.destination.node;
    if (!outside_.wake) at_timer(here, message);
    if (message.is_timer && message.type != &message_type_of<written>) return;
    happened(numbered({.kind = event_kind::local, .node = here, .type = message.type}),
             message.cause);
}

void nemesis::at_peer(node_id here, node_id peer) {
    last_offers_.clear();  // observable but not traced: connected peers detect a crash
    if (sites_.nodes || sites_.arrivals)
        happened(numbered({.kind = event_kind::arrive, .node = here, .other = peer}));
}

void nemesis::after_command(node_id here, std::uint64_t number) {
    if (!sites_.nodes && !sites_.arrivals) return;
    happened({.kind = event_kind::invoke, .node = here, .ordinal = number});
    after_event();
    handled(here);
}

void nemesis::handled(node_id here) {
    if (outside_.wake) return;
    after_event();
    while (envelope_ptr next = waits_.take_next(here)) {
        static_cast<running_node*>(outside_.find(here))->deliver_admitted(std::move(next));
        after_event();
    }
}

void nemesis::after_event() {
    sent_to_.clear();
    if (!event_) return;
    const event_label event = *std::exchange(event_, std::nullopt);
    const envelope none{};
    const auto choose_at = [&](node_id id) {
        constexpr std::uint64_t after = site_hasher::hash_of("after");
        const lazy_site point(id_of(event, site_hasher{}.hashed(word_of(id)).hashed(after)),
                              event.ordinal,
                              [&] { return id.name() + " after " + to_text(event); });
        choose_at_moment(id, point, none);
    };
    if (!outside_.after_others) return choose_at(event.node);
    // The progress of other nodes at the time of a restart matters.
    for (const node_id each : outside_.control->nodes()) choose_at(each);
}

void nemesis::choose_at_moment(node_id target, const site& point, const envelope& message) {
    if (!outside_.control->is_up(target) && !returns_when_quiet(target)) return;
    decide(point, passing_of(target, direction::send, message, point.id), site_place::moment);
}

/// The only fault that can affect a batch in progress is a crash of its node.
static bool finishes_batch(const disk_operation& operation) {
    return operation.file.empty() && operation.verb == disk_verb::sync;
}

void nemesis::at_disk(node_id here, disk_operation& operation) {
    if (finishes_batch(operation)) {
        if (sites_.nodes) choose_at_disk(here, operation);
        return;
    }
    for (const read_fault& each : active_) {
        const auto* const effect = std::get_if<on_disk>(&each.form->effect);
        if (effect != nullptr && each.arguments.node == here)
            effect->alter(each.arguments, operation);
    }
    if (operation.unsynced ? sites_.unsynced : sites_.disks) choose_at_disk(here, operation);
    if (!operation.awaited || operation.unsynced) return;
    const duration stall_time = nodes_.stalled_for(here);
    const duration time = std::max(operation.delay, stall_time);
    node* const target = time > duration{0} ? outside_.find(here) : nullptr;
    if (target == nullptr || target->delay_fiber(time) || operation.delay <= stall_time) return;
    // A handler cannot be suspended, so stall the whole node.
    stall(here, operation.delay);
    resume_after(here, operation.delay);
}

void nemesis::choose_at_disk(node_id here, disk_operation& operation) {
    const site_place place = operation.unsynced                   ? site_place::unsynced
                             : finishes_batch(operation)          ? site_place::node_end
                             : operation.verb == disk_verb::write ? site_place::writing
                                                                  : site_place::disk;
    const std::string label = here.name() + " at " + label_of(operation);
    const site_id id = site_id_of(label);
    const lazy_site point(operation.unsynced ? unsynced_of(id) : id, operation.ordinal,
                          [&] { return label; });
    const envelope none{};
    decide(point,
           {here, direction::send, none, point.id, random_, rewrites_, active_, settling_,
            outside_.now(), &operation},
           place);
}

void nemesis::choose_between_events(const std::string& event, std::uint64_t ordinal) {
    for (const node_id here : outside_.control->nodes()) {
        if (!outside_.control->is_up(here)) continue;
        const std::string label = here.name() + " at " + event + " #" + std::to_string(ordinal);
        const lazy_site point(site_id_of(label), ordinal, [&] { return label; });
        const envelope none{};
        decide(point, passing_of(here, direction::send, none, point.id), site_place::node_end);
    }
}

/// Visits the final site of each running node. Returns true if one crashed.
bool nemesis::choose_at_end() {
    if (!settling_ || !sites_.nodes || std::exchange(ended_, true)) return false;
    const std::uint64_t old_crashes = nodes_.crash_count();
    restarts_offered_ = false;  // nothing happened since the last event
    choose_between_events("end", 1);
    restarts_offered_ = true;
    return nodes_.crash_count() != old_crashes;
}

duration nemesis::before_command(std::uint64_t number) {
    waits_.allow(true);
    if (!sites_.nodes) return duration{0};
    back_at_ = outside_.now();  // the command does not wait for those that crashed before
    choose_between_events("command", number);
    return back_at_ - outside_.now();
}

}  // namespace partita
