#include <partita/faults/nemesis.hpp>

#include <algorithm>
#include <utility>

#include <partita/faults/fault.hpp>
#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <partita/schedules/codec.hpp>

namespace partita {
namespace {

/// Whether the end of a fault means that one: how long, or which bit, need not be said again.
bool ended_by(const read_fault& begun, const read_fault& end) {
    const fault_arguments& one = begun.arguments;
    const fault_arguments& other = end.arguments;
    return begun.form == end.form && one.node == other.node && one.peer == other.peer &&
           one.groups == other.groups && (other.text.empty() || one.text == other.text) &&
           begun.name == end.name && one.words == other.words;
}

void add_unique(std::vector<node_id>& nodes, node_id id) {
    if (std::find(nodes.begin(), nodes.end(), id) == nodes.end()) nodes.push_back(id);
}

const fault_plan& no_plan() {
    static const fault_plan none;
    return none;
}

}  // namespace

nemesis::nemesis(nemesis_environment outside, const std::vector<message_rewrite>& rewrites,
                 const action_table& actions)
    : outside_(std::move(outside)),
      rewrites_(rewrites),
      actions_(actions),
      plan_(&no_plan()),
      budget_(no_plan()),
      waits_(outside_, actions),
      random_(outside_.seed) {}

void nemesis::ask(chooser& who, const asked_sites& where) {
    chooser_ = &who;
    waits_.ask(who);
    asked_.add(where);
}

void nemesis::offer(const fault_plan& plan, std::span<const action_id> alternatives, vocabulary&) {
    waits_.offer(plan);
    alternatives_.reserve(alternatives.size());
    for (const fault_kind each : {fault_kind::order, fault_kind::delay, fault_kind::reordering})
        if (plan.reverses(each)) asked_.add(site_place::arriving);
    plan_ = &plan;
    budget_ = fault_budget(plan);
    for (const action_id each : alternatives) {
        alternatives_.emplace_back(each, actions_.find(each));
        asked_.add(alternatives_.back().second->form->place);
    }
}

void nemesis::stop_offers() {
    alternatives_.clear();
    waits_.allow(false);
}

bool nemesis::may_affect_nodes() const {
    return !active_.empty() || std::ranges::any_of(alternatives_, [this](const auto& each) {
        return each.second->form->at_node() && budget_.permits(each.second->kind, {});
    });
}

void nemesis::attach(node& fresh) {
    const node_id here = fresh.id();
    fresh.hooks().install("nemesis", [this, here](direction way, const envelope& message) {
        if (!awaited_.empty() && std::erase(awaited_, std::pair(here, message_site(message))) != 0)
            (void)outside_.find(here)->release(message_site(message).value);
        const bool matters = asked_.nodes || !active_.empty() || !stalls_.empty() ||
                             (way == direction::send ? asked_.messages : asked_.arrivals);
        return matters ? answer(here, way, message) : disposition{};
    });
    for (const read_fault& each : active_) {
        if (each.arguments.node == here) fit(each, fresh, true);
    }
    if (!asked_.nodes && !asked_.arrivals) return;
    static_cast<running_node&>(fresh).set_gate(*this);
    if (outside_.wake && fresh.incarnation() > 1)
        happened(numbered({.kind = event_kind::restart, .node = here}));
}

void nemesis::note(std::string_view text) {
    last_fault_ = outside_.now();
    outside_.events->record({event_kind::fault,
                             outside_.now(),
                             outside_.control->nodes().front(),
                             {},
                             nullptr,
                             {},
                             text});
}

// ---- when nothing else is left to happen --------------------------------------------------------

disposition nemesis::hold(const passing& at, site_id other) {
    if (settling_) return {};
    awaited_.emplace_back(at.here, other);
    return disposition::wait(other.value, "held");
}

bool nemesis::release_oldest(node_id here) {
    if (!waits_.end_oldest(here)) return false;
    handled(here);
    return true;
}

bool nemesis::when_quiet() {
    if (waits_.end_oldest()) {
        for (const node_id each : outside_.control->nodes()) handled(each);
        return true;
    }
    const bool struck = returning_.empty() && strike_at_end();
    return restart_oldest() || struck;
}

bool nemesis::restart_oldest() {
    if (returning_.empty()) return false;
    last_fault_ = outside_.now();
    const node_id next = returning_.front();
    returning_.erase(returning_.begin());
    if (!outside_.control->is_up(next)) restart(next);
    return true;
}

void nemesis::strike(node_id here, const site_action& action) {
    const envelope none{};
    budget_.strike(here);
    (void)action.form->act(
        action.arguments,
        {here, direction::receive, none, {}, random_, rewrites_, active_, settling_}, *this);
}

// ---- faults that last --------------------------------------------------------------------------

result<void> nemesis::inject(const fault_step& words) {
    const auto known = parse_fault(words);
    if (!known) return tl::unexpected(known.error());
    return inject(*known);
}

result<void> nemesis::inject(const read_fault& known) {
    const std::vector<node_id> nodes = outside_.control->nodes();
    for (const node_id id : known.nodes()) {
        if (std::find(nodes.begin(), nodes.end(), id) == nodes.end()) {
            return fail(error_code::unknown_name,
                        "fault names " + id.name() + ": expected one of the " +
                            std::to_string(nodes.size()) + " nodes of this schedule");
        }
    }
    note(to_text(step{known.words}));
    if (outside_.recorded && (known.acts<on_messages>() || known.acts<on_nodes>())) return {};
    if (known.acts<by_application>()) {
        if (auto struck = outside_.custom(known); !struck) return struck;
    }
    known.ends ? end(known) : begin(known);
    if (outside_.injected) outside_.injected(known);
    return {};
}

void nemesis::change_overlay(node_id id, std::string_view overlay) {
    node* const running = outside_.find(id);
    if (running == nullptr) return;
    if (const auto asked = switch_overlay(*running, overlay); !asked) note(asked.error());
}

void nemesis::begin(const read_fault& known) {
    if (row_of(known.kind).makes_faulty && !acting_) {
        for (const node_id id : known.faulty()) budget_.strike(id);
    }
    if (const auto* const effect = std::get_if<on_nodes>(&known.form->effect))
        return effect->begin(known.arguments, *this);
    active_.push_back(known);
    fit(known, true);
    changed(known.kind);
}

void nemesis::changed(fault_kind kind) {
    if (kind == fault_kind::partition && outside_.links_changed) outside_.links_changed();
}

bool nemesis::is_cut(node_id from, node_id to) const {
    envelope sign;
    sign.link_from = from;
    sign.link_to = to;
    random_source unused{0};
    return std::any_of(active_.begin(), active_.end(), [&](const read_fault& each) {
        if (each.kind != fault_kind::partition) return false;
        const auto& effect = std::get<on_messages>(each.form->effect);
        return effect
            .alter(each.arguments,
                   {from, direction::send, sign, {}, unused, rewrites_, active_, settling_})
            .dropped;
    });
}

void nemesis::end(const read_fault& known) {
    if (const auto* const effect = std::get_if<on_nodes>(&known.form->effect))
        return effect->end(known.arguments, *this);
    // Of several the last one.
    const auto begun = std::find_if(active_.rbegin(), active_.rend(),
                                    [&](const read_fault& each) { return ended_by(each, known); });
    if (begun == active_.rend()) return;
    fit(*begun, false);
    active_.erase(std::next(begun).base());
    changed(known.kind);
    if (!known.acts<on_ports>()) return;
    for (const read_fault& each : active_) {
        if (each.arguments.node == known.arguments.node) fit(each, true);
    }
}

void nemesis::fit(const read_fault& known, bool on) {
    if (!known.acts<on_ports>()) return;
    if (node* const running = outside_.find(known.arguments.node)) fit(known, *running, on);
}

void nemesis::fit(const read_fault& known, node& where, bool on) {
    const auto* const effect = std::get_if<on_ports>(&known.form->effect);
    if (effect != nullptr) effect->fit(known.arguments, where, on);
}

void nemesis::inject_after(duration delay, fault_step words) {
    outside_.after(delay, [this, words = std::move(words)] { (void)inject(words); });
}

void nemesis::end_after(duration time, const fault_step& begun) {
    if (!active_.empty()) active_.back().until = later(outside_.now(), time);
    inject_after(time, partita::end(begun));
}

// ---- whole nodes -------------------------------------------------------------------------------

void nemesis::crash(node_id id) {
    add_unique(crashed_, id);
    std::erase(returning_, id);
    last_crashes_.insert_or_assign(id, ++crashes_ever_);
    waits_.lose(id);
    outside_.control->crash(id);
}

void nemesis::restart_at_once(node_id id) {
    if (outside_.recorded) return crash(id);  // the recording has the restart
    std::erase(crashed_, id);
    std::erase(returning_, id);
    last_crashes_.insert_or_assign(id, ++crashes_ever_);
    waits_.lose(id);
    outside_.control->restart_at_once(id);
}

bool nemesis::returns_when_quiet(node_id id) const {
    return std::find(returning_.begin(), returning_.end(), id) != returning_.end();
}

void nemesis::restart_after(node_id id, duration time) {
    back_at_ = std::max(back_at_, later(outside_.now(), time));
    outside_.after(time, [this, id, which = crashes_ever_] {
        if (last_crashes_[id] == which) (void)inject(partita::restart(id.name()));
    });
}

void nemesis::restart(node_id id) {
    std::erase(crashed_, id);
    std::erase(returning_, id);
    outside_.control->restart(id);
}

void nemesis::pause(node_id id) { outside_.control->pause(id); }

void nemesis::resume(node_id id) {
    std::erase_if(stalls_, [id](const auto& each) { return each.first == id; });
    outside_.control->resume(id);
}

void nemesis::stall(node_id id, duration time) {
    pause(id);
    stalls_.emplace_back(id, later(outside_.now(), time));
}

/// A node that pauses at an event does not get to it before it goes on: what it sends in the
/// handler it stopped in, or the message that it stopped at, waits.
duration nemesis::stalled_for(node_id here) const {
    const time_point now = outside_.now();
    for (const auto& [node, until] : stalls_) {
        if (node == here && until > now) return until - now;
    }
    return duration{0};
}

void nemesis::lift(fault_kind kind) {
    if (active_.empty()) return;
    // Taken out first: what the application does at the end may meet a site, and begin another.
    const auto rest = std::stable_partition(active_.begin(), active_.end(),
                                            [kind](const auto& each) { return each.kind != kind; });
    std::vector<read_fault> lifted(std::make_move_iterator(rest),
                                   std::make_move_iterator(active_.end()));
    active_.erase(rest, active_.end());
    for (read_fault& each : lifted) {
        fit(each, false);
        each.ends = true;
        if (each.acts<by_application>()) (void)outside_.custom(each);
    }
    if (!lifted.empty()) changed(kind);
}

void nemesis::resolve(bool crash) {
    const std::vector<read_fault> lifted = active_;
    for (const fault_kind each : all_fault_kinds()) lift(each);
    for (const node_id id : outside_.control->nodes()) resume(id);
    if (crash) {
        for (const read_fault& each : lifted) {
            if (each.kind != fault_kind::omission && each.kind != fault_kind::partition) continue;
            for (const node_id id : each.faulty()) this->crash(id);
        }
        return;
    }
    returning_.clear();
    for (const node_id id : std::exchange(crashed_, {})) {
        if (!outside_.control->is_up(id)) outside_.control->restart(id);
    }
}

void nemesis::settle() {
    settling_ = true;
    for (const auto& [id, message] : std::exchange(awaited_, {}))
        if (node* const running = outside_.find(id)) (void)running->release(message.value);
    if (!outside_.settles_by_quiet) {
        waits_.allow(false);
        waits_.end_all();
        for (const node_id id : outside_.control->nodes()) handled(id);
    }
    if (!active_.empty()) {
        for (const fault_kind each : all_fault_kinds()) lift(each);
    }
    for (const node_id id : outside_.control->nodes()) resume(id);
}

}  // namespace partita
