#include "atomic_node.hpp"

#include <map>
#include <utility>

#include <partita/runtime/node.hpp>

#include "../common/replicas.hpp"

namespace partita::commit::atomic {
namespace {

struct commit_options {
    bug planted;
    bool resends = true;        ///< resend decisions until acknowledged
    std::set<node_id> nodes{};  ///< participants; a restarted node has no members() yet
};

constexpr std::string_view number_key = "atomic-commit/number";
constexpr std::string_view record_prefix = "atomic-commit/record/";

std::string record_key(const transaction& id) {
    return std::string(record_prefix) + id.coordinator.name() + "/" + std::to_string(id.number);
}

/// Coordinates the transactions that begin on this node, and participates in all. One record serves
/// both roles. The coordinator votes first.
class committer {
    struct vote_count {
        caller client;
        std::vector<node_id> yes;
    };

   public:
    using accepts = messages<commit_all, vote_request, vote_cast, decision_order, decision_ack,
                             decision_question, decision_answer, votes_due, acks_due, in_doubt>;

    explicit committer(commit_options options) : options_(std::move(options)) {}

    // ---- disk ----------------------------------------------------------------------------------

    void on_start(context& self) {
        last_number_ = common::load_number<std::uint32_t>(self.storage(), number_key);
        for (const auto& [key, record] :
             common::load_all<transaction_record>(self.storage(), record_prefix))
            records_[record.id] = record;
        for (auto& [id, record] : records_) recover(self, record);
    }

    /// An undecided coordinator may abort; one that has decided must announce the decision.
    void recover(context& self, transaction_record& record) {
        if (record.id.coordinator == self.node()) {
            if (record.now == transaction_status::prepared || has("hasty-recovery")) {
                conclude(self, record, false);
            } else {
                announce(self, record);
            }
        } else if (record.now == transaction_status::prepared) {
            self.send_after(duration{0}, in_doubt{record.id});
        }
    }

    void persist(context& self, const transaction_record& record, bool forced = true) {
        self.storage().put(record_key(record.id), common::to_bytes(record));
        if (forced) self.storage().sync();
    }

    static std::set<node_id> others(const context& self, const transaction_record& record) {
        return common::without(record.participants, self.node());
    }

    /// Returns the record of a transaction that this node has not decided, or null.
    transaction_record* undecided(const transaction& id) {
        transaction_record* const record = common::lookup(records_, id);
        return record != nullptr && record->now == transaction_status::prepared ? record : nullptr;
    }

    // ---- coordinator ---------------------------------------------------------------------------

    void on_message(context& self, const commit_all& request) {
        const transaction id{self.node(), ++last_number_};
        if (!has("reused-number")) self.storage().put(number_key, std::to_string(last_number_));
        const std::set<node_id>& all = options_.nodes;
        counting_[id] = {self.caller(), {}};
        vote(self, {id, request.value, all}, !request.against.contains(self.node()));
        transaction_record& record = records_.at(id);
        if (record.now == transaction_status::aborted)
            return self.reply(self.caller(), outcome_told{false});
        self.send_peers(others(self, record),
                        vote_request{id, request.value, all, request.against});
        self.send_after(votes_time, votes_due{id});
    }

    void on_message(context& self, const vote_cast& cast) {
        transaction_record* const record = common::lookup(records_, cast.id);
        const auto open = counting_.find(cast.id);
        if (record == nullptr || open == counting_.end()) return;
        if (record->now != transaction_status::prepared && !has("late-vote")) return;
        if (!cast.yes) return conclude(self, *record, false);
        auto& yes = open->second.yes;
        const node_id voter = self.sender().node;
        if (!common::contains(yes, voter) || has("counted-votes")) yes.push_back(voter);
        if (yes.size() + 1 >= record->participants.size()) conclude(self, *record, true);
    }

    void on_message(context& self, const votes_due& due) {
        for (auto& [id, open] : counting_) {
            if (id != due.id && !has("shared-timer")) continue;
            transaction_record& record = records_.at(id);
            if (record.now != transaction_status::prepared) continue;
            const bool has_majority = 2 * (open.yes.size() + 1) > record.participants.size();
            conclude(self, record, has_majority && has("majority-commits"));
        }
    }

    /// Decides as coordinator, replies to the caller and announces the decision until acknowledged.
    void conclude(context& self, transaction_record& record, bool commits) {
        decide(self, record, commits);
        if (const vote_count* const open = common::lookup(counting_, record.id))
            self.reply(open->client, outcome_told{commits});
        announce(self, record);
    }

