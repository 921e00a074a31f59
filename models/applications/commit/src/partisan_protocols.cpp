#include <partita/applications/commit.hpp>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <partita/applications/reliable_broadcast.hpp>
#include <partita/runtime/node.hpp>
#include <partita/trials/worklist_notes.hpp>

#include "commit/messages.hpp"
#include "common/clients.hpp"
#include "common/containers.hpp"

namespace partita::commit {
namespace {

enum class phase : std::uint8_t { preparing, precommitting, committing, aborting };

/// The coordinator's state of a transaction.
struct coordination {
    phase now = phase::preparing;
    partita::caller caller;
    std::vector<node_id> participants;  ///< sorted; at most 16
    // Missing replies: one bit per index of `participants`.
    std::uint64_t votes = 0;
    std::uint64_t precommits = 0;
    std::uint64_t commits = 0;
    std::uint64_t aborts = 0;
};
PARTITA_MESSAGE(coordination, now, caller, participants, votes, precommits, commits, aborts)

/// The coordinator shared by protocols/{lampson_2pc,bernstein_ctp,skeen_3pc}.erl. It sends prepare,
/// precommit (three phases only) and commit, each after all replies to the previous phase. A
/// protocol derives from it and adds the participant to the same actor.
///
/// Three of Partisan's defects are preserved: the caller receives ok before the commits are sent,
/// votes count even after an abort, and a commit is obeyed after an abort.
class coordinator {
   public:
    struct rules {
        bool three_phases = false;
        bool waits_for_precommits = false;  ///< block instead of timing out
    };
    explicit coordinator(const settings& settings) : coordinator(settings, {}) {}
    coordinator(const settings& settings, const rules& config)
        : rules_(config), ignores_late_commits_(settings.is("late-commit", "ignored")) {}

    /// Used by searches that skip equivalent orders.
    [[nodiscard]] auto state() const { return std::tie(last_number_, open_, staged_); }

    void on_message(context& self, const broadcast& request) {
        const transaction id{self.node(), ++last_number_};
        coordination& record = open_[id];
        record.caller = self.caller();
        record.participants = self.members();
        const std::uint64_t all = (std::uint64_t{1} << record.participants.size()) - 1;
        record.votes = record.commits = record.aborts = all;
        record.precommits = rules_.three_phases ? all : 0;
        self.send_after(coordinator_time, coordinator_timeout{id});
        self.send_peers(record.participants, prepare{id, request.value});
    }

    void on_message(context& self, const prepared& vote) {
        coordination* const record = count_reply(self, vote.id, &coordination::votes);
        if (record == nullptr) return;
        if (!rules_.three_phases) return order_commit(self, vote.id, *record);
        record->now = phase::precommitting;
        self.send_peers(record->participants, precommit{vote.id});
    }

    void on_message(context& self, const precommit_ack& ack) {
        if (coordination* const record = count_reply(self, ack.id, &coordination::precommits))
            order_commit(self, ack.id, *record);
    }

    void on_message(context& self, const commit_ack& ack) {
        if (count_reply(self, ack.id, &coordination::commits) != nullptr) open_.erase(ack.id);
    }

    void on_message(context& self, const abort_ack& ack) {
        if (count_reply(self, ack.id, &coordination::aborts) != nullptr) open_.erase(ack.id);
    }

    void on_message(context& self, const coordinator_timeout& timeout) {
        const auto found = open_.find(timeout.id);
        if (found == open_.end()) return;
        coordination& record = found->second;
        const bool gives_up = record.now == phase::preparing ||
                              (record.now == phase::precommitting && !rules_.waits_for_precommits);
        if (!gives_up) return;
        record.now = phase::aborting;
        self.reply(record.caller, error{});
        self.send_peers(record.participants, abort{timeout.id});
    }

   protected:
    /// Returns null if the transaction is not open on this node.
    [[nodiscard]] const std::vector<node_id>* participants_of(const transaction& id) const {
        const auto found = open_.find(id);
        return found == open_.end() ? nullptr : &found->second.participants;
    }

    // For participants.
    /// Stores the value that a commit will deliver.
    void stage(const prepare& request) { staged_[request.id] = request.value; }
    /// Returns false if the transaction is unknown or must be ignored.
    bool deliver(context& self, const transaction& id) {
        const auto found = staged_.find(id);
        if (found == staged_.end()) return false;
        self.note(delivered{found->second});
        return true;
    }

    /// Records an abort. In Partisan a commit carries the value, so by default this does not
    /// prevent a later delivery.
    void record_abort(const transaction& id) {
        if (ignores_late_commits_) staged_.erase(id);
    }

