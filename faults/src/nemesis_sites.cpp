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

/// Adds what one more fault makes of a message.
void add(disposition& sum, disposition&& one) {
    sum.dropped = sum.dropped || one.dropped;
    sum.delay += one.delay;
    sum.copies += one.copies;
    sum.copies_after = std::max(sum.copies_after, one.copies_after);
    if (one.ticket) sum.ticket = one.ticket;
    sum.overtakable = sum.overtakable || one.overtakable;
    if (one.rewritten) sum.rewritten = std::move(one.rewritten);
    if (!one.reason.empty()) sum.reason = one.reason;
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
    const bool later = place == site_place::unsynced;
    add(asked_sites{.messages = place == site_place::leaving,
                    .nodes = place >= site_place::node && place <= site_place::moment,
                    .arrivals = place == site_place::arriving,
                    .disks = place >= site_place::node && !later,
                    .unsynced = later});
}

void asked_sites::add(const asked_sites& more) {
    messages = messages || more.messages;
    arrivals = arrivals || more.arrivals;
    nodes = nodes || more.nodes;
    disks = disks || more.disks;
    unsynced = unsynced || more.unsynced;
}

asked_sites asked_sites::of(std::span<const decision> decisions, const action_table& actions) {
    asked_sites asked;
    for (const decision& each : decisions) {
        // Only a search's holds are not in the table.
        const site_action* const action = actions.find(each.action);
        asked.add(action == nullptr ? site_place::arriving : action->form->place);
    }
    return asked;
}

// ---- asking ------------------------------------------------------------------------------------

passing nemesis::passing_of(node_id here, direction way, const envelope& message, site_id site) {
    return {here, way, message, site, random_, rewrites_, active_, settling_, outside_.now()};
}

bool nemesis::may_suffer(const passing& at, bool at_node) const {
    if (at.message.channel.hash == membership_channel.hash && !plan_->membership) return false;
    if (at_node) return plan_->covers(at.here);
    return plan_->covers(at.message.source.node) || plan_->covers(at.message.destination.node);
}

/// The nodes that an action there makes faulty; good until the next call.
std::span<const node_id> nemesis::struck_by(const site_action& action, const passing& at) {
    if (!action.form->at_node() || !row_of(action.kind).makes_faulty) return {};
    if (action.arguments.groups.empty()) return {&at.here, 1};
    struck_ = action.arguments.groups.front();
    struck_.push_back(at.here);
    return struck_;
}

/// Whether that may be done there: a fault of a node also at its disk operations.
static bool is_met_at(site_place here, site_place wanted) {
    const bool at_disk = here == site_place::disk || here == site_place::writing;
    return wanted == here || (at_disk && wanted >= site_place::node && wanted < here) ||
           (here == site_place::node && wanted >= here && wanted <= site_place::moment) ||
           (here == site_place::node_end && wanted == site_place::moment);
}

/// A fault of a message for a node that is down has no effect. A crash has the same effect as at
/// the previous site of its node, if no time has passed and nothing observable has happened.
bool nemesis::is_unobservable(action_id id, const site_action& action, const passing& at) {
    if (outside_.observable == nullptr || action.arguments.time != duration{0}) return false;
    if (!action.form->at_node())
        return !at.message.is_letter && std::ranges::count(crashed_, at.message.link_to) != 0;
    if (action.kind != fault_kind::crash || !waits_.empty()) return false;
    // These are in the trace before they are done.
    const bool is_recorded = at.operation != nullptr || (at.is_sent() && at.message.ordinal != 0);
    const std::uint64_t moment = mix_bits(*outside_.observable + (is_recorded ? 1 : 2)) +
                                 static_cast<std::uint64_t>(at.now.time_since_epoch().count());
    return std::exchange(last_offers_.insert(id.value ^ at.here.bits()).value, moment) == moment;
}

/// Lists what the plan allows at a site, on top of what was chosen there.
void nemesis::permit(const passing& at, site_place here,
                     std::span<const site_action* const> chosen) {
    for (const auto& alternative : alternatives_) {
        const site_action& action = *alternative.second;
        const auto precedes = [&](const site_action* each) { return combines(*each, action); };
        if (!is_met_at(here, action.form->place) ||
            (!restarts_offered_ && action.form->place == site_place::moment) ||
            !std::ranges::all_of(chosen, precedes) ||
            !budget_.permits(action.kind, struck_by(action, at)) ||
            !action.form->fits(action.arguments, at))
            continue;
        // In the settle phase a partition loses one message, as an omission does.
        if (!chosen.empty() && settling_ && action.kind == fault_kind::partition) continue;
        if (chosen.empty() && is_unobservable(alternative.first, action, at)) {
            ++unobservable_;
        } else {
            permitted_.push_back(alternative.first);
        }
    }
}

