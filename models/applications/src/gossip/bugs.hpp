#pragma once

#include "../common/planted.hpp"

namespace partita::gossip {

/// The planted bugs of demers().
inline constexpr planted_bug bugs[] = {
    {"G1", "no-certificate", "a delete leaves no death certificate",
     "Demers et al. 1987, section 2; andydunstall/piko#314, akkadotnet/akka.net#8484",
     "app gossip nodes=2 protocol=anti-entropy bug=no-certificate\n"
     "n1 put x 1\n"
     "wait 1s\n"
     "n1 delete x\n"},
    {"G2", "early-collection", "an expired certificate is deleted even if a node lacks it",
     "Demers et al. 1987, section 2.1: dormant certificates; moby/libnetwork#1307",
     "app gossip nodes=2 protocol=anti-entropy bug=early-collection\n"
     "n1 put x 1\n"
     "wait 252ms\n"
     "n1 delete x\n"},
    {"G3", "renewed-certificate", "a reactivated certificate gets a new ordinary timestamp",
     "Demers et al. 1987, section 2.2: the activation timestamp is separate",
     "app gossip nodes=3 protocol=anti-entropy bug=renewed-certificate\n"
     "n1 put x 1\n"
     "wait 1s\n"
     "n1 delete x\n"
     "wait 252ms\n"
     "n1 put x 2\n"},
    {"G4", "same-message-id", "the number of a message is not incremented",
     "Partisan, demers_anti_entropy and demers_direct_mail_acked",
     "app gossip nodes=2 protocol=direct-mail-acked bug=same-message-id\n"
     "n1 broadcast 1\n"
     "n1 broadcast 2\n"},
    {"G5", "no-back-up", "rumors are not backed up by anti-entropy",
     "Demers et al. 1987, section 1.5: a rumor may die before all have heard it",
     "app gossip nodes=2 protocol=rumor-mongering bug=no-back-up\n"
     "n1 broadcast 1\n"
     "omit n1 -> n2 rumor #1\n"
     "omit n1 -> n2 rumor #2\n"},
    {"G8", "no-tie-break", "on equal timestamps, each node keeps its own update",
     "Demers et al. 1987, section 1.1: timestamps are globally unique",
     "app gossip nodes=2 protocol=anti-entropy bug=no-tie-break\n"
     "n1 put x 1\n"
     "n2 put x 2\n"},
    {"B1", "mailed-twice-only", "the retransmission timer fires only once",
     "n0-computer/iroh-gossip b65cdce: a timer that is not armed again",
     "app gossip nodes=2 protocol=direct-mail-acked bug=mailed-twice-only\n"
     "n1 broadcast 1\n"
     "omit n1 -> n2 letter #1\n"
     "omit n1 -> n2 letter #2\n"},
};
using bug = common::bug_selector<bugs>;

}  // namespace partita::gossip
