#pragma once

#include "../common/planted.hpp"

namespace partita::raft {

/// The planted bugs of service().
inline constexpr planted_bug bugs[] = {
    {"R2", "ballot-in-memory", "neither the term nor the vote is on the disk",
     "paper, figure 2; datatechnology/cornerstone#65, wenweihu86/raft-java#57",
     "app raft nodes=3 bug=ballot-in-memory\n"
     "n1 remove n1\n"
     "crash n1 at send n1 -> n3 append #2 for 1ms\n"},
    {"R3", "vote-reset", "a server forgets its vote when it learns of a leader",
     "camunda/camunda#5356",
     "app raft nodes=3 bug=vote-reset\n"
     "fault ingress_delay n3 2s\n"
     "n3 read x &\n"
     "n3 campaign\n"},
    {"R4", "own-vote-twice", "a candidate counts its own vote twice", "ktoso/akka-raft#50",
     "app raft nodes=3 bug=own-vote-twice\n"
     "n1 campaign &\n"
     "n2 campaign\n"},
    {"R17", "any-log-wins", "a candidate with an outdated log receives votes", "paper, 5.4.1",
     "app raft nodes=3 bug=any-log-wins\n"
     "n1 append x c\n"
     "delay n1 -> n2 append #1 by 208ms\n"},
    {"R1", "commit-by-counting", "an entry of an earlier term is committed once a majority has it",
     "paper, 5.4.2 and figure 8; logcabin/logcabin#44, canonical/raft#220",
     "app raft nodes=3 bug=commit-by-counting\n"
     "n1 campaign\n"
     "n1 write x a &\n"
     "n3 campaign\n"
     "n3 write x b &\n"
     "n1 campaign\n"
     "wait 5ms\n"
     "fault partition { n1 } { n2 n3 }\n"
     "delay n1 -> n3 append #2 by 2ms\n"},
    {"R14", "blind-cut", "an append truncates the log even without a conflict",
     "paper, 5.3: only if an existing entry conflicts",
     "app raft nodes=3 bug=blind-cut\n"
     "n2 append x a\n"
     "delay n2 -> n1 append #2 by 38ms\n"},
    {"R15", "commit-past-match",
     "a follower commits beyond the last entry known to match the leader's log",
     "paper, figure 2: min(leaderCommit, index of last new entry)",
     "app raft nodes=3 bug=commit-past-match\n"
     "n2 read x\n"
     "fault egress_delay n2 237ms\n"
     "n1 write x a\n"},
    {"R18", "log-in-memory", "an entry is acknowledged before it is on the disk",
     "paper, figure 2: updated on stable storage before responding",
     "app raft nodes=3 bug=log-in-memory\n"
     "n1 remove n3\n"
     "fault crash n1\n"
     "fault restart n1\n"},
    {"R5", "early-change",
     "members change before the leader has committed an entry of its own term",
     "Ongaro, raft-dev, 2015; atomix/copycat#23, baidu/braft#182",
     "app raft nodes=4 bug=early-change\n"
     "n1 campaign\n"
     "n1 remove n4 &\n"
     "n2 campaign\n"
     "n2 remove n1\n"
     "n1 campaign\n"
     "omit n2 -> n3 append #2\n"},
    {"R19", "two-changes", "members change before the previous change is committed", "thesis, 4.1",
     "app raft nodes=3 bug=two-changes\n"
     "n1 remove n3 &\n"
     "n1 remove n2\n"
     "n2 campaign\n"},
    {"R6", "committed-members-only",
     "a candidate uses the committed configuration instead of the latest",
     "thesis, 4.1; eBay/NuRaft#67, andy-yx-chen/jraft#1",
     "app raft nodes=3 bug=committed-members-only\n"
     "n1 remove n3\n"
     "n1 remove n2\n"},
    {"R9", "early-read", "a leader reads before it has committed an entry of its own term",
     "thesis, 6.4; etcd-io/etcd#7331, tikv/tikv#6340",
     "app raft nodes=3 bug=early-read\n"
     "n2 write x a\n"
     "n1 campaign\n"
     "n1 read x\n"},
    {"R10", "unconfirmed-read", "a leader reads without making sure that it still leads",
     "thesis, 6.4; deventlab/d-engine#381",
     "app raft nodes=3 bug=unconfirmed-read\n"
     "n1 write x a\n"
     "fault partition { n1 } { n2 n3 }\n"
     "n2 write x b\n"
     "n1 read x\n"},
    {"R20", "no-sessions", "a duplicate request is applied again", "thesis, 6.3",
     "app raft nodes=3 bug=no-sessions\n"
     "n1 write x a\n"
     "n2 append x b\n"
     "n3 read x\n"
     "duplicate n2 -> n1 client_request #1\n"},
};
inline constexpr planted_bug lease_bugs[] = {
    {"R21", "lease-by-clock", "a leader's lease ends by a clock that may be set back",
     "thesis, 6.4.1",
     "app raft nodes=3 lease=yes bug=lease-by-clock\n"
     "n1 read x\n"
     "fault clock n1 -187ms\n"
     "fault partition { n1 } { n2 }\n"
     "n2 write x b\n"
     "n1 read x\n"},
};
using bug = common::bug_selector<bugs, lease_bugs>;

}  // namespace partita::raft
