#pragma once

#include <partita/trials/application.hpp>

/// A replicated key-value store modelled on Dynamo and Riak Core, the system tested in the Partisan
/// slides: consistent hashing with virtual nodes, N replicas of each key, quorums, read repair,
/// hinted hand-off, and a ring that nodes join and leave.
namespace partita::kv {

/// The store as an application under test, `kv`.
///
/// Commands: `NODE read KEY [EXPECTED]`, `NODE write KEY VALUE`, `NODE delete KEY`,
/// `NODE echo TEXT`; `join A B` (B joins the ring of A), `leave A`. A read or write that does not
/// reach its quorum in time has outcome unknown (TIMEOUT): it may take effect, even later. An echo
/// makes one round trip to the first owner of TEXT and needs no quorum.
/// Custom fault: `fault byzantine NODE [bitflip|diskloss]`. Every value on the node becomes -1 and
/// loses its timestamp (bitflip), or is erased (diskloss).
///
/// Guarantees under any message faults, partitions, pauses, crashes and restarts:
///
///     replicas r w atomic storage    holds
///     N        any  off   durable    eventual: replicas converge, no acknowledged write is lost
///     N  r+w > N    on    durable    linearizable as well (versions=timestamps)
///     N        any  any   memory     replicas converge; a crash may lose what was acknowledged
///
/// `consistency=promised` checks this table; other values select a specific model. With atomic=off
/// no quorum size gives linearizability, causality or session guarantees: a timed-out write may be
/// visible to one read and not to the next. handoff=on makes quorums sloppy if there are more nodes
/// than replicas (unless atomic=on). exchange=off loses convergence when a coordinator crashes.
/// checksum=off accepts corrupted values. r + w <= N allows stale reads even without faults. Writes
/// are ordered by coordinator clocks, which are synchronized exactly in simulation and
/// approximately on real machines. A node always stamps a write later than any that it has read or
/// stored. Real nodes have atomic=on by default, because their clocks differ.
///
/// `consistency=deck` is the model of the slides: a read returns the last acknowledged write, even
/// during a partition. Each of their three counterexamples violates it.
///
/// `bug=NAME` enables one of the bugs listed by `partita zoo --list`;
/// tests/scenarios/kv/bug-NAME.scenario is its minimal counterexample.
///
/// Random workloads have no joins or leaves. While the ring changes, only convergence is
/// guaranteed, and only after crashed nodes restart: a node that stays down may be the only one
/// that knows both halves of a ring. Tombstones are never removed.
[[nodiscard]] application store();

}  // namespace partita::kv
