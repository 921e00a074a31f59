#pragma once

#include "../common/planted.hpp"

namespace partita::broadcast {

/// The planted bugs of to_all().
inline constexpr planted_bug bugs[] = {
    {"B1", "asks-once", "a missing message is requested only once",
     "n0-computer/iroh-gossip b65cdce: a graft timer that is not cleared",
     "app broadcast by=actor nodes=2 bug=asks-once\n"
     "n1 broadcast 1\n"
     "omit n2 -> n1 graft #1\n"},
    {"B2", "deaf-to-prune", "a node keeps forwarding after a prune",
     "n0-computer/iroh-gossip 0abface: the eager relation has to be symmetric",
     "app broadcast by=actor nodes=3 bug=deaf-to-prune\n"
     "n1 broadcast 1\n"
     "wait 1s\n"
     "n1 broadcast 2\n"
     "wait 1s\n"
     "n1 broadcast 3\n"
     "omit n2 -> n3 value #1\n"},
    {"B3", "forgets-early", "a message is evicted before all nodes can request it",
     "n0-computer/iroh-gossip: its cache of messages outlives its graft timers",
     "app broadcast by=actor nodes=2 bug=forgets-early\n"
     "wait 1s\n"
     "n1 broadcast 1\n"
     "omit n1 -> n2 value #1\n"},
    {"B4", "asks-at-once", "an announced message is requested while it is in flight",
     "Partisan, partisan_plumtree_broadcast: no graft timer",
     "app broadcast by=actor nodes=3 bug=asks-at-once\n"
     "wait 1s\n"
     "n1 broadcast 1\n"
     "wait 1s\n"
     "n2 broadcast 2\n"},
    {"B5", "asks-the-dead", "a node that has left is still asked for missing messages",
     "Leitao et al. 2007, algorithm 3: NeighborDown removes it from `missing`",
     "app broadcast by=actor nodes=2 bug=asks-the-dead\n"
     "n1 broadcast 1\n"
     "fault crash n1\n"},
};
using bug = common::bug_selector<bugs>;

}  // namespace partita::broadcast
