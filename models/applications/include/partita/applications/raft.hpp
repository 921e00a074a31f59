#pragma once

#include <partita/trials/application.hpp>

/// Registers replicated by Raft (Ongaro and Ousterhout, USENIX ATC 2014; Ongaro's thesis, Stanford
/// 2014): leader election, log replication, members that change one at a time, reads by read index,
/// clients with sessions.
namespace partita::raft {

/// The registers as an application under test, `raft`.
///
/// Commands: `NODE write KEY VALUE`, `NODE append KEY VALUE`, `NODE read KEY`; `NODE remove SERVER`
/// and `NODE add SERVER` change the membership; `NODE campaign` starts an election and reports
/// within 5 ms whether the node leads. Any node accepts commands: a client tries the local server,
/// follows leader hints, and retries in the same session for 2 s, after which the outcome is
/// unknown (TIMEOUT). A request may be logged more than once but is applied once. The leader cannot
/// be removed ("it leads"); another server must campaign first.
///
/// `members=N`: the first N nodes are the initial members; the others wait to be added.
///
/// `lease=yes`: a leader confirmed by its followers serves reads locally for 120 ms (thesis,
/// 6.4.1). The followers do not vote for another server for 150 ms. Both periods use timers, so
/// clocks may jump arbitrarily and drift by 10%.
///
/// Term, vote and log are synced before any reply. Guarantees under any amount of message loss,
/// delay, reordering and duplication, partitions, pauses, crashes and restarts:
///
///     election-safety        at most one leader is elected in a term, and once
///     leader-completeness    a leader has all that was committed in earlier terms
///     state-machine-safety   no two servers apply different entries at one index
///     keeps-committed        no server truncates an applied entry
///     linearizable           writes, appends and reads of each register
///     converges              after faults end, all live members apply the same entries; requires
///                            a live majority according to every server's log, since a membership
///                            change may be incomplete
///
/// Messages have no checksum, so corruption may violate any of these.
///
/// Servers with equal, fully committed logs stop heartbeats and election timeouts, like
/// CockroachDB's quiescent ranges. A server wakes when its client finds no leader or gets no reply,
/// or when the leader's node is reported down. Retries back off; a trial in which a member stays
/// down ends at its bound of 15 s. A leader with a fully committed log appends the first entry of
/// its term on demand. An append carries one entry, so that each loss is a separate fault.
///
/// Not implemented, because trials are short: compaction of the log and of sessions, pre-vote,
/// leadership transfer, and catch-up rounds for new members.
///
/// `bug=NAME` enables one of the bugs listed by `partita zoo --list`. A few thousand random trials
/// find all but commit-by-counting and early-change, which need one particular order of about six
/// events.
[[nodiscard]] application service();

}  // namespace partita::raft
