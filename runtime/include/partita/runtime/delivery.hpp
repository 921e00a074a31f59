#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>

/// Reliable and causal delivery, end to end across any relays. Request it per message
/// (send_options) or per channel (channel_options).
///
/// Reliable: a message is retransmitted until acknowledged. It is delivered at least once while the
/// sender is up, even if the receiver restarts. With `deduplicate` it is delivered exactly once per
/// incarnation of the receiver, and not again after an earlier incarnation acknowledged it.
/// Messages of one sender (or partition key) on one channel arrive in order. An acknowledgement
/// means that the message was passed to the actor or that the actor does not exist, not that it was
/// processed. Messages are lost if the sending node stops or gives up. If too much is
/// unacknowledged, the sender receives `undelivered` immediately; a fiber blocks before that limit.
/// Reliable messages are not ordered relative to other messages.
///
/// Causal (Raynal, Schiper, Toueg, IPL 39, 1991, with a sparse matrix): reliable, and delivered
/// only after all causally preceding causal messages to that node, across all nodes and causal
/// channels. The actors of a node count as one process: a message that one receives precedes all
/// that any of them sends later. A causal message targets one incarnation of its destination.
/// Dependencies through non-causal messages are not tracked.
namespace partita {

/// Retransmission and buffering options. Communicating nodes should use the same values.
struct delivery_options {
    duration retransmit_interval = std::chrono::seconds(1);       ///< before the second try; > 0
    duration retransmit_interval_max = std::chrono::seconds(30);  ///< back-off limit
    std::uint32_t tries_max = 10;  ///< consecutive unanswered tries before giving up; >= 1
    /// Larger payloads are rejected. On sockets, also limited by socket_limits::frame_bytes_max.
    std::uint32_t message_bytes_max = UINT32_MAX;
    std::size_t outstanding_max = 100'000;  ///< unacknowledged messages to one node
    /// Payload limit for those messages, and for all held incoming messages. On sockets, at most
    /// socket_limits::queue_bytes_max.
    std::size_t outstanding_bytes_max = 256 << 20;
    /// False: duplicates may be delivered, as in Partisan. Causal messages are always deduplicated.
    bool deduplicate = true;
    std::size_t held_max = 10'000;  ///< received messages that wait for others
    /// Maximum wait for predecessors; those that arrive later are rejected. Should exceed the time
    /// after which a sender gives up (181 s with these defaults).
    duration hold_max = std::chrono::seconds(240);
    /// The incarnation assumed for an unknown node. Use 1 if incarnations start at 1 and
    /// running_node::peer_up reports each later one, as in simulation. Use 0 if unknown, as for
    /// socket nodes behind relays; the first message to such a node then takes two tries.
    std::uint64_t incarnation_assumed = 1;
    /// Whether an actor receives `undelivered` for each abandoned message. Handlers that do not
    /// accept it are unaffected; a fiber must receive it, or its mailbox fills up.
    bool report_undelivered = false;
    /// The same for handler actors only. Always set on sockets.
    bool report_to_handlers = false;
};

/// Notifies the sender that a message was abandoned, or never sent (`tries` is 0). An abandoned
/// message may still have arrived.
struct undelivered {
    actor_id destination;
    std::string type;  ///< of the message
    std::uint32_t tries = 0;
    std::string reason;
};
PARTITA_MESSAGE(undelivered, destination, type, tries, reason)

}  // namespace partita
