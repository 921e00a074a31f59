#include <partita/applications/commit.hpp>

#include <set>

#include "coordinator.hpp"

namespace partita::commit {
namespace {

/// On timeout, a participant in doubt queries all others once and forwards the decision.
class bernstein : public coordinator {
   public:
    using accepts =
        messages<broadcast, prepare, prepared, precommit_ack, commit, commit_ack, abort, abort_ack,
                 decision_request, decision, coordinator_timeout, participant_timeout>;
    using coordinator::coordinator;
    using coordinator::on_message;

    void on_message(context& self, const prepare& request) {
        stage(request);
        taking_part_[request.id] = {
            answer::uncertain, {self.members().begin(), self.members().end()}, {}};
        self.send_after(participant_time, participant_timeout{request.id});
        self.send(self.sender(), prepared{request.id});
    }

    void on_message(context& self, const commit& order) {
        if (deliver(self, order.id)) taking_part_[order.id].decided = answer::commit;
        self.send(self.sender(), commit_ack{order.id});
    }

    void on_message(context& self, const abort& order) {
        taking_part_.erase(order.id);
        has_aborted(order.id);
        self.send(self.sender(), abort_ack{order.id});
    }

    void on_message(context& self, const participant_timeout& timeout) {
        if (const participation* const record = in_doubt(timeout.id))
            self.send_peers(record->participants, decision_request{timeout.id});
    }

    void on_message(context& self, const decision_request& request) {
        const auto found = taking_part_.find(request.id);
        const answer status =
            found == taking_part_.end() ? answer::uncertain : found->second.decided;
        self.send(self.sender(), decision{request.id, status});
    }

    void on_message(context& self, const decision& reply) {
        participation* const record = in_doubt(reply.id);
        if (record == nullptr) return;
        if (reply.what == answer::uncertain) {
            record->uncertain.insert(self.sender().node);
            return;
        }
        record->decided = reply.what;
        if (reply.what == answer::abort) has_aborted(reply.id);
        if (reply.what == answer::commit) (void)deliver(self, reply.id);
        self.send_peers(record->uncertain, decision{reply.id, reply.what});
        record->uncertain.clear();
    }

   private:
    struct participation {
        answer decided = answer::uncertain;
        std::set<node_id> participants;
        std::set<node_id> uncertain;  // peers that are also in doubt
    };

    [[nodiscard]] participation* in_doubt(const transaction& id) {
        const auto found = taking_part_.find(id);
        const bool doubts =
            found != taking_part_.end() && found->second.decided == answer::uncertain;
        return doubts ? &found->second : nullptr;
    }

    std::map<transaction, participation> taking_part_;
};

/// The annotations of lampson_2pc.cpp, plus decision requests.
worklist_notes notes_on_bernstein() {
    return {.protocol = {.annotations = {{"prepared", {{"prepare", 1}}},
                                         {"commit", {{"prepared", 3}}},
                                         {"ok", {{"prepared", 3}}},
                                         {"commit_ack", {{"commit", 1}}},
                                         {"abort_ack", {{"abort", 1}}},
                                         {"decision_request", {{"prepared", 3}}},
                                         {"decision", {{"decision_request", 1}}}},
                         .causality = {{"commit_ack", {}},
                                       {"abort_ack", {}},
                                       {"decision", {"decision"}},
                                       {"prepared", {"commit", "ok"}},
                                       {"commit", {"commit_ack"}},
                                       {"abort", {"abort_ack"}},
                                       {"decision_request", {"decision"}},
                                       {"prepare", {"prepared"}}}}};
}

}  // namespace

application bernstein_ctp() {
    return commit_application("bernstein-ctp", "two-phase commit with cooperative termination")
        .on_start([](node& here, const settings& settings) {
            here.spawn<bernstein>("commit", coordinator::rules{.ignores_late_commits =
                                                                   ignores_late_commits(settings)});
        })
        .annotate(notes_on_bernstein());
}

}  // namespace partita::commit
