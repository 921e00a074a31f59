#pragma once

#include <partita/trials/application.hpp>

/// Causal broadcast: Birman, Schiper, Stephenson: Lightweight causal and atomic group multicast
/// (ACM TOCS 9(3), 1991), section 5.1.
namespace partita::causal_broadcast {

/// The application `causal-broadcast`. A message carries its sender's vector clock. A receiver
/// buffers it until it is the sender's next message and everything the sender had delivered has
/// been delivered locally. The paper assumes reliable channels; here each node persists delivered
/// messages and resends them until all others acknowledge them. A restarted node recovers its clock
/// and receives missing messages from the others.
///
/// Commands: `NODE broadcast VALUE`; `NODE reply VALUE` broadcasts once the node has delivered an
/// unanswered message from another node (TIMEOUT after 3 s; it may still take effect); `NODE read`
/// returns the values in delivery order. A broadcast is acknowledged once it is on the sender's
/// disk. Each value is broadcast once.
///
/// Guarantees under message loss, delay, reordering and duplication, partitions, pauses, crashes
/// and restarts:
/// - `causal-order`: a message is delivered after all that its sender had broadcast or delivered
///   before it. Causality is derived from the trace, not from the clocks under test;
/// - `no-duplication`, `no-creation`: a node delivers a message at most once, even across restarts,
///   and only if it was broadcast;
/// - `agreement`: after faults end, all live nodes have delivered the same messages;
/// - `validity`: these include every broadcast that a live node acknowledged.
///
/// Concurrent messages are delivered in any order. A message is lost if its only copy is on a node
/// that stays down.
[[nodiscard]] application bss();

}  // namespace partita::causal_broadcast
