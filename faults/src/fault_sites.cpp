#include <partita/faults/fault_sites.hpp>
#include <partita/faults/kind.hpp>

#include <algorithm>

#include <partita/faults/cluster_boundary.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/space_probe.hpp>
#include <partita/runtime/thread_site_port.hpp>
#include <partita/text/duration.hpp>

#include "event_label.hpp"

namespace partita {
namespace {

/// `NODE at send|receive MESSAGE`.
auto site_at(node_id here, direction way, const envelope& message) {
    return lazy_site(node_site(here, way, message), message.ordinal, [here, way, &message] {
        return here.name() + (way == direction::send ? " at send " : " at receive ") +
               to_text(label_of(message));
    });
}

/// Whether the operation waits for a storage batch. Only a crash of the node can affect that.
bool finishes_batch(const disk_operation& operation) {
    return operation.file.empty() && operation.verb == disk_verb::sync;
}

/// Keeps a message at the site of a pause until its node resumes, which is due after `stall_time`.
/// The pause of a program may end early. Its packet therefore waits only for an instant, and then
/// with the other events of the paused node.
disposition hold_for_pause(duration stall_time, direction way, bool is_packet) {
    if (stall_time == duration{0}) return {};
    const bool waits_in_node = is_packet && way == direction::receive;
    return disposition::hold(waits_in_node ? duration{1} : stall_time, "paused");
}

}  // namespace

void asked_sites::add(site_place place) {
    if (place >= site_place::thread) return;  // see thread_site_port
    if (place == site_place::choice || place == site_place::backlog) return;  // always asked
    if (place == site_place::at_rest) return add(asked_sites{.at_rest = true});
    const bool is_unsynced = place == site_place::unsynced;
    const bool is_packet = place >= site_place::packet;
    add(asked_sites{
        .messages = place == site_place::leaving,
        .nodes = (place >= site_place::node && place <= site_place::moment) || is_packet,
        .arrivals = place == site_place::arriving || place == site_place::local,
        .disks = place >= site_place::node && !is_unsynced && !is_packet,
        .unsynced = is_unsynced,
        .locals = place == site_place::local});
}

void asked_sites::add(const asked_sites& other) {
    messages = messages || other.messages;
    arrivals = arrivals || other.arrivals;
    nodes = nodes || other.nodes;
    disks = disks || other.disks;
    unsynced = unsynced || other.unsynced;
    locals = locals || other.locals;
    at_rest = at_rest || other.at_rest;
}

asked_sites asked_sites::of(std::span<const decision> decisions, const action_table& actions) {
    asked_sites sites;
    if (actions.has_local_waits()) sites.add(site_place::local);
    for (const decision& each : decisions) {
        // The table has all actions except the waits that a search chooses, of any message.
        const site_action* const action = actions.find(each.action);
        sites.add(action == nullptr ? site_place::local : action->form->place);
    }
    return sites;
}

fault_sites::fault_sites(nemesis& injector, const std::vector<message_rewrite>& rewrites,
                         const action_table& actions)
    : injector_(injector),
      environment_(injector.environment_),
      active_(injector.active_),
      nodes_(injector.nodes_),
      waits_(injector.waits_),
      offers_(injector.offers_),
      rewrites_(rewrites),
      actions_(actions),
      random_(environment_.seed) {}

// ---- calling the chooser -----------------------------------------------------------------------

passing fault_sites::context_of(node_id here, direction way, const envelope& message, site_id id) {
    passing context{here,    way,       message,       id,
                    random_, rewrites_, active_.all(), injector_.is_settling()};
    if (environment_.has_programs) context.machine = injector_.programs().machine_of(here);
    return context;
}

/// Calls the chooser until it has no more answers, and adds their effects to `sum`.
void fault_sites::decide(const site& point, passing context, site_place here, disposition& sum) {
    const bool at_node = here >= site_place::node;
    if (at_node) context.now = environment_.now();
    const bool offers = context.is_offered && !sum.dropped && offers_.covers(context, at_node);
    // Collect all answers first: applying one may reach other sites.
    std::vector<const site_action*> answers;
    for (;;) {
        const action_id answer = chooser_->choose(
            point, offers ? offers_.at(context, here, answers) : std::span<const action_id>{});
        if (!answer) break;
        const site_action* const action = actions_.find(answer, here);
        if (action == nullptr) continue;
        answers.push_back(action);
        offers_.take(*action, context);
        if (environment_.arrivals != nullptr) environment_.arrivals->deviated(context.here);
    }
    if (answers.empty()) return;
    const bool was_up = at_node && environment_.control->is_up(context.here);
    for (const site_action* const action : answers) {
        const bool stops = action->kind == fault_kind::crash || action->kind == fault_kind::pause;
        const bool is_up = stops ? environment_.control->is_up(context.here) : was_up;
        const bool possible = here == site_place::unsynced || here == site_place::at_rest ||
                              here == site_place::backlog ||
                              nodes_.returns_when_quiet(context.here) ||
                              (at_node ? is_up : !sum.dropped);
        // A crash at the same site has taken the machine with it.
        const bool lacks_machine =
            row_of(action->kind).needs_program && !environment_.control->is_up(context.here);
        if (!possible || lacks_machine) continue;
        const bool outer = std::exchange(is_acting_, true);
        combine(sum, action->form->act(action->arguments, context, injector_));
        is_acting_ = outer;
    }
}

void fault_sites::decide(const site& point, const passing& context, site_place here) {
    disposition ignored;
    decide(point, context, here, ignored);
}

void fault_sites::extend_faults(duration time) {
    if (time <= duration{0}) return;
    injector_.add_time(time);
    if (environment_.has_programs)
        injector_.last_fault_ = std::max(injector_.last_fault_, later(environment_.now(), time));
}

duration fault_sites::at_thread(const thread_site& visit, bool is_offered,
                                loopback_effect* loopback) {
    const std::string label = to_text(visit);
    const lazy_site point(site_id_of(label), visit.ordinal, [&] { return label; });
    const envelope none{};
    duration time{0};
    passing context = context_of(node_id(visit.node), direction::send, none, point.id);
    context.stall = &time;
    context.is_offered = is_offered;
    context.loopback = loopback;
    const duration earlier_delay = loopback != nullptr ? loopback->delay : duration{0};
    decide(point, context, loopback != nullptr ? site_place::loopback : site_place::thread);
    if (loopback != nullptr) extend_faults(loopback->delay - earlier_delay);
    if (time != duration{0}) count_stall(visit, time);
    return time;
}

void fault_sites::count_stall(const thread_site& visit, duration time) {
    injector_.note("stall " + to_text(visit) + " for " + to_text(time), "stall",
                   node_id(visit.node));
    injector_.programs().count(fault_kind::stall);
    extend_faults(time);
}

std::uint32_t fault_sites::ask_alternative(const site_label& label, site_place place,
                                           std::uint32_t count) {
    const lazy_site point(label.id(), label.parts().ordinal(), [&] { return label.text(); });
    const envelope none{};
    std::uint32_t alternative = 0;
    passing context = context_of(node_id(label.parts().node()), direction::send, none, point.id);
    context.alternatives = count;
    context.alternative = &alternative;
    decide(point, context, place);
    return alternative;
}

std::uint32_t fault_sites::at_choice(node_id here, std::string_view name, std::uint32_t count) {
    if (environment_.check_choice) environment_.check_choice(name, count);
    if (count < 2 || chooser_ == nullptr) return 0;
    const std::uint64_t ordinal =
        next_ordinal({.kind = event_kind::fault, .node = here}, name_hash(name));
    const site_label label(here.name() + " at choice " + std::string(name) + " #" +
                           std::to_string(ordinal));
    const std::uint32_t alternative = ask_alternative(label, site_place::choice, count);
    if (alternative != 0)
        injector_.note("choose " + label.text() + " as " + std::to_string(alternative), "choose",
                       here);
    return alternative;
}

bool fault_sites::keeps_backlog(node_id here, std::uint64_t crash) {
    const site_label label(here.name() + " at backlog #" + std::to_string(crash));
    if (ask_alternative(label, site_place::backlog, 2) == 0) return false;
    injector_.note("deliver " + label.text(), "deliver", here);
    return true;
}

void fault_sites::strike(node_id here, const site_action& action) {
    const envelope none{};
    injector_.expect_faulty(here);
    (void)action.form->act(action.arguments, context_of(here, direction::receive, none, {}),
                           injector_);
}

// ---- messages ----------------------------------------------------------------------------------

void fault_sites::attach(node& target) {
    const node_id here = target.id();
    const auto hook = [this, here](direction way, const envelope& message) {
        if (!awaited_.empty() && std::erase(awaited_, std::pair(here, message_site(message))) != 0)
            (void)environment_.find(here)->release(message_site(message).value);
        const bool matters =
            asked_sites_.nodes || !active_.empty() || nodes_.any_stalled() ||
            (way == direction::send ? asked_sites_.messages : asked_sites_.arrivals);
        return matters ? at_message(here, way, message) : disposition{};
    };
    auto* const boundary = dynamic_cast<cluster_boundary*>(environment_.control);
    if (boundary == nullptr) {
        target.hooks().install("nemesis", hook);
    } else {
        target.hooks().install("nemesis", [=, this](direction way, const envelope& message) {
            return boundary->is_crossed_by(message) ? at_outside_message(here, way, message)
                                                    : hook(way, message);
        });
    }
    static_cast<running_node&>(target).on_choice = [this, here](std::string_view name,
                                                                std::uint32_t count) {
        return at_choice(here, name, count);
    };
    active_.apply_to(target);
    if (!follows_events()) return;
    event_gate& gate = *this;
    static_cast<running_node&>(target).set_gate(boundary ? boundary->around(gate) : gate);
    if (environment_.wake && target.incarnation() > 1)
        happened(numbered({.kind = event_kind::restart, .node = here}));
}

void fault_sites::attach_machine(node& target) {
    const node_id here = target.id();
    // The machine did not exist yet when attach() set the node's clock.
    if (target.machine() != nullptr) active_.apply_to(target);
    if (!environment_.has_programs || !asked_sites_.nodes) return;
    const auto* const boundary = dynamic_cast<const cluster_boundary*>(environment_.control);
    if (boundary == nullptr || !boundary->is_outside(here)) return;
    // A client does not fail, but its streams are cut and joined like any other.
    target.hooks().install("nemesis", [this, here](direction way, const envelope& message) {
        return way == direction::receive
                   ? choose_at_outside_packet(here, way, message, site_place::received_packet)
                   : disposition{};
    });
}

disposition fault_sites::hold(const passing& context, site_id other) {
    if (injector_.is_settling()) return {};
    awaited_.emplace_back(context.here, other);
    return disposition::wait(other.value, "held");
}

void fault_sites::release_held() {
    for (const auto& [id, message] : std::exchange(awaited_, {}))
        if (node* const target = environment_.find(id)) (void)target->release(message.value);
}

disposition fault_sites::choose_at_outside_packet(node_id here, direction way,
                                                  const envelope& message, site_place place) {
    const auto point = site_at(here, way, message);
    passing context = context_of(here, way, message, point.id);
    context.is_outside = true;
    disposition sum;
    decide(point, context, place, sum);
    return sum;
}

/// A message from or to a node outside the cluster is a site only for the faults of programs. Its
/// arrival is always an event.
disposition fault_sites::at_outside_message(node_id here, direction way, const envelope& message) {
    if (environment_.has_programs && asked_sites_.nodes) {
        disposition effect = choose_at_outside_packet(here, way, message, site_place::node);
        if (effect.dropped) return effect;
    }
    if (way == direction::receive) {
        if (environment_.arrivals != nullptr)
            environment_.arrivals->happened(label_of(message), {});
        happened(label_of(message));
    }
    return hold_for_pause(nodes_.stalled_for(here), way, environment_.has_programs);
}

disposition fault_sites::at_message(node_id here, direction way, const envelope& message) {
    // A message has sites only at its endpoints, not at relays.
    const bool sent_here = way == direction::send && message.relays == 0;
    const bool arrives = way == direction::receive && here == message.destination.node;
    disposition sum;
    if ((sent_here || arrives) && !message.is_copy && asked_sites_.nodes) {
        const auto point = site_at(here, way, message);
        decide(point, context_of(here, way, message, point.id), site_place::node, sum);
        if (sum.dropped) return sum;
    }
    if (!active_.empty()) combine(sum, active_.effect_on(context_of(here, way, message, {})));
    if (sent_here && !message.is_copy && asked_sites_.nodes && environment_.wake)
        choose_between_sent_to(message);
    if (sent_here && asked_sites_.messages) {
        const lazy_site point(message_site(message), message.ordinal,
                              [&] { return to_text(label_of(message)); });
        // Nothing is offered for a dropped message: each fault would give the same execution.
        decide(point, context_of(here, way, message, point.id), site_place::leaving, sum);
    }
    if (arrives && !sum.dropped && follows_events()) {
        event_label event = label_of(message);
        if (message.is_copy) event.copy_number = next_ordinal(event, message_site(message).value);
        happened(event);
    }
    if (!sum.dropped && nodes_.any_stalled()) {
        const duration stall_time = nodes_.stalled_for(here);
        if (stall_time > duration{0})
            combine(sum, hold_for_pause(stall_time, way, environment_.has_programs));
    }
    // A delayed packet blocks its link, so the fault lasts until it arrives.
    if (!sum.dropped) extend_faults(sum.delay);
    if (!sum.dropped && sum.copies_after > duration{0} && !environment_.has_programs)
        injector_.add_time(sum.delay + sum.copies_after);
    return sum;
}

bool fault_sites::admits(envelope_ptr& message, std::uint64_t lane) {
    return !asked_sites_.arrivals || waits_.admits(message, lane);
}

/// A node may crash between two messages sent to it, and restart to receive the second.
void fault_sites::choose_between_sent_to(const envelope& message) {
    const node_id target = message.destination.node;
    if (environment_.find(target) == nullptr && !nodes_.returns_when_quiet(target)) return;
    if (std::ranges::find(sent_to_, target) == sent_to_.end()) return sent_to_.push_back(target);
    choose_at_moment(target, site_at(target, direction::send, message), message);
}

// ---- other events ------------------------------------------------------------------------------

event_label fault_sites::numbered(event_label event) {
    // A search over orders only counts events.
    if (!asked_sites_.nodes && environment_.arrivals != nullptr && !actions_.names_events())
        return event;
    event.ordinal = next_ordinal(event, 0);
    return event;
}

std::uint64_t fault_sites::next_ordinal(const event_label& event, std::uint64_t series) {
    const std::uint64_t key = series + mix_bits(event.node.bits() ^ mix_bits(event.other.bits())) +
                              (event.type == nullptr ? 0 : event.type->hash) +
                              static_cast<std::uint64_t>(event.kind);
    auto count = std::ranges::lower_bound(ordinals_, key, {}, &event_counts::value_type::first);
    if (count == ordinals_.end() || count->first != key) count = ordinals_.emplace(count, key, 0);
    return ++count->second;
}

bool fault_sites::admits_local(envelope_ptr& message) {
    if (!asked_sites_.locals) return true;
    const bool is_receipt = message->type == &message_type_of<written>;
    if (message->is_timer && !is_receipt && !is_timer_of_actor(*message)) return true;
    // These are counted apart from the events: a timer that waits may never fire.
    constexpr std::uint64_t due = name_hash("due");
    return waits_.admits_local(message, next_ordinal(label_of_local(*message), due));
}

void fault_sites::happened(const event_label& event, event_id cause) {
    if (asked_sites_.nodes) event_ = event;
    if (environment_.arrivals != nullptr && event.kind != event_kind::deliver)
        environment_.arrivals->happened(event, cause);
    if (asked_sites_.arrivals) waits_.happened(event);
}

void fault_sites::at_timer(node_id here, const envelope& timer) {
    if (!follows_events() || !is_timer_of_actor(timer)) return;
    const event_label event = numbered(label_of_local(timer));
    if (asked_sites_.nodes) {
        const lazy_site point(id_of(event), event.ordinal, [&] { return to_text(event); });
        decide(point, context_of(here, direction::receive, timer, point.id), site_place::node);
        if (!environment_.control->is_up(here)) return;
    }
    happened(event);
    if (nodes_.stalled_for(here) > duration{0}) event_.reset();  // it is not handled yet
}

void fault_sites::before_local(const envelope& message) {
    const node_id here = message.destination.node;
    if (!environment_.wake) at_timer(here, message);
    if (message.is_timer && message.type != &message_type_of<written>) return;
    happened(numbered(label_of_local(message)), message.cause);
}

void fault_sites::at_peer(node_id here, node_id peer) {
    offers_.forget_crash_offers();  // a connected peer would detect a crash
    if (follows_events())
        happened(numbered({.kind = event_kind::arrive, .node = here, .other = peer}));
}

void fault_sites::after_command(node_id here, std::uint64_t number) {
    if (!follows_events()) return;
    happened({.kind = event_kind::invoke, .node = here, .ordinal = number});
    after_event();
    handled(here);
}

void fault_sites::handled(node_id here) {
    if (environment_.wake) return;
    after_event();
    while (envelope_ptr next = waits_.take_next(here)) {
        static_cast<running_node*>(environment_.find(here))->deliver_admitted(std::move(next));
        after_event();
    }
}

void fault_sites::after_event() {
    sent_to_.clear();
    if (!event_) return;
    const event_label event = *std::exchange(event_, std::nullopt);
    envelope none{};
    none.channel = event.channel;  // a plan may leave out the events of the overlay
    const auto choose_at = [&](node_id id) {
        constexpr std::uint64_t after = site_hasher::hash_of("after");
        const lazy_site point(id_of(event, site_hasher{}.hashed(word_of(id)).hashed(after)),
                              event.ordinal,
                              [&] { return id.name() + " after " + to_text(event); });
        choose_at_moment(id, point, none);
    };
    if (!environment_.after_others) return choose_at(event.node);
    // The progress of other nodes at the time of a restart matters.
    for (const node_id each : environment_.control->nodes()) choose_at(each);
}

void fault_sites::choose_at_moment(node_id target, const site& point, const envelope& message) {
    if (!environment_.control->is_up(target) && !nodes_.returns_when_quiet(target)) return;
    decide(point, context_of(target, direction::send, message, point.id), site_place::moment);
}

void fault_sites::at_disk(node_id here, disk_operation& operation) {
    if (finishes_batch(operation)) {
        if (asked_sites_.nodes) choose_at_disk(here, operation);
        return;
    }
    if (operation.verb == disk_verb::rest) {
        if (asked_sites_.at_rest) choose_at_disk(here, operation);
        return;
    }
    active_.apply_to(here, operation);
    if (is_space_probe(operation)) return;
    if (operation.unsynced ? asked_sites_.unsynced : asked_sites_.disks)
        choose_at_disk(here, operation);
    extend_faults(operation.delay);
    if (!operation.awaited || operation.unsynced) return;
    const duration stall_time = nodes_.stalled_for(here);
    const duration time = std::max(operation.delay, stall_time);
    node* const target = time > duration{0} ? environment_.find(here) : nullptr;
    if (target == nullptr || target->delay_fiber(time) || operation.delay <= stall_time) return;
    // A handler cannot be suspended, so stall the whole node.
    injector_.stall(here, operation.delay);
    injector_.resume_after(here, operation.delay);
}

void fault_sites::choose_at_disk(node_id here, disk_operation& operation) {
    const site_place place = operation.verb == disk_verb::rest    ? site_place::at_rest
                             : operation.unsynced                 ? site_place::unsynced
                             : finishes_batch(operation)          ? site_place::node_end
                             : operation.verb == disk_verb::write ? site_place::writing
                                                                  : site_place::disk;
    const std::string label = here.name() + " at " + label_of(operation);
    const site_id id = site_id_of(label);
    const lazy_site point(place == site_place::unsynced ? unsynced_of(id) : id, operation.ordinal,
                          [&] { return label; });
    const envelope none{};
    passing context = context_of(here, direction::send, none, point.id);
    context.operation = &operation;
    decide(point, context, place);
}

/// Visits a site of each running node. Only faults of whole nodes apply there.
void fault_sites::choose_at_each_node(const std::string& event, std::uint64_t ordinal) {
    for (const node_id here : environment_.control->nodes()) {
        if (!environment_.control->is_up(here)) continue;
        const std::string label = here.name() + " at " + event + " #" + std::to_string(ordinal);
        const lazy_site point(site_id_of(label), ordinal, [&] { return label; });
        const envelope none{};
        decide(point, context_of(here, direction::send, none, point.id), site_place::node_end);
    }
}

bool fault_sites::at_end() {
    if (!injector_.is_settling() || !asked_sites_.nodes || std::exchange(has_ended_, true))
        return false;
    const std::uint64_t old_crashes = nodes_.crash_count();
    offers_.allow_restarts(false);  // nothing happened since the last event
    choose_at_each_node("end", 1);
    offers_.allow_restarts(true);
    return nodes_.crash_count() != old_crashes;
}

void fault_sites::before_command(std::uint64_t number) { choose_at_each_node("command", number); }

}  // namespace partita