   private:
    /// Records a reply. Returns the transaction if no reply is missing, otherwise null.
    [[nodiscard]] coordination* count_reply(context& self, const transaction& id,
                                            std::uint64_t coordination::*missing) {
        coordination* const record = common::lookup(open_, id);
        if (record == nullptr) return nullptr;
        const std::size_t index = common::index_of(record->participants, self.sender().node);
        std::uint64_t& bits = record->*missing;
        bits &= ~(std::uint64_t{1} << index);  // a non-participant maps to an unused bit
        return bits == 0 ? record : nullptr;
    }

    static void order_commit(context& self, const transaction& id, coordination& record) {
        record.now = phase::committing;
        self.reply(record.caller, ok{});
        self.send_peers(record.participants, commit{id});
    }

    rules rules_;
    bool ignores_late_commits_;  // as a participant that has aborted
    std::uint32_t last_number_ = 0;
    std::map<transaction, coordination> open_;
    std::map<transaction, std::string> staged_;
};

// ---- lampson-2pc --------------------------------------------------------------------------------

/// A participant has no timer: one that misses the decision waits indefinitely.
class lampson : public coordinator {
   public:
    using accepts = messages<broadcast, prepare, prepared, precommit_ack, commit, commit_ack, abort,
                             abort_ack, coordinator_timeout>;
    using coordinator::coordinator;
    using coordinator::on_message;

    void on_message(context& self, const prepare& request) {
        stage(request);
        self.send(self.sender(), prepared{request.id});
    }
    void on_message(context& self, const commit& order) {
        (void)deliver(self, order.id);
        self.send(self.sender(), commit_ack{order.id});
    }
    void on_message(context& self, const abort& order) {
        record_abort(order.id);
        self.send(self.sender(), abort_ack{order.id});
    }
};

/// Filibuster's partisan-annotations-lampson_2pc and partisan-causality-lampson_2pc. The causality
/// entries keep their order, because Filibuster enforces only the last. The count 3 is the number
/// of remote participants, so this assumes four nodes.
worklist_notes lampson_annotations() {
    return {.protocol = {.annotations = {{"prepared", {{"prepare", 1}}},
                                         {"commit", {{"prepared", 3}}},
                                         {"ok", {{"prepared", 3}}},
                                         {"commit_ack", {{"commit", 1}}},
                                         {"abort_ack", {{"abort", 1}}}},
                         .causality = {{"commit_ack", {}},
                                       {"abort_ack", {}},
                                       {"prepared", {"commit", "ok"}},
                                       {"commit", {"commit_ack"}},
                                       {"abort", {"abort_ack"}},
                                       {"prepare", {"prepared"}}}}};
}

// ---- bernstein-ctp ------------------------------------------------------------------------------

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
        participations_[request.id] = {
            answer::uncertain, {self.members().begin(), self.members().end()}, {}};
        self.send_after(participant_time, participant_timeout{request.id});
        self.send(self.sender(), prepared{request.id});
    }

    void on_message(context& self, const commit& order) {
        if (deliver(self, order.id)) participations_[order.id].decided = answer::commit;
        self.send(self.sender(), commit_ack{order.id});
    }

    void on_message(context& self, const abort& order) {
        participations_.erase(order.id);
        record_abort(order.id);
        self.send(self.sender(), abort_ack{order.id});
    }

    void on_message(context& self, const participant_timeout& timeout) {
        if (const participation* const record = in_doubt(timeout.id))
            self.send_peers(record->participants, decision_request{timeout.id});
    }

    void on_message(context& self, const decision_request& request) {
        const answer status = common::at_or_default(participations_, request.id).decided;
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
        if (reply.what == answer::abort) record_abort(reply.id);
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
        participation* const record = common::lookup(participations_, id);
        return record != nullptr && record->decided == answer::uncertain ? record : nullptr;
    }

    std::map<transaction, participation> participations_;
};

