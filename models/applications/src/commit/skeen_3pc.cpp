#include <partita/applications/commit.hpp>

#include "coordinator.hpp"

namespace partita::commit {
namespace {

/// The coordinator's timer in Partisan as of 26 February 2019 let it block once it had authorised
/// the commit; the participant's timer fired after 1,000 ms and looked the transaction up in the
/// coordinator's table, so that only the coordinating node ever asked the others, to no effect.
enum class variant { master, february_2019 };

/// On timeout, a participant aborts if it is prepared and commits if it is precommitted.
class skeen : public coordinator {
   public:
    using accepts =
        messages<broadcast, prepare, prepared, precommit, precommit_ack, commit, commit_ack, abort,
                 abort_ack, decision_request, decision, coordinator_timeout, participant_timeout>;
    using coordinator::on_message;
    skeen(variant version, bool ignores_late_commits)
        : coordinator({.three_phases = true,
                       .waits_for_precommits = version == variant::february_2019,
                       .ignores_late_commits = ignores_late_commits}),
          variant_(version) {}

    void on_message(context& self, const prepare& request) {
        stage(request);
        taking_part_[request.id] = state::prepared;
        self.send_after(variant_ == variant::master ? participant_time : coordinator_time,
                        participant_timeout{request.id});
        self.send(self.sender(), prepared{request.id});
    }

    void on_message(context& self, const precommit& order) {
        if (const auto found = taking_part_.find(order.id); found != taking_part_.end()) {
            found->second = state::precommitted;
        }
        self.send(self.sender(), precommit_ack{order.id});
    }

    void on_message(context& self, const commit& order) {
        if (deliver(self, order.id)) taking_part_[order.id] = state::committed;
        self.send(self.sender(), commit_ack{order.id});
    }

    void on_message(context& self, const abort& order) {
        taking_part_.erase(order.id);
        has_aborted(order.id);
        self.send(self.sender(), abort_ack{order.id});
    }

    void on_message(context& self, const participant_timeout& timeout) {
        if (variant_ == variant::february_2019) {
            const std::vector<node_id>* const all = participants_of(timeout.id);
            if (all != nullptr) self.send_peers(*all, decision_request{timeout.id});
            return;
        }
        const auto found = taking_part_.find(timeout.id);
        if (found == taking_part_.end()) return;
        if (found->second == state::prepared) {
            found->second = state::aborted;
            has_aborted(timeout.id);
        } else if (found->second == state::precommitted && deliver(self, timeout.id)) {
            found->second = state::committed;
        }
    }

    void on_message(context& self, const decision_request& request) {
        const auto found = taking_part_.find(request.id);
        const state status = found == taking_part_.end() ? state::prepared : found->second;
        const answer reply = status == state::committed ? answer::commit
                             : status == state::aborted ? answer::abort
                                                        : answer::uncertain;
        self.send(self.sender(), decision{request.id, reply});
    }

    void on_message(context&, const decision&) {}  // the requester has no record to update

   private:
    enum class state { prepared, precommitted, committed, aborted };

    variant variant_;
    std::map<transaction, state> taking_part_;
};

/// The annotations of lampson_2pc.cpp, plus the precommit phase.
worklist_notes notes_on_skeen() {
    return {.protocol = {.annotations = {{"prepared", {{"prepare", 1}}},
                                         {"commit", {{"precommit_ack", 3}}},
                                         {"precommit_ack", {{"precommit", 1}}},
                                         {"precommit", {{"prepared", 3}}},
                                         {"ok", {{"prepared", 3}}},
                                         {"commit_ack", {{"commit", 1}}},
                                         {"abort_ack", {{"abort", 1}}}},
                         .causality = {{"precommit_ack", {"commit", "ok"}},
                                       {"commit_ack", {}},
                                       {"abort_ack", {}},
                                       {"prepared", {"precommit"}},
                                       {"precommit", {"precommit_ack"}},
                                       {"commit", {"commit_ack"}},
                                       {"abort", {"abort_ack"}},
                                       {"prepare", {"prepared"}}}}};
}

}  // namespace

application skeen_3pc() {
    return commit_application("skeen-3pc",
                              "three-phase commit with timeouts in place of an election")
        .option(
            {"variant", "master", "the coordinator's timeout rule", {"master", "february-2019"}})
        .on_start([](node& here, const settings& settings) {
            here.spawn<skeen>(
                "commit",
                settings.is("variant", "master") ? variant::master : variant::february_2019,
                ignores_late_commits(settings));
        })
        .annotate(notes_on_skeen());
}

}  // namespace partita::commit
