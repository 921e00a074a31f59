#include <partita/faults/nemesis.hpp>

#include <algorithm>
#include <utility>

#include <partita/faults/cluster_boundary.hpp>
#include <partita/faults/fault.hpp>
#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <partita/schedules/codec.hpp>

#include "event_label.hpp"
#include "inject_or_note.hpp"

namespace partita {
namespace {

/// Whether `end` ends `fault`. The duration and the bit need not be repeated.
bool ended_by(const read_fault& fault, const read_fault& end) {
    const fault_arguments& one = fault.arguments;
    const fault_arguments& other = end.arguments;
    return fault.form == end.form && one.node == other.node && one.peer == other.peer &&
           one.groups == other.groups && (other.text.empty() || one.text == other.text) &&
           fault.name == end.name && one.words == other.words;
}

/// The fault that ends a crash or a pause.
read_fault end_of(fault_kind kind, node_id id) {
    read_fault fault;
    fault.kind = kind;
    fault.form = &row_of(kind).windows.front();
    fault.arguments.node = id;
    fault.words.arguments = {id.name()};
    return fault.ending();
}

const fault_plan& no_plan() {
    static const fault_plan none;
    return none;
}

}  // namespace

nemesis::nemesis(nemesis_environment environment, const std::vector<message_rewrite>& rewrites,
                 const action_table& actions)
    : outside_(std::move(environment)),
      rewrites_(rewrites),
      actions_(actions),
      plan_(&no_plan()),
      budget_(no_plan()),
      waits_(outside_, actions),
      random_(outside_.seed) {}

void nemesis::ask(chooser& choices, const asked_sites& sites) {
    chooser_ = &choices;
    waits_.ask(choices);
    sites_.add(sites);
}

void nemesis::offer(const fault_plan& plan, std::span<const action_id> alternatives, vocabulary&) {
    waits_.offer(plan);
    alternatives_.reserve(alternatives.size());
    for (const fault_kind each : {fault_kind::order, fault_kind::delay, fault_kind::reordering})
        if (plan.reverses(each)) sites_.add(site_place::arriving);
    plan_ = &plan;
    budget_ = fault_budget(plan);
    for (const action_id each : alternatives) {
        alternatives_.emplace_back(each, actions_.find(each));
        sites_.add(alternatives_.back().second->form->place);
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

void nemesis::attach(node& target) {
    const node_id here = target.id();
    const auto hook = [this, here](direction way, const envelope& message) {
        if (!awaited_.empty() && std::erase(awaited_, std::pair(here, message_site(message))) != 0)
            (void)outside_.find(here)->release(message_site(message).value);
        const bool matters = sites_.nodes || !active_.empty() || nodes_.any_stalled() ||
                             (way == direction::send ? sites_.messages : sites_.arrivals);
        return matters ? answer(here, way, message) : disposition{};
    };
    auto* const boundary = dynamic_cast<cluster_boundary*>(outside_.control);
    if (boundary == nullptr) {
        target.hooks().install("nemesis", hook);
    } else {
        target.hooks().install("nemesis", [=, this](direction way, const envelope& message) {
            if (!boundary->is_crossed_by(message)) return hook(way, message);
            if (way == direction::receive) {  // still an event of this node
                if (outside_.arrivals != nullptr)
                    outside_.arrivals->happened(label_of(message), {});
                happened(label_of(message));
            }
            const duration stall_time = nodes_.stalled_for(here);
            return stall_time > duration{0} ? disposition::hold(stall_time, "paused")
                                            : disposition{};
        });
    }
    for (const read_fault& each : active_) {
        if (each.arguments.node == here) fit(each, target, true);
    }
    if (!sites_.nodes && !sites_.arrivals) return;
    event_gate& gate = *this;
    static_cast<running_node&>(target).set_gate(boundary ? boundary->around(gate) : gate);
    if (outside_.wake && target.incarnation() > 1)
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

// ---- quiescence --------------------------------------------------------------------------------

disposition nemesis::hold(const passing& context, site_id other) {
    if (settling_) return {};
    awaited_.emplace_back(context.here, other);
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
    const bool has_crashed = !nodes_.any_returns_when_quiet() && choose_at_end();
    return restart_oldest() || has_crashed;
}

bool nemesis::restart_oldest() {
    if (!nodes_.any_returns_when_quiet()) return false;
    last_fault_ = outside_.now();
    nodes_.restart_oldest();
    return true;
}

void nemesis::strike(node_id here, const site_action& action) {
    const envelope none{};
    budget_.strike(here);
    (void)action.form->act(
        action.arguments,
        {here, direction::receive, none, {}, random_, rewrites_, active_, settling_}, *this);
}

// ---- active faults -----------------------------------------------------------------------------

result<void> nemesis::inject(const fault_step& words) {
    const auto fault = parse_fault(words);
    if (!fault) return tl::unexpected(fault.error());
    return inject(*fault);
}

result<void> nemesis::inject(const read_fault& fault) {
    const std::vector<node_id> nodes = outside_.control->nodes();
    for (const node_id id : fault.nodes()) {
        if (std::find(nodes.begin(), nodes.end(), id) == nodes.end()) {
            return fail(error_code::unknown_name,
                        "fault names " + id.name() + ": expected one of the " +
                            std::to_string(nodes.size()) + " nodes of this schedule");
        }
    }
    note(to_text(step{fault.words}));
    if (outside_.recorded && (fault.acts<on_messages>() || fault.acts<on_nodes>())) return {};
    if (fault.acts<by_application>()) {
        if (auto status = outside_.custom(fault); !status) return status;
    }
    fault.ends ? end(fault) : begin(fault);
    if (outside_.injected) outside_.injected(fault);
    return {};
}

void nemesis::change_overlay(node_id id, std::string_view overlay) {
    node* const target = outside_.find(id);
    if (target == nullptr) return;
    if (const auto status = switch_overlay(*target, overlay); !status) note(status.error());
}

void nemesis::begin(const read_fault& fault) {
    if (row_of(fault.kind).makes_faulty && !acting_) {
        for (const node_id id : fault.faulty()) budget_.strike(id);
    }
    if (const auto* const effect = std::get_if<on_nodes>(&fault.form->effect))
        return effect->begin(fault.arguments, *this);
    active_.push_back(fault);
    fit(fault, true);
    changed(fault.kind);
}

void nemesis::changed(fault_kind kind) {
    if (kind == fault_kind::partition && outside_.links_changed) outside_.links_changed();
}

bool nemesis::is_cut(node_id from, node_id to) const {
    envelope probe;
    probe.link_from = from;
    probe.link_to = to;
    random_source unused{0};
    return std::any_of(active_.begin(), active_.end(), [&](const read_fault& each) {
        if (each.kind != fault_kind::partition) return false;
        const auto& effect = std::get<on_messages>(each.form->effect);
        return effect
            .alter(each.arguments,
                   {from, direction::send, probe, {}, unused, rewrites_, active_, settling_})
            .dropped;
    });
}

void nemesis::end(const read_fault& fault) {
    if (const auto* const effect = std::get_if<on_nodes>(&fault.form->effect))
        return effect->end(fault.arguments, *this);
    // End the most recent match.
    const auto match = std::find_if(active_.rbegin(), active_.rend(),
                                    [&](const read_fault& each) { return ended_by(each, fault); });
    if (match == active_.rend()) return;
    fit(*match, false);
    active_.erase(std::next(match).base());
    changed(fault.kind);
    if (!fault.acts<on_ports>()) return;
    for (const read_fault& each : active_) {
        if (each.arguments.node == fault.arguments.node) fit(each, true);
    }
}

void nemesis::fit(const read_fault& fault, bool enabled) {
    if (!fault.acts<on_ports>()) return;
    if (node* const target = outside_.find(fault.arguments.node)) fit(fault, *target, enabled);
}

void nemesis::fit(const read_fault& fault, node& target, bool enabled) {
    const auto* const effect = std::get_if<on_ports>(&fault.form->effect);
    if (effect != nullptr) effect->fit(fault.arguments, target, enabled);
}

void nemesis::apply(const read_fault& fault) { inject_or_note(*this, fault); }

// NOLINTNEXTLINE(performance-unnecessary-value-param): a released signature
void nemesis::inject_after(duration delay, fault_step words) {
    auto fault = parse_fault(words);
    if (!fault) return note(fault.error().message);
    outside_.after(delay, [this, fault = std::move(*fault)] { apply(fault); });
}

void nemesis::end_after(duration time, const fault_step& words) {
    // Faults of whole nodes, and those that a recording supplies, are not in the list.
    const bool is_active = !active_.empty() && active_.back().words == words;
    if (is_active) active_.back().until = later(outside_.now(), time);
    const result<read_fault> fault = is_active ? active_.back() : parse_fault(words);
    if (!fault) return note(fault.error().message);
    outside_.after(time, [this, ending = fault->ending()] { apply(ending); });
}

void nemesis::resume_after(node_id id, duration time) {
    outside_.after(time, [this, id] { apply(end_of(fault_kind::pause, id)); });
}

void nemesis::restart_after(node_id id, duration time) {
    back_at_ = std::max(back_at_, later(outside_.now(), time));
    outside_.after(time, [this, id, crash_id = nodes_.crash_count()] {
        if (nodes_.last_crash(id) == crash_id) apply(end_of(fault_kind::crash, id));
    });
}

void nemesis::lift(fault_kind kind) {
    if (active_.empty()) return;
    // Remove them first: the application's end handler may reach a site and begin another fault.
    const auto rest = std::stable_partition(active_.begin(), active_.end(),
                                            [kind](const auto& each) { return each.kind != kind; });
    std::vector<read_fault> faults(std::make_move_iterator(rest),
                                   std::make_move_iterator(active_.end()));
    active_.erase(rest, active_.end());
    for (read_fault& each : faults) {
        fit(each, false);
        each.ends = true;
        if (!each.acts<by_application>()) continue;
        if (const auto status = outside_.custom(each); !status) note(status.error().message);
    }
    if (!faults.empty()) changed(kind);
}

void nemesis::resolve(bool crash) {
    const std::vector<read_fault> faults = active_;
    for (const fault_kind each : all_fault_kinds()) lift(each);
    for (const node_id id : outside_.control->nodes()) resume(id);
    if (crash) {
        for (const read_fault& each : faults) {
            if (each.kind != fault_kind::omission && each.kind != fault_kind::partition) continue;
            for (const node_id id : each.faulty()) this->crash(id);
        }
        return;
    }
    nodes_.restart_all();
}

void nemesis::settle() {
    settling_ = true;
    for (const auto& [id, message] : std::exchange(awaited_, {}))
        if (node* const target = outside_.find(id)) (void)target->release(message.value);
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
