#pragma once

#include <cstdint>
#include <string>

#include <partita/runtime/context.hpp>
#include <partita/runtime/delivery.hpp>

// Protocol messages for monitors, links, flow control and losses.
namespace partita::detail {

/// Create and cancel a monitor on the watched actor's node.
struct monitor_request {
    actor_id watched;
};
PARTITA_MESSAGE(monitor_request, watched)
struct demonitor_request {
    actor_id watched;
};
PARTITA_MESSAGE(demonitor_request, watched)

struct actor_link_request {};
PARTITA_MESSAGE(actor_link_request)
struct actor_unlink_request {};
PARTITA_MESSAGE(actor_unlink_request)
/// Reports that the linked source has ended or, if `asked`, requests the destination to stop.
struct actor_exit_signal {
    std::string reason;
    bool asked = false;
};
PARTITA_MESSAGE(actor_exit_signal, reason, asked)

/// See flow_control. `sent` is the weight of all messages to the destination so far.
struct room_question {
    std::uint64_t sent = 0;
};
PARTITA_MESSAGE(room_question, sent)
struct room_answer {
    actor_id target;
    std::uint64_t sent = 0;
    bool has_room = false;
};
PARTITA_MESSAGE(room_answer, target, sent, has_room)

/// See node_losses.
struct loss_report {
    undelivered notice;
    std::uint64_t count = 0;
};
PARTITA_MESSAGE(loss_report, notice, count)
struct losses_due {};
PARTITA_MESSAGE(losses_due)

/// Whether the address is that of a node's thread, and not of an actor.
[[nodiscard]] inline bool is_runtime_address(actor_id address) {
    return !address.is_named() && address.ordinal() == 0;
}

/// Requests reliable delivery, or leaves it to the channel.
[[nodiscard]] inline send_options reliable_if(bool reliable) {
    return reliable ? send_options{.reliable = true} : send_options{};
}

/// A hash filter for the types above, `down` and `request_failed`. Rules out about five in six
/// application messages.
[[nodiscard]] inline bool may_be_runtime_message(const message_type& type) {
    constexpr auto bit_of = [](const message_type& each) { return 1ULL << (each.hash & 63); };
    constexpr std::uint64_t bits =
        bit_of(message_type_of<monitor_request>) | bit_of(message_type_of<demonitor_request>) |
        bit_of(message_type_of<down>) | bit_of(message_type_of<request_failed>) |
        bit_of(message_type_of<actor_link_request>) |
        bit_of(message_type_of<actor_unlink_request>) | bit_of(message_type_of<actor_exit_signal>) |
        bit_of(message_type_of<room_question>) | bit_of(message_type_of<room_answer>) |
        bit_of(message_type_of<loss_report>) | bit_of(message_type_of<losses_due>);
    return (bit_of(type) & bits) != 0;
}

}  // namespace partita::detail
