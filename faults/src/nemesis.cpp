#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>

#include <algorithm>
#include <utility>

#include <partita/runtime/overlay_change.hpp>
#include <partita/schedules/codec.hpp>

namespace partita {
namespace {

/// The fault that ends a crash or a pause.
read_fault end_of(fault_kind kind, node_id id) {
    read_fault fault;
    fault.kind = kind;
    fault.form = &row_of(kind).windows.front();
    fault.arguments.node = id;
    fault.words.arguments = {id.name()};
    return fault.ending();
}

}  // namespace

nemesis::nemesis(nemesis_environment environment, const std::vector<message_rewrite>& rewrites,
                 const action_table& actions)
    : environment_(std::move(environment)), actions_(actions), sites_(*this, rewrites, actions) {}

void nemesis::ask(chooser& choices, const asked_sites& sites) {
    waits_.ask(choices);
    sites_.ask(choices);
    sites_.asked().add(sites);
}

void nemesis::offer(const fault_plan& plan, std::span<const action_id> alternatives, vocabulary&) {
    waits_.offer(plan);
    offers_.start(plan, alternatives, actions_);
    for (const fault_kind each : {fault_kind::order, fault_kind::delay, fault_kind::reordering})
        if (plan.reverses(each)) sites_.asked().add(site_place::arriving);
    if (plan.includes(fault_kind::local_order)) sites_.asked().add(site_place::local);
    for (const action_id each : alternatives) sites_.asked().add(actions_.find(each)->form->place);
}

void nemesis::stop_offers() {
    offers_.stop();
    waits_.allow(false);
}

duration nemesis::before_command(std::uint64_t number) {
    waits_.allow(true);
    if (!sites_.asked().nodes) return duration{0};
    restart_time_ = environment_.now();  // the command does not wait for earlier crashes
    sites_.before_command(number);
    return restart_time_ - environment_.now();
}

void nemesis::note(std::string_view text) { note(text, {}, {}); }

void nemesis::note(std::string_view text, std::string_view reason, node_id subject) {
    last_fault_ = std::max(last_fault_, environment_.now());
    environment_.events->record({.kind = event_kind::fault,
                                 .at = environment_.now(),
                                 .node = environment_.control->nodes().front(),
                                 .actor = {},
                                 .cause = {},
                                 .text = text,
                                 .reason = reason,
                                 .subject = subject});
}

void nemesis::note_at(std::string_view verb, node_id id) {
    note(std::string(verb) + " " + id.name(), verb, id);
}

// ---- quiescence --------------------------------------------------------------------------------

bool nemesis::release_oldest(node_id here) {
    if (!waits_.end_oldest(here)) return false;
    sites_.handled(here);
    return true;
}

bool nemesis::when_quiet() {
    if (waits_.end_oldest()) {
        for (const node_id each : environment_.control->nodes()) sites_.handled(each);
        return true;
    }
    const bool has_crashed = !nodes_.any_returns_when_quiet() && sites_.at_end();
    return restart_oldest() || has_crashed;
}

bool nemesis::restart_oldest() {
    if (!nodes_.any_returns_when_quiet()) return false;
    last_fault_ = std::max(last_fault_, environment_.now());
    add_time(duration{0});
    nodes_.restart_oldest();
    return true;
}

// ---- beginning and ending faults ---------------------------------------------------------------

result<void> nemesis::inject(const fault_step& request) {
    const auto fault = parse_fault(request);
    if (!fault) return tl::unexpected(fault.error());
    return inject(*fault);
}

result<void> nemesis::inject(const read_fault& fault) {
    const std::vector<node_id> nodes = environment_.control->nodes();
    for (const node_id id : fault.nodes()) {
        if (std::find(nodes.begin(), nodes.end(), id) == nodes.end()) {
            return fail(error_code::unknown_name,
                        "fault names " + id.name() + ": expected one of the " +
                            std::to_string(nodes.size()) + " nodes of this schedule");
        }
    }
    note(to_text(step{fault.words}),
         fault.words.name == "end" ? "end " + fault.name : fault.words.name, fault.arguments.node);
    if (environment_.recorded && (fault.acts<on_messages>() || fault.acts<on_nodes>())) return {};
    if (fault.acts<by_application>()) {
        if (auto status = environment_.custom(fault); !status) return status;
    }
    if (fault.ends) {
        if (environment_.has_programs) waits_.program_continued();
        end(fault);
    } else {
        begin(fault);
    }
    if (environment_.injected) environment_.injected(fault);
    return {};
}

void nemesis::crash(node_id id) {
    programs_.forget(id);
    nodes_.crash(id);
}

void nemesis::restart_at_once(node_id id) {
    programs_.forget(id);
    nodes_.restart_at_once(id);
}

void nemesis::reboot(node_id id) {
    if (programs_.machine_of(id) == nullptr) return;
    programs_.count(fault_kind::reboot);
    for (const node_id each : environment_.control->nodes()) {
        container_port* const container = programs_.container_of(each);
        if (container == nullptr || programs_.container_of(id) == nullptr) continue;
        container->announce(host_event::reboot);
        if (each == id) continue;
        rebooted_[id].push_back(each);
        crash(each);
    }
    crash(id);
}

/// An engine starts its containers at nearly the same time, and ignores their dependencies.
void nemesis::restart_host(node_id first) {
    constexpr std::int64_t delay_ms_max = 500;
    const auto others = rebooted_.extract(first);
    if (!others) return;
    random_source random(environment_.seed ^ first.bits());
    for (const node_id each : others.mapped()) {
        const std::chrono::milliseconds delay(random.between(1, delay_ms_max));
        add_time(delay);
        environment_.after(delay, [this, each, crash_id = nodes_.last_crash(each)] {
            if (nodes_.last_crash(each) == crash_id && nodes_.is_crashed(each))
                apply(end_of(fault_kind::crash, each));
        });
    }
}

void nemesis::end_hangs() {
    if (programs_.count_of(fault_kind::hang) == 0) return;
    for (const node_id id : environment_.control->nodes()) {
        if (call_port* const calls = programs_.calls_of(id)) calls->end_hangs();
    }
}

bool nemesis::end_program(node_id id, program_action action, duration grace,
                          std::optional<fault_kind> kind) {
    if (!programs_.end(id, action, grace, kind)) return false;
    nodes_.count_crash(id);
    return true;
}

void nemesis::restart(node_id id) {
    // In this order: a node that boots can reach a site at which its program is killed.
    programs_.start(id);
    nodes_.restart(id);
    restart_host(id);
}

void nemesis::resume(node_id id) {
    nodes_.resume(id);
    programs_.thaw(id);
}

void nemesis::change_overlay(node_id id, std::string_view overlay) {
    node* const target = environment_.find(id);
    if (target == nullptr) return;
    if (const auto status = switch_overlay(*target, overlay); !status) note(status.error());
}

void nemesis::begin(const read_fault& fault) {
    if (row_of(fault.kind).makes_faulty && !sites_.is_acting()) {
        for (const node_id id : fault.faulty()) expect_faulty(id);
    }
    if (const auto* const effect = std::get_if<on_nodes>(&fault.form->effect))
        return effect->begin(fault.arguments, *this);
    active_.begin(fault);
}

void nemesis::end(const read_fault& fault) {
    if (const auto* const effect = std::get_if<on_nodes>(&fault.form->effect))
        return effect->end(fault.arguments, *this);
    active_.end(fault);
}

void nemesis::apply(const read_fault& fault) {
    if (const auto status = inject(fault); !status) note(status.error().message);
}

void nemesis::apply(const fault_step& request, duration time) {
    const auto fault = parse_fault(request);
    if (!fault) return note(fault.error().message);
    apply(*fault);
    if (time > duration{0}) schedule_end(time, *fault);
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): a released signature
void nemesis::inject_after(duration delay, fault_step request) {
    auto fault = parse_fault(request);
    if (!fault) return note(fault.error().message);
    environment_.after(delay, [this, fault = std::move(*fault)] { apply(fault); });
}

void nemesis::end_after(duration time, const fault_step& request) {
    if (const read_fault* const fault = active_.newest_if(request))
        return schedule_end(time, *fault);
    const auto fault = parse_fault(request);
    if (!fault) return note(fault.error().message);
    schedule_end(time, *fault);
}

void nemesis::schedule_end(duration time, const read_fault& fault) {
    // Faults of whole nodes, and those that a recording supplies, are not in the list.
    if (read_fault* const entry = active_.newest_if(fault.words))
        entry->until = later(environment_.now(), time);
    add_time(time);
    environment_.after(time, [this, ending = fault.ending()] { apply(ending); });
}

void nemesis::add_time(duration time) {
    added_until_ = std::max(added_until_, later(environment_.now(), time));
}

time_point nemesis::end_of_added_time() const {
    return std::max({added_until_, restart_time_, waits_.last_release()});
}

void nemesis::resume_after(node_id id, duration time) {
    add_time(time);
    environment_.after(time, [this, id] { apply(end_of(fault_kind::pause, id)); });
}

void nemesis::restart_after(node_id id, duration time) {
    restart_time_ = std::max(restart_time_, later(environment_.now(), time));
    environment_.after(time, [this, id, crash_id = nodes_.crash_count()] {
        if (nodes_.last_crash(id) == crash_id) apply(end_of(fault_kind::crash, id));
    });
}

void nemesis::lift(fault_kind kind) {
    active_.end_all(kind, [this](const error& failure) { note(failure.message); });
}

void nemesis::resolve(bool crash) {
    const std::vector<read_fault> faults = active_.all();
    for (const fault_kind each : all_fault_kinds()) lift(each);
    for (const node_id id : environment_.control->nodes()) resume(id);
    end_hangs();
    if (crash) {
        for (const read_fault& each : faults) {
            if (!row_of(each.kind).loses_messages) continue;
            for (const node_id id : each.faulty()) this->crash(id);
        }
        return;
    }
    programs_.start_all();
    // The node of a reboot comes back first, as it does at its own restart.
    for (const auto& [first, others] : std::exchange(rebooted_, {})) {
        if (nodes_.is_crashed(first)) nodes_.restart(first);
    }
    nodes_.restart_all();
}

void nemesis::settle() {
    settling_ = true;
    sites_.release_held();
    if (!environment_.settles_by_quiet) {
        waits_.allow(false);
        waits_.end_all();
        for (const node_id id : environment_.control->nodes()) sites_.handled(id);
    }
    if (!active_.empty()) {
        for (const fault_kind each : all_fault_kinds()) lift(each);
    }
    for (const node_id id : environment_.control->nodes()) resume(id);
    end_hangs();
}

}  // namespace partita
