#pragma once

#include <partita/trials/application.hpp>

/// Epidemic replication: Demers, Greene, Hauser, Irish, Larson, Shenker, Sturgis, Swinehart, Terry:
/// Epidemic algorithms for replicated database maintenance (PODC 1987).
namespace partita::gossip {

/// The application `gossip`: a key-value database replicated on every node, and broadcast. One node
/// persists and acknowledges an update; `protocol` selects how it reaches the others. The greater
/// timestamp wins; the originating node breaks ties.
///
///     protocol            method (section of the paper)
///     direct-mail         one message to each node (1.2)
///     direct-mail-acked   messages are resent until acknowledged, also after a restart
///     anti-entropy        a node with updates reconciles with one peer per round, in random order,
///                         until each peer has confirmed equal contents (1.3, push-pull)
///     rumor-mongering     a node sends an update to a random peer each round, until two in a row
///                         already had it (1.4: feedback, counter); backed by anti-entropy (1.5)
///
/// Rounds stop when there is nothing to send, and back off while a node is down.
///
/// A delete leaves a death certificate. The mail protocols keep it permanently. The others drop it
/// after `certificates`, except on two nodes that keep it dormant. These reactivate it, with its
/// ordinary timestamp unchanged, when they receive the deleted item (section 2). The paper assumes
/// that the certificate reaches those two in time; here a node renews it until they confirm it.
///
/// Commands: `NODE put KEY VALUE`, `NODE delete KEY`, `NODE read KEY`; `NODE broadcast VALUE`;
/// `NODE idle DURATION` makes the client wait.
///
/// Guarantees after message loss, delay, reordering and duplication, partitions, pauses, crashes
/// and restarts have ended:
///
///     property            direct-mail  acked  anti-entropy, rumor-mongering
///     no-creation         yes          yes    yes     stored and delivered values were written
///     no-duplication      yes          yes    yes     a message is delivered once at each node
///     reliable-broadcast  no           no     yes     all live nodes deliver what one of them
///                                                     delivered or broadcast
///     converges           no           no     (1)     all live nodes hold the same values
///     last-update         no           no     (1)     no live node has overwritten these values
///     mail-arrives        no           yes    (1)     the previous three, for writes of live nodes
///
/// (1) Unless both keepers of a dormant certificate fail permanently while an older copy exists.
///
/// Properties marked "no" are checked only on request (`--property reliable-broadcast`). One lost
/// message then breaks direct mail, and a sender crash breaks acknowledged mail, because receivers
/// do not forward. Updates are ordered by node clocks, which are synchronized exactly in simulation
/// and only approximately on real machines.
[[nodiscard]] application demers();

}  // namespace partita::gossip
