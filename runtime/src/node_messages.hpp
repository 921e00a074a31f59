#pragma once

#include <cstdint>
#include <string>

#include <partita/runtime/context.hpp>

// Protocol messages for monitors and links.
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

/// Requests reliable delivery, or leaves it to the channel.
[[nodiscard]] inline send_options reliable_if(bool reliable) {
    return reliable ? send_options{.reliable = true} : send_options{};
}

/// A hash filter for the types above, `down` and `request_failed`. Rules out about nine in ten
/// application messages.
[[nodiscard]] inline bool may_be_runtime_message(const message_type& type) {
    constexpr auto bit_of = [](const message_type& each) { return 1ULL << (each.hash & 63); };
    constexpr std::uint64_t bits =
        bit_of(message_type_of<monitor_request>) | bit_of(message_type_of<demonitor_request>) |
        bit_of(message_type_of<down>) | bit_of(message_type_of<request_failed>) |
        bit_of(message_type_of<actor_link_request>) |
        bit_of(message_type_of<actor_unlink_request>) | bit_of(message_type_of<actor_exit_signal>);
    return (bit_of(type) & bits) != 0;
}

}  // namespace partita::detail
