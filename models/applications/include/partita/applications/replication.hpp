#pragma once

#include <partita/trials/application.hpp>

/// Primary-backup replication (Alsberg and Day, A Principle for Resilient Sharing of Distributed
/// Resources, 1976).
namespace partita::replication {

/// A replicated register per key as an application under test, `primary-backup`.
///
/// Commands: `NODE write KEY VALUE` and `NODE read KEY`. Any node forwards them to the primary. The
/// client gives up after 4 s (TIMEOUT); the write may take effect, even later.
///
/// The primary orders the writes and backups accept them in that order. A write becomes visible and
/// is acknowledged once all members have it on disk. The variants differ in how they handle
/// failures. Guarantees under message loss, delay, reordering and duplication, partitions, pauses,
/// crashes and restarts:
///
///     variant     promises
///     plain       linearizable; each node has every acknowledged write
///     acked       the same; and once all nodes are up, all have the same writes, all committed
///     membership  linearizable; no acknowledged write is lost; and while a majority is up and
///                 connected, clients are served again after a few seconds
///
/// `plain` never resends: after one lost message no further write is acknowledged. `plain` and
/// `acked` use n1 as primary and wait for a failed backup. `membership` changes the view (primary
/// and members) to exclude a node that is silent for about 2 s. Both sides of a partition could do
/// so; Alsberg and Day left this open, and Partisan's heartbeats cause split brain. Here a view
/// needs a majority of all nodes, which durably promise to reject earlier views. Its primary starts
/// from their most recent log (as in Viewstamped Replication, Oki and Liskov 1988) and confirms its
/// role with a majority before each read. A returning node joins through a new view.
///
/// Properties: linearizable; kept (for `membership`: checked on the log that a view change would
/// choose, if a majority is up at the end); converged (no write stays pending, and logs are equal
/// if all nodes are up; for `plain` checked only on request, and one lost message violates it);
/// quiet (all timers stop when all nodes are up). Recovery time is not checked. Logs are never
/// compacted, and the set of nodes is fixed. Retries continue while a node is missing.
///
/// `bug=NAME` enables one of the bugs listed by `partita zoo --list`; tests/scenarios/replication
/// demonstrates some of them.
[[nodiscard]] application primary_backup();

}  // namespace partita::replication