/// Asks what is done there until the chooser has no more answers, and adds it to `sum`.
void nemesis::decide(const site& where, const passing& at, site_place here, disposition& sum) {
    const bool at_node = here >= site_place::node;
    const bool offers = !sum.dropped && !alternatives_.empty() && may_suffer(at, at_node);
    // All answers first: what they do may meet other sites.
    std::vector<const site_action*> answers;
    for (;;) {
        permitted_.clear();
        if (offers) permit(at, here, answers);
        const action_id answer = chooser_->choose(where, permitted_);
        if (!answer) break;
        const site_action* const action = actions_.find(answer);
        if (action == nullptr) continue;
        answers.push_back(action);
        budget_.take(action->kind, struck_by(*action, at));
        unobservable_ = 0;
        if (outside_.arrivals != nullptr) outside_.arrivals->deviated(at.here);
    }
    if (answers.empty()) return;
    const bool was_up = at_node && outside_.control->is_up(at.here);
    for (const site_action* const action : answers) {
        const bool stops = action->kind == fault_kind::crash || action->kind == fault_kind::pause;
        const bool is_up = stops ? outside_.control->is_up(at.here) : was_up;
        const bool possible = here == site_place::unsynced || returns_when_quiet(at.here) ||
                              (at_node ? is_up : !sum.dropped);
        if (!possible) continue;
        const bool outer = std::exchange(acting_, true);
        add(sum, action->form->act(action->arguments, at, *this));
        acting_ = outer;
    }
}

void nemesis::decide(const site& where, const passing& at, site_place here) {
    disposition ignored;
    decide(where, at, here, ignored);
}

// ---- messages ----------------------------------------------------------------------------------

disposition nemesis::lasting(const passing& at) {
    disposition sum;
    for (const read_fault& each : active_) {
        const auto* const effect = std::get_if<on_messages>(&each.form->effect);
        if (effect == nullptr) continue;
        disposition one = effect->alter(each.arguments, at);
        if (one.dropped) return one;
        add(sum, std::move(one));
    }
    return sum;
}

disposition nemesis::answer(node_id here, direction way, const envelope& message) {
    // A message has its sites at its two ends; a node that relays it meets none of them again.
    const bool sent_here = way == direction::send && message.relays == 0;
    const bool arrives = way == direction::receive && here == message.destination.node;
    disposition sum;
    if ((sent_here || arrives) && !message.is_copy && asked_.nodes) {
        const auto where = site_at(here, way, message);
        decide(where, passing_of(here, way, message, where.id), site_place::node, sum);
        if (sum.dropped) return sum;
    }
    if (!active_.empty())
        add(sum, lasting({here, way, message, {}, random_, rewrites_, active_, settling_}));
    if (sent_here && !message.is_copy && asked_.nodes && outside_.wake)
        choose_between_sent_to(message);
    if (sent_here && asked_.messages) {
        const lazy_site where(message_site(message), message.ordinal,
                              [&] { return to_text(label_of(message)); });
        // Any other fault of a message that is lost already would be the same execution.
        decide(where, {here, way, message, where.id, random_, rewrites_, active_, settling_},
               site_place::leaving, sum);
    }
    if (arrives && !sum.dropped && (asked_.nodes || asked_.arrivals)) happened(label_of(message));
    if (!sum.dropped && !stalls_.empty()) {
        const duration stalled = stalled_for(here);
        if (stalled > duration{0}) add(sum, disposition::hold(stalled, "paused"));
    }
    return sum;
}

bool nemesis::admits(envelope_ptr& message, std::uint64_t lane) {
    return !asked_.arrivals || waits_.admits(message, lane);
}

/// Between two messages for it the node may crash, and be back to receive the second.
void nemesis::choose_between_sent_to(const envelope& message) {
    const node_id there = message.destination.node;
    if (outside_.find(there) == nullptr && !returns_when_quiet(there)) return;
    if (std::ranges::find(sent_to_, there) == sent_to_.end()) return sent_to_.push_back(there);
    choose_at_moment(there, site_at(there, direction::send, message), message);
}

// ---- other events ------------------------------------------------------------------------------

event_label nemesis::numbered(event_label event) {
    // A search over orders only counts events.
    if (!asked_.nodes && outside_.arrivals != nullptr && !actions_.names_events()) return event;
    const std::uint64_t key = mix_bits(event.node.bits() ^ mix_bits(event.other.bits())) +
                              (event.type == nullptr ? 0 : event.type->hash) +
                              static_cast<std::uint64_t>(event.kind);
    auto count = std::ranges::lower_bound(ordinals_, key, {}, &event_counts::value_type::first);
    if (count == ordinals_.end() || count->first != key) count = ordinals_.emplace(count, key, 0);
    event.ordinal = ++count->second;
    return event;
}

void nemesis::happened(const event_label& event, event_id cause) {
    if (asked_.nodes) event_ = event;
    if (outside_.arrivals != nullptr && event.kind != event_kind::deliver)
        outside_.arrivals->happened(event, cause);
    if (asked_.arrivals) waits_.happened(event);
}