/// The annotations of lampson-2pc, plus decision requests.
worklist_notes bernstein_annotations() {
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

// ---- skeen-3pc ----------------------------------------------------------------------------------

/// On timeout, a participant aborts if it is prepared and commits if it is precommitted.
///
/// The variant february-2019 is Partisan as of 26 February 2019. Its coordinator blocks once it has
/// authorised the commit. Its participant times out after 1,000 ms and looks the transaction up in
/// the coordinator's table, so only the coordinating node queries the others, to no effect.
class skeen : public coordinator {
   public:
    using accepts =
        messages<broadcast, prepare, prepared, precommit, precommit_ack, commit, commit_ack, abort,
                 abort_ack, decision_request, decision, coordinator_timeout, participant_timeout>;
    using coordinator::on_message;
    skeen(const settings& settings, bool is_2019)
        : coordinator(settings, {.three_phases = true, .waits_for_precommits = is_2019}),
          is_2019_(is_2019) {}

    void on_message(context& self, const prepare& request) {
        stage(request);
        participations_[request.id] = state::prepared;
        self.send_after(is_2019_ ? coordinator_time : participant_time,
                        participant_timeout{request.id});
        self.send(self.sender(), prepared{request.id});
    }

    void on_message(context& self, const precommit& order) {
        if (participations_.contains(order.id)) participations_[order.id] = state::precommitted;
        self.send(self.sender(), precommit_ack{order.id});
    }

    void on_message(context& self, const commit& order) {
        if (deliver(self, order.id)) participations_[order.id] = state::committed;
        self.send(self.sender(), commit_ack{order.id});
    }

    void on_message(context& self, const abort& order) {
        participations_.erase(order.id);
        record_abort(order.id);
        self.send(self.sender(), abort_ack{order.id});
    }

    void on_message(context& self, const participant_timeout& timeout) {
        if (is_2019_) {
            const std::vector<node_id>* const all = participants_of(timeout.id);
            if (all != nullptr) self.send_peers(*all, decision_request{timeout.id});
            return;
        }
        const auto found = participations_.find(timeout.id);
        if (found == participations_.end()) return;
        if (found->second == state::prepared) {
            found->second = state::aborted;
            record_abort(timeout.id);
        } else if (found->second == state::precommitted && deliver(self, timeout.id)) {
            found->second = state::committed;
        }
    }

    void on_message(context& self, const decision_request& request) {
        const state status = common::at_or_default(participations_, request.id);
        const answer reply = status == state::committed ? answer::commit
                             : status == state::aborted ? answer::abort
                                                        : answer::uncertain;
        self.send(self.sender(), decision{request.id, reply});
    }

    void on_message(context&, const decision&) {}  // the requester has no record to update

   private:
    enum class state { prepared, precommitted, committed, aborted };  // unknown counts as prepared

    bool is_2019_;
    std::map<transaction, state> participations_;
};

/// The annotations of lampson-2pc, plus the precommit phase.
worklist_notes skeen_annotations() {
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

// ---- the applications --------------------------------------------------------------------------

response run_broadcast(fiber_context& self, const command& request) {
    const auto reply =
        self.call<ok, error>(self.local("commit"), broadcast{request.arguments[0]}, caller_time);
    if (!reply) return response::unknown("timeout");
    return std::holds_alternative<ok>(*reply) ? response::ok() : response::fail("error");
}

/// Returns the definition shared by the three protocols: nodes, `NODE broadcast VALUE`, workload
/// and property. Each node must run an actor named `commit`.
application_builder commit_application(std::string_view name, std::string_view summary) {
    return define_application(name)
        .about(summary)
        .nodes({.least = 2, .most = 16, .usual = 4})
        .option({"late-commit",
                 "delivered",
                 "how a commit after an abort is handled; Partisan delivers it",
                 {"delivered", "ignored"}})
        .model(common::used_values{})
        .command(common::with_new_value(0, {.usage = "broadcast VALUE",
                                            .about = "delivers VALUE on every node, or on none",
                                            .run = run_broadcast,
                                            .arguments = one_integer(0, 999)}))
        .workload({"n1 broadcast 42"})
        .commands_most(2)
        .always("reliable-broadcast",
                "every call returns; all nodes deliver if it succeeds, none if it fails",
                reliable_broadcast);
}

}  // namespace

application lampson_2pc() {
    return commit_application("lampson-2pc", "two-phase commit; participants have no timer")
        .on_start(
            [](node& here, const settings& settings) { here.spawn<lampson>("commit", settings); })
        .annotate(lampson_annotations());
}

application bernstein_ctp() {
    return commit_application("bernstein-ctp", "two-phase commit with cooperative termination")
        .on_start(
            [](node& here, const settings& settings) { here.spawn<bernstein>("commit", settings); })
        .annotate(bernstein_annotations());
}

application skeen_3pc() {
    return commit_application("skeen-3pc",
                              "three-phase commit with timeouts in place of an election")
        .option(
            {"variant", "master", "the coordinator's timeout rule", {"master", "february-2019"}})
        .on_start([](node& here, const settings& settings) {
            here.spawn<skeen>("commit", settings, settings.is("variant", "february-2019"));
        })
        .annotate(skeen_annotations());
}

}  // namespace partita::commit