    void announce(context& self, const transaction_record& record) {
        unacknowledged_[record.id] = others(self, record);
        send_decision(self, record);
        if (!options_.resends || std::exchange(resending_, true)) return;
        self.send_after(acks_time, acks_due{});
    }

    /// Sends to the participants that have not acknowledged the decision.
    void send_decision(context& self, const transaction_record& record) {
        const bool commits = record.now == transaction_status::committed;
        self.send_peers(unacknowledged_.at(record.id),
                        decision_order{record.id, record.value, commits});
    }

    void on_message(context& self, const decision_ack& ack) {
        const auto found = unacknowledged_.find(ack.id);
        if (found == unacknowledged_.end()) return;
        found->second.erase(self.sender().node);
        if (!found->second.empty()) return;
        unacknowledged_.erase(found);
        counting_.erase(ack.id);
    }

    void on_message(context& self, const acks_due&) {
        for (const auto& [id, missing] : unacknowledged_) send_decision(self, records_.at(id));
        resending_ = !unacknowledged_.empty();
        if (resending_) self.send_after(acks_time, acks_due{});
    }

    // ---- participant ---------------------------------------------------------------------------

    void vote(context& self, transaction_record record, bool yes) {
        const voted cast{record.id, record.value, yes};
        transaction_record& entry = records_[record.id] = std::move(record);
        const bool forgets = has("vote-in-memory") && entry.id.coordinator != self.node();
        // A node that crashes before this write has not voted.
        if (yes && !forgets) persist(self, entry);
        self.note(cast);
        if (!yes) decide(self, entry, false);
    }

    /// Requires: for a commit, all nodes voted yes; for an abort, no node can have committed.
    void decide(context& self, transaction_record& record, bool commits) {
        record.now = commits ? transaction_status::committed : transaction_status::aborted;
        persist(self, record, !has("unforced-decision"));
        self.note(decided{record.id, record.value, commits});
    }

    void on_message(context& self, const vote_request& request) {
        if (const transaction_record* const record = common::lookup(records_, request.id)) {
            if (record->now != transaction_status::committed) {
                self.send(self.sender(),
                          vote_cast{request.id, record->now == transaction_status::prepared});
            }
            return;
        }
        const bool yes = !request.against.contains(self.node());
        vote(self, {request.id, request.value, request.participants}, yes);
        self.send(self.sender(), vote_cast{request.id, yes});
        if (yes) self.send_after(doubt_time, in_doubt{request.id});
    }

    /// An unknown transaction can only be aborted, because this node has not voted.
    void on_message(context& self, const decision_order& order) {
        if (!order.commits)
            records_.try_emplace(order.id, transaction_record{order.id, order.value});
        if (transaction_record* const record = undecided(order.id))
            decide(self, *record, order.commits);
        self.send(self.sender(), decision_ack{order.id});
    }

    void on_message(context& self, const in_doubt& due) {
        transaction_record* const record = undecided(due.id);
        if (record == nullptr) return;
        if (has("impatient")) return decide(self, *record, false);
        self.send_peers(others(self, *record), decision_question{due.id, record->value});
        if (!has("one-question")) self.send_after(doubt_time, due);
    }

    /// A node that has not voted may abort unilaterally. A node in doubt does not reply.
    void on_message(context& self, const decision_question& question) {
        if (!records_.contains(question.id)) {
            if (has("waits-for-unknown")) return;
            records_[question.id] = {question.id, question.value};
            decide(self, records_.at(question.id), false);
        }
        if (undecided(question.id) != nullptr) return;
        const bool commits = records_.at(question.id).now == transaction_status::committed;
        if (commits || !has("forgotten-abort"))
            self.send(self.sender(), decision_answer{question.id, commits});
    }

    void on_message(context& self, const decision_answer& reply) {
        if (transaction_record* const record = undecided(reply.id))
            decide(self, *record, reply.commits);
    }

   private:
    [[nodiscard]] bool has(bug defect) const { return options_.planted == defect; }

    commit_options options_;
    std::uint32_t last_number_ = 0;
    std::map<transaction, transaction_record> records_;

    // Coordinator state.
    std::map<transaction, vote_count> counting_;
    std::map<transaction, std::set<node_id>> unacknowledged_;
    bool resending_ = false;
};

}  // namespace

void start_node(node& here, const settings& settings) {
    const std::vector<node_id> all = nodes_of(settings);
    here.spawn<committer>(
        actor_name,
        commit_options{bug(settings), settings.is("resend", "on"), {all.begin(), all.end()}});
}

}  // namespace partita::commit::atomic
