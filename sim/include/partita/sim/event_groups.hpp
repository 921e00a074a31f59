#pragma once

#include <concepts>

#include <partita/runtime/membership.hpp>
#include <partita/sim/trace.hpp>

/// Predicates that classify the events of a trace.
namespace partita {

[[nodiscard]] constexpr bool is_one_of(event_kind kind, std::same_as<event_kind> auto... kinds) {
    return ((kind == kinds) || ...);
}

/// Whether the event is the effect of a fault on a message.
[[nodiscard]] constexpr bool is_message_fault(event_kind kind) {
    using enum event_kind;
    return is_one_of(kind, drop, delay, duplicate, rewrite);
}

/// Whether the event stops or starts a whole node.
[[nodiscard]] constexpr bool is_node_fault(event_kind kind) {
    using enum event_kind;
    return is_one_of(kind, crash, restart, pause, resume);
}

/// Whether the event is a fault, its effect, a failure or a bound.
[[nodiscard]] constexpr bool is_disturbance(event_kind kind) {
    using enum event_kind;
    return is_message_fault(kind) || is_node_fault(kind) ||
           is_one_of(kind, fault, disk_fault, failure, bound);
}

/// Whether the message is for the membership protocol, or for a node rather than an actor
/// (acknowledgements, monitor requests). Requires: a message event.
[[nodiscard]] inline bool is_runtime_message(const traced_event& event) {
    const actor_id target = event.destination;
    return event.channel.hash == membership_channel.hash ||
           target == actor_id::named(target.node, membership_name) ||
           (!target.is_named() && target.ordinal() == 0);
}

}  // namespace partita
