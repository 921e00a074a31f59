#include <partita/applications/stock.hpp>
#include <partita/faults/kind.hpp>

#include <stdexcept>

#include <partita/applications/advertisement.hpp>
#include <partita/applications/atomic_commit.hpp>
#include <partita/applications/broadcast.hpp>
#include <partita/applications/causal_broadcast.hpp>
#include <partita/applications/commit.hpp>
#include <partita/applications/crdt.hpp>
#include <partita/applications/gossip.hpp>
#include <partita/applications/kv.hpp>
#include <partita/applications/leases.hpp>
#include <partita/applications/membership.hpp>
#include <partita/applications/payments.hpp>
#include <partita/applications/raft.hpp>
#include <partita/applications/replication.hpp>
#include <partita/applications/sqlite.hpp>
#include <partita/applications/zoo.hpp>
#include <partita/schedules/codec.hpp>

#include "broadcast/bugs.hpp"
#include "causal/bugs.hpp"
#include "commit/bugs.hpp"
#include "crdt/bugs.hpp"
#include "gossip/bugs.hpp"
#include "kv/bugs.hpp"
#include "membership/bugs.hpp"
#include "raft/bugs.hpp"
#include "replication/bugs.hpp"

namespace partita {

std::vector<application> stock_applications() {
    return {
        commit::lampson_2pc(),
        commit::bernstein_ctp(),
        commit::skeen_3pc(),
        commit::atomic_commit(),
        replication::primary_backup(),
        gossip::demers(),
        causal_broadcast::bss(),
        crdt::replicated(),
        raft::service(),
        kv::store(),
        leases::leased_lock(),
        payments::accounts(),
        sqlite::database(),
        advertisement::counter(),
        broadcast::to_all(),
        membership::views(),
    };
}

// ---- the zoo -----------------------------------------------------------------------------------

namespace {

using std::chrono::milliseconds;

/// A node crashed by a deviation restarts after `restart_after`; 0: never.
fault_plan usual_faults(duration restart_after = {}) {
    return fault_plan::usual().sized(fault_kind::crash, restart_after);
}

/// Omits pauses and reordering, which find no additional bugs, to make other faults more frequent.
fault_plan commit_faults() {
    return usual_faults().allow(fault_kind::pause, 0).allow(fault_kind::reordering, 0);
}

/// Any two servers may fail. A crashed process often restarts before its peers notice.
fault_plan raft_faults() {
    fault_plan plan = usual_faults(milliseconds(5));
    plan.tolerance = 2;
    return plan;
}

/// Omits message loss, from which overlays recover only slowly.
fault_plan late_messages() {
    return fault_plan::of(fault_kind::delay).allow(fault_kind::reordering);
}

std::vector<std::string> crdt_variants() {
    std::vector<std::string> all;
    for (const char* type : {"g-counter", "pn-counter", "g-set", "or-set", "lww-register"}) {
        for (const char* transport : {"state", "op"})
            all.push_back("crdt type=" + std::string(type) + " transport=" + transport);
    }
    return all;
}

std::vector<bug_family> all_families() {
    return {
        {commit::atomic_commit(),
         commit_faults(),
         {"atomic-commit", "atomic-commit resend=off"},
         commit::bugs},
        {commit::atomic_commit(), commit_faults(), {}, commit::blocking},
        {commit::lampson_2pc(), fault_plan::of(fault_kind::omission), {}, commit::lampson_bugs},
        {commit::skeen_3pc(),
         fault_plan::of(fault_kind::omission).allow(fault_kind::partition),
         {},
         commit::skeen_bugs},
        {replication::primary_backup(),
         usual_faults(),
         {"primary-backup variant=plain", "primary-backup variant=acked",
          "primary-backup variant=membership"},
         replication::bugs},
        {gossip::demers(),
         usual_faults(std::chrono::seconds(1)),
         {"gossip protocol=direct-mail-acked", "gossip protocol=anti-entropy",
          "gossip protocol=rumor-mongering", "gossip protocol=rumor-mongering nodes=5",
          "gossip protocol=anti-entropy certificates=2s"},
         gossip::bugs},
        {causal_broadcast::bss(),
         usual_faults(milliseconds(10)),
         {"causal-broadcast nodes=3", "causal-broadcast nodes=4"},
         causal_broadcast::bugs},
        {crdt::replicated(), usual_faults(milliseconds(10)), crdt_variants(), crdt::bugs},
        {raft::service(), raft_faults(), {"raft nodes=3", "raft nodes=5"}, raft::bugs},
        {raft::service(),
         fault_plan::of(fault_kind::clock).allow(fault_kind::partition),
         {"raft lease=yes"},
         raft::lease_bugs},
        {kv::store(), usual_faults(), {"kv", "kv atomic=on", "kv atomic=on r=1 w=3"}, kv::bugs},
        {kv::store(),
         usual_faults().allow(fault_kind::crash, 0),
         {"kv exchange=off consistency=eventual"},
         kv::repair_bugs},
        {leases::leased_lock(),
         usual_faults(milliseconds(10)).allow(fault_kind::clock),
         {"leased-lock"},
         leases::bugs},
        {payments::accounts(), fault_plan::usual(), {"payments"}, payments::bugs},
        {advertisement::counter(),
         usual_faults(milliseconds(10)),
         {"advertisement incarnations=on"},
         advertisement::bugs},
        {broadcast::to_all(),
         usual_faults(std::chrono::seconds(1)),
         {"broadcast", "broadcast by=actor", "broadcast by=actor nodes=5"},
         broadcast::bugs},
        {sqlite::database(),
         fault_plan::of(fault_kind::crash).allow(fault_kind::writeback),
         {"sqlite"},
         {}},
        {membership::views(),
         late_messages().allow(fault_kind::crash),
         {"membership nodes=7 overlay=hyparview", "membership nodes=5 overlay=hyparview:active=3"},
         membership::hyparview_bugs},
        {membership::views(),
         late_messages(),
         {"membership nodes=12 overlay=xbot-two-places:active=4"},
         membership::xbot_bugs},
        {membership::views(),
         late_messages().allow(fault_kind::crash),
         {"membership nodes=6 overlay=scamp:copies=0",
          "membership nodes=8 overlay=cyclon:view=5,shuffle=3,connected=3,every=5s"},
         membership::gossip_bugs},
    };
}

}  // namespace

const std::vector<bug_family>& zoo() {
    static const std::vector<bug_family> all = all_families();
    return all;
}

fault_plan plan_of(const bug_family& family, const application_reference& reference) {
    fault_plan plan = family.plan;
    const settings config = settings_of(family.application, reference).value();
    if (config.value("overlay") != "client-server") return plan;
    plan.nodes = nodes_of(config);
    plan.nodes.erase(plan.nodes.begin());
    return plan;
}

schedule least_schedule(const planted_bug& bug) {
    auto result = parse_schedule(bug.schedule, std::string(bug.id) + " " + std::string(bug.name));
    if (!result) throw std::invalid_argument(result.error().message);
    return canonical(std::move(*result));
}

std::size_t size_of(const schedule& schedule) {
    return schedule.steps.size() + schedule.deviations.size();
}

}  // namespace partita
