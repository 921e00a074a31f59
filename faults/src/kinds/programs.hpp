#pragma once

#include <partita/faults/fault_row.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/faults/placement.hpp>

/// The parts that the faults of programs share.
namespace partita {

/// The time between SIGTERM and SIGKILL unless a step names another, as in `docker stop`.
inline constexpr duration usual_grace = std::chrono::seconds(10);

[[nodiscard]] inline bool fits_running_program(const fault_arguments&, const passing& context) {
    return context.machine != nullptr && context.machine->is_running();
}

[[nodiscard]] inline bool runs_program(node_id here, nemesis& injector) {
    const machine_port* const machine = injector.programs().machine_of(here);
    return machine != nullptr && machine->is_running();
}

/// Ends the program at a site, if it runs, and starts it again after `downtime` unless that is 0.
inline disposition end_program_here(program_action action, duration downtime, node_id here,
                                    nemesis& injector) {
    if (!runs_program(here, injector)) return disposition::pass();
    injector.note_at(action == program_action::kill ? "kill" : "stop", here);
    if (injector.end_program(here, action, usual_grace) && downtime > duration{0})
        injector.restart_after(here, downtime);
    return disposition::pass();  // the machine still sends or receives the packet
}

/// For site_form::weaker, if the first form of the kind is permanent unless it has a duration.
template <fault_kind kind>
[[nodiscard]] std::vector<deviation> with_restart(const fault_arguments& arguments,
                                                  const site_label& site, const site_label&) {
    if (arguments.time != duration{0}) return {};
    return {deviation{std::string(row_of(kind).sites.front().verb), site, {"for", "5s"}}};
}

/// Whether the site is that of a packet with a request to its node, and the fault applies.
template <proxy_fault fault>
[[nodiscard]] bool fits_call(const fault_arguments&, const passing& context) {
    const auto* const calls = dynamic_cast<const call_port*>(context.machine);
    const envelope& packet = context.message;
    return calls != nullptr && !context.is_sent() && packet.ordinal != 0 && !packet.is_timer &&
           packet.destination.node == context.here && calls->can_fail(fault, packet);
}

/// Whether the site is that of a packet which its node sends or receives, and the action applies.
template <stream_action action>
[[nodiscard]] bool fits_stream(const fault_arguments&, const passing& context) {
    const envelope& packet = context.message;
    const node_id endpoint = context.is_sent() ? packet.source.node : packet.destination.node;
    return context.machine != nullptr && packet.ordinal != 0 && !packet.is_timer &&
           endpoint == context.here && (action == stream_action::reset || !context.is_sent()) &&
           context.machine->fits(action, packet);
}

/// A schedule may name any packet, so the action has no effect unless it fits.
template <stream_action action>
disposition alter_stream_here(const fault_arguments& arguments, const passing& context,
                              nemesis& injector) {
    if (!fits_stream<action>(arguments, context)) return disposition::pass();
    const char* const verb = action == stream_action::reset   ? "reset"
                             : action == stream_action::split ? "split"
                                                              : "join";
    injector.note_at(verb, context.here);
    injector.programs().alter_stream(context.here, action, context.message,
                                     arguments.bit.value_or(0));
    // Otherwise the peer could read the packet before the reset arrives.
    return action == stream_action::reset && context.is_sent() ? disposition::drop("reset")
                                                               : disposition::pass();
}

}  // namespace partita