void nemesis::at_timer(node_id here, const envelope& timer) {
    if ((!asked_.nodes && !asked_.arrivals) || !is_timer_of_actor(timer)) return;
    const event_label event = numbered(
        {.kind = event_kind::fire, .node = here, .channel = timer.channel, .type = timer.type});
    if (asked_.nodes) {
        const lazy_site where(id_of(event), event.ordinal, [&] { return to_text(event); });
        decide(where, passing_of(here, direction::receive, timer, where.id), site_place::node);
        if (!outside_.control->is_up(here)) return;
    }
    happened(event);
    if (stalled_for(here) > duration{0}) event_.reset();  // it is not handled yet
}

void nemesis::before_local(const envelope& message) {
    const node_id here = message.destination.node;
    if (!outside_.wake) at_timer(here, message);
    if (message.is_timer && message.type != &message_type_of<written>) return;
    happened(numbered({.kind = event_kind::local, .node = here, .type = message.type}),
             message.cause);
}

void nemesis::at_peer(node_id here, node_id peer) {
    last_offers_.clear();  // observable, though in no trace: who is connected learns of a crash
    if (asked_.nodes || asked_.arrivals)
        happened(numbered({.kind = event_kind::arrive, .node = here, .other = peer}));
}

void nemesis::after_command(node_id here, std::uint64_t number) {
    if (!asked_.nodes && !asked_.arrivals) return;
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
        const lazy_site where(id_of(event, site_hasher{}.hashed(word_of(id)).hashed(after)),
                              event.ordinal,
                              [&] { return id.name() + " after " + to_text(event); });
        choose_at_moment(id, where, none);
    };
    if (!outside_.after_others) return choose_at(event.node);
    // It matters how far the others are when a node comes back.
    for (const node_id each : outside_.control->nodes()) choose_at(each);
}

void nemesis::choose_at_moment(node_id there, const site& where, const envelope& message) {
    if (!outside_.control->is_up(there) && !returns_when_quiet(there)) return;
    decide(where, passing_of(there, direction::send, message, where.id), site_place::moment);
}

/// Once a batch is under way, it can still be lost with its node, and nothing else.
static bool finishes_batch(const disk_operation& what) {
    return what.file.empty() && what.verb == disk_verb::sync;
}

void nemesis::at_disk(node_id here, disk_operation& what) {
    if (finishes_batch(what)) {
        if (asked_.nodes) choose_at_disk(here, what);
        return;
    }
    for (const read_fault& each : active_) {
        const auto* const effect = std::get_if<on_disk>(&each.form->effect);
        if (effect != nullptr && each.arguments.node == here) effect->alter(each.arguments, what);
    }
    if (what.unsynced ? asked_.unsynced : asked_.disks) choose_at_disk(here, what);
    if (!what.awaited || what.unsynced) return;
    const duration stalled = stalled_for(here);
    const duration time = std::max(what.delay, stalled);
    node* const running = time > duration{0} ? outside_.find(here) : nullptr;
    if (running == nullptr || running->delay_fiber(time) || what.delay <= stalled) return;
    // Its code cannot wait in the middle, so that all of the node does.
    stall(here, what.delay);
    inject_after(what.delay, partita::resume(here.name()));
}

void nemesis::choose_at_disk(node_id here, disk_operation& what) {
    const site_place place = what.unsynced                   ? site_place::unsynced
                             : finishes_batch(what)          ? site_place::node_end
                             : what.verb == disk_verb::write ? site_place::writing
                                                             : site_place::disk;
    const std::string label = here.name() + " at " + label_of(what);
    const site_id which = site_id_of(label);
    const lazy_site where(what.unsynced ? unsynced_of(which) : which, what.ordinal,
                          [&] { return label; });
    const envelope none{};
    decide(where,
           {here, direction::send, none, where.id, random_, rewrites_, active_, settling_,
            outside_.now(), &what},
           place);
}

void nemesis::choose_between_events(const std::string& event, std::uint64_t ordinal) {
    for (const node_id here : outside_.control->nodes()) {
        if (!outside_.control->is_up(here)) continue;
        const std::string label = here.name() + " at " + event + " #" + std::to_string(ordinal);
        const lazy_site where(site_id_of(label), ordinal, [&] { return label; });
        const envelope none{};
        decide(where, passing_of(here, direction::send, none, where.id), site_place::node_end);
    }
}

/// The last sites, one for each node that is up. True: one of them crashed.
bool nemesis::strike_at_end() {
    if (!settling_ || !asked_.nodes || std::exchange(ended_, true)) return false;
    const std::uint64_t before = crashes_ever_;
    restarts_offered_ = false;  // nothing happened since the last event
    choose_between_events("end", 1);
    restarts_offered_ = true;
    return crashes_ever_ != before;
}

duration nemesis::before_command(std::uint64_t number) {
    waits_.allow(true);
    if (!asked_.nodes) return duration{0};
    back_at_ = outside_.now();  // the command does not wait for those that crashed before
    choose_between_events("command", number);
    return back_at_ - outside_.now();
}

}  // namespace partita
