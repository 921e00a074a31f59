#pragma once

#include "../common/planted.hpp"

namespace partita::kv {

/// Bugs in the guarantees that store() gives under any faults.
inline constexpr planted_bug bugs[] = {
    {"P13", "duplicate-acks", "duplicate replies count toward a quorum", "folklore",
     "app kv atomic=on r=1 w=3 bug=duplicate-acks\n"
     "fault duplication n2\n"
     "n1 write x 1\n"
     "n3 read x\n"
     "omit n1 -> n3 put_object #1\n"},
    {"P9", "shrinking-quorum", "a write needs only the replicas that reply within half the timeout",
     "Kafka replication as in Alvaro et al., Lineage-driven fault injection, 2015, "
     "figure 10",
     "app kv atomic=on bug=shrinking-quorum\n"
     "n1 write x 1\n"
     "n2 read x\n"
     "isolate n1 at receive n2 -> n1 object_found #1 for 2s\n"},
    {"P10", "no-write-back", "a read does not write its result back before it returns",
     "Attiya, Bar-Noy and Dolev, Sharing memory robustly, 1995",
     "app kv atomic=on bug=no-write-back repair=off handoff=off exchange=off\n"
     "n1 write x 1\n"
     "n1 read x\n"
     "n2 read x\n"
     "omit n1 -> n2 put_object #1\n"
     "omit n1 -> n3 put_object #1\n"},
    {"P11", "no-query", "a writer does not query the last timestamp",
     "Lynch and Shvartsman, Robust emulation of shared memory, 1997",
     "app kv atomic=on bug=no-query\n"
     "n2 write x 1\n"
     "n1 write x 2\n"
     "n3 read x\n"},
    {"G1", "no-tombstone", "a delete leaves no tombstone",
     "Demers et al., Epidemic algorithms, 1987, section 2; scylladb/scylladb#14991",
     "app kv bug=no-tombstone\n"
     "n1 write x 1\n"
     "n1 delete x\n"},
    {"KV1", "no-sync", "a write is acknowledged before it is on disk",
     "Pillai et al., All file systems are not created equal, 2014",
     "app kv replicas=1 r=1 w=1 bug=no-sync\n"
     "n1 write x 1\n"
     "fault crash n2\n"
     "fault restart n2\n"},
};

/// Bugs in hints and read repair, which alone ensure convergence if no node crashes.
inline constexpr planted_bug repair_bugs[] = {
    {"P3", "blind-repair", "a read repair overwrites any stored value",
     "Partisan, protocols/alsberg_day_acked.erl",
     "app kv bug=blind-repair exchange=off consistency=eventual\n"
     "n2 read x &\n"
     "n3 write x 1\n"
     "n1 delete x\n"},
    {"KV2", "forgetful-hint", "a hint for an absent replica is sent only once",
     "DeCandia et al., Dynamo, 2007, section 4.6",
     "app kv bug=forgetful-hint exchange=off consistency=eventual\n"
     "fault partition { n3 } { n1 n2 }\n"
     "n1 write x 1\n"
     "wait 10s\n"},
};

/// Bugs in key transfer. Not searched for, because random workloads have no joins or leaves.
inline constexpr planted_bug ring_bugs[] = {
    {"KV3", "hasty-hand-over", "a former owner drops a key before the new owner has it",
     "well known",
     "app kv replicas=1 r=1 w=1 bug=hasty-hand-over\n"
     "n1 write x 1\n"
     "leave n2\n"
     "omit n2 -> n3 on transfer hand_over #1\n"},
};
using bug = common::bug_selector<bugs, repair_bugs, ring_bugs>;

}  // namespace partita::kv
