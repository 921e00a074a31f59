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
/// Reliable: a message is repeated until it is acknowledged. It is delivered at least once while
/// the sender is up, even if the receiver restarts. With `deduplicate` it is delivered exactly once
/// per incarnation of the receiver, and not again after an earlier incarnation acknowledged it.
/// Messages of one sender (or partition key) on one channel arrive in order. An acknowledgement
/// means that the message was passed to the actor or that the actor does not exist, not that it was
/// processed. Messages are lost if the sending node stops. They are given up only if their
/// destination is away for queue_limits::absence, and refused if queue_limits::unacknowledged is
/// full; the sender then receives `undelivered`. Reliable messages are not ordered relative to
/// other messages.
///
/// Causal (Raynal, Schiper, Toueg, IPL 39, 1991, with a sparse matrix): reliable, and delivered
/// only after all causally preceding causal messages to that node, across all nodes and causal
/// channels. The actors of a node count as one process: a message that one receives precedes all
/// that any of them sends later. A causal message targets one incarnation of its destination.
/// Dependencies through non-causal messages are not tracked.
namespace partita {

/// How messages are repeated; queue_limits has the sizes. All nodes should use the same values.
struct delivery_options {
    duration retransmit_interval = std::chrono::seconds(1);       ///< before the second try; > 0
    duration retransmit_interval_max = std::chrono::seconds(30);  ///< back-off limit
    /// Larger payloads are rejected. On sockets, also limited by socket_limits::frame_bytes_max.
    std::uint32_t message_bytes_max = UINT32_MAX;
    /// False: duplicates may be delivered, as in Partisan. Causal messages are always deduplicated.
    bool deduplicate = true;
    /// The incarnation assumed for an unknown node. Use 1 if incarnations start at 1 and
    /// running_node::peer_up reports each later one, as in simulation. Use 0 if unknown, as for
    /// socket nodes behind relays; the first message to such a node then takes two tries.
    std::uint64_t incarnation_assumed = 1;
};

/// Notifies the sender of a message that the runtime has lost at a limit, or for lack of a
/// connection or a route. If `tries` is 0, it was never sent; otherwise it may still have arrived.
/// A handler gets it only if it accepts it. A fiber need not receive it.
struct undelivered {
    actor_id destination;
    std::string type;  ///< of the message
    std::uint32_t tries = 0;
    std::string reason;
};
PARTITA_MESSAGE(undelivered, destination, type, tries, reason)

}  // namespace partita
