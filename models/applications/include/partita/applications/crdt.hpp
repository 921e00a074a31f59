#pragma once

#include <partita/trials/application.hpp>

/// Conflict-free replicated data types: Shapiro, Preguiça, Baquero, Zawirski: A comprehensive study
/// of convergent and commutative replicated data types (INRIA RR-7506, 2011).
namespace partita::crdt {

/// The application `crdt`: one object with a replica on every node. A replica accepts updates
/// without coordination and propagates them later.
///
///     type          updates                          value
///     g-counter     increment N                      the sum (specification 6)
///     pn-counter    increment N, decrement N         the sum (specification 7)
///     g-set         add V                            all added elements (specification 11)
///     or-set        add V, remove V                  elements with an add that no remove observed:
///                                                    a concurrent add wins (specification 15)
///     lww-register  write V                          the last write by Lamport time (spec. 8)
///
/// With `transport=state`, replicas send and merge whole states; the OR-set has no tombstones
/// (Bieniusa et al.: An optimized conflict-free replicated set, 2012). With `transport=op`, they
/// send each persisted update in causal order and forward updates that a peer lacks; the OR-set
/// needs only its tags. Both stop sending once all peers are known to be up to date, and retry
/// every 8 s while a node is down. An update is acknowledged once it is on the local disk, which
/// suffices for a restart.
///
/// Commands: `NODE increment N`, `decrement N`, `add V`, `remove V`, `write V`; `NODE read`; `NODE
/// idle DURATION` waits so that updates can spread. An update that the type does not support, or
/// the removal of an absent element, returns FAIL.
///
/// Guarantees under message loss, delay, reordering and duplication, partitions, pauses, crashes
/// and restarts:
/// - `value`: a replica's value always matches the type's specification, applied to the updates it
///   has received and their visibility relation (Burckhardt, Gotsman, Yang, Zawirski: Replicated
///   data types, POPL 2014); replicas with the same updates are equal (strong eventual
///   consistency);
/// - `converges`: after faults end, the value on each live node reflects all updates of live nodes;
/// - `counts`: counters and the g-set pass check_counter and check_set, with each node's final
///   value as a last read. An update from a node that stays down may or may not be visible.
///
/// There is no bound on propagation time and no guarantee under message corruption.
[[nodiscard]] application replicated();

}  // namespace partita::crdt
