#pragma once

#include <partita/trials/application.hpp>

/// Broadcast over any overlay.
namespace partita::broadcast {

/// The application `broadcast`. The parameter `by` selects the implementation:
///
///     runtime   reliable self.broadcast(): direct messages if all nodes know each other, otherwise
///               the runtime's broadcast trees
///     actor     an actor that runs the same state machine, `plumtree`, over the connections of its
///               node, on any overlay
///
/// Commands: `NODE broadcast VALUE`; `NODE delivered` returns the node's values in delivery order;
/// `NODE idle DURATION` makes the client wait.
///
/// Guarantees after message loss, delay, reordering and duplication, partitions, pauses, crashes
/// and restarts have ended:
///
///     no-creation      every delivered value was broadcast
///     no-duplication   a node delivers a value at most once per incarnation
///     reliable         among the nodes that have been up since a broadcast, if one has the value,
///                      all that are reachable from it deliver it. Direct messages come only from
///                      the origin and go to the nodes it knew. Holds if the last fault was soon
///                      after the broadcast: trees retain a value for a minute and announce it to
///                      one neighbour every 10 s
///     thrifty          (actor) after an undisturbed broadcast, the next costs one message per node
///     asks-the-living  (actor) no node requests a message from a peer that it knows to be down
///
/// `bug=NAME` enables one of the bugs listed by `partita zoo --list`, in the actor.
[[nodiscard]] application to_all();

}  // namespace partita::broadcast
