#pragma once

#include <partita/trials/application.hpp>

namespace partita::commit {

/// The application `atomic-commit`: correct two-phase commit (Bernstein, Hadzilacos and Goodman,
/// Concurrency Control and Recovery in Database Systems, 1987, chapter 7). Votes and decisions are
/// synced before they are sent, decisions are resent until acknowledged, and a participant in doubt
/// repeatedly queries all others (cooperative termination, 7.4).
///
/// Command: `NODE commit VALUE [no=NODE ...]`. All nodes participate; the named ones vote no.
/// Returns ok (committed), fail (aborted), or TIMEOUT after 4 s.
///
/// Guarantees under message loss, delay, reordering and duplication, partitions, pauses, crashes
/// and restarts (AC1 to AC5 as in 7.3; the caller's result counts as a decision):
///
///     AC1  all decisions are equal
///     AC2  no node reverses a decision
///     AC3  a transaction commits only if all nodes voted yes
///     AC4  without failures, it commits if all voted yes. Checked as: a coordinator that stays up
///          waits 1 s for votes before it aborts, unless a node voted no
///     AC5  once all nodes are up and connected, every voter decides. While some are down, no live
///          node stays in doubt if another live node has decided or has not voted
///
/// `resend=off` sends a decision once; a node that misses it must ask. The guarantees still hold.
///
/// The protocol blocks: after all have voted yes, participants stay in doubt while the coordinator
/// is down (7.4, theorem 7.2). This violates none of the above. The property `nonblocking` (no live
/// node ends in doubt) is checked with `require=nonblocking` or `check nonblocking`.
///
/// `bug=NAME` enables one of the bugs listed by `partita zoo --list`.
[[nodiscard]] application atomic_commit();

}  // namespace partita::commit
