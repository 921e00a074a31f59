#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "bugs.hpp"
#include "coordinator.hpp"

/// The messages, notes and actor of atomic-commit.
namespace partita::commit::atomic {

enum class standing : std::uint8_t { prepared, aborted, committed };

/// A node's persistent record of a transaction, created when it votes.
struct transaction_record {
    transaction id;
    std::string value;
    std::set<node_id> participants;
    standing now = standing::prepared;
};
PARTITA_MESSAGE(transaction_record, id, value, participants, now)

// Between the caller and the coordinator, on one node.
struct commit_all {
    std::string value;
    std::set<node_id> against;
};
PARTITA_MESSAGE(commit_all, value, against)
struct outcome_told {
    bool committed = false;
};
PARTITA_MESSAGE(outcome_told, committed)

// Between coordinator and participants.
struct vote_request {
    transaction id;
    std::string value;
    std::set<node_id> participants;
    std::set<node_id> against;  ///< nodes that must vote no
};
PARTITA_MESSAGE(vote_request, id, value, participants, against)
struct vote_cast {
    transaction id;
    bool yes = false;
};
PARTITA_MESSAGE(vote_cast, id, yes)
struct decision_order {
    transaction id;
    std::string value;
    bool commits = false;
};
PARTITA_MESSAGE(decision_order, id, value, commits)
struct decision_ack {
    transaction id;
};
PARTITA_MESSAGE(decision_ack, id)

// Between participants.
struct decision_question {
    transaction id;
    std::string value;
};
PARTITA_MESSAGE(decision_question, id, value)
struct decision_answer {
    transaction id;
    bool commits = false;
};
PARTITA_MESSAGE(decision_answer, id, commits)

// Timers.
struct votes_due {
    transaction id;
};
PARTITA_MESSAGE(votes_due, id)
struct acks_due {};
PARTITA_MESSAGE(acks_due)
struct in_doubt {
    transaction id;
};
PARTITA_MESSAGE(in_doubt, id)

// Notes.
struct voted {
    transaction id;
    std::string value;
    bool yes = false;
};
PARTITA_MESSAGE(voted, id, value, yes)
struct decided {
    transaction id;
    std::string value;
    bool committed = false;
};
PARTITA_MESSAGE(decided, id, value, committed)

// ---- the actor ---------------------------------------------------------------------------------

struct commit_options {
    bug planted;
    bool resends = true;        ///< resend decisions until acknowledged
    std::set<node_id> nodes{};  ///< participants; a restarted node has no members() yet
};

inline constexpr std::string_view actor_name = "atomic-commit";
inline constexpr std::chrono::seconds votes_time{1};
inline constexpr std::chrono::seconds acks_time{1};
inline constexpr std::chrono::seconds doubt_time{2};

/// Coordinator of the transactions that begin on this node and participant of all, with one record
/// for both: a coordinator takes part as well, and votes first.
class committer {
   public:
    using accepts = messages<commit_all, vote_request, vote_cast, decision_order, decision_ack,
                             decision_question, decision_answer, votes_due, acks_due, in_doubt>;

    explicit committer(commit_options options) : options_(std::move(options)) {}

    void on_start(context&);

    // Coordinator.
    void on_message(context&, const commit_all&);
    void on_message(context&, const vote_cast&);
    void on_message(context&, const votes_due&);
    void on_message(context&, const decision_ack&);
    void on_message(context&, const acks_due&);

    // Participant.
    void on_message(context&, const vote_request&);
    void on_message(context&, const decision_order&);
    void on_message(context&, const in_doubt&);
    void on_message(context&, const decision_question&);
    void on_message(context&, const decision_answer&);

   private:
    struct collection {
        caller client;
        std::vector<node_id> yes;
    };

    [[nodiscard]] bool has(bug defect) const { return options_.planted == defect; }
    [[nodiscard]] transaction_record* find(const transaction&);
    static std::set<node_id> others(const context&, const transaction_record&);
    void keep(context&, const transaction_record&, bool forced = true);
    void vote(context&, transaction_record, bool yes);
    void decide(context&, transaction_record&, bool commits);
    void conclude(context&, transaction_record&, bool commits);
    void announce(context&, const transaction_record&);
    void recover(context&, transaction_record&);

    commit_options options_;
    std::uint32_t last_number_ = 0;
    std::map<transaction, transaction_record> records_;

    // Coordinator state.
    std::map<transaction, collection> collecting_;
    std::map<transaction, std::set<node_id>> unacknowledged_;
    bool resending_ = false;
};

}  // namespace partita::commit::atomic
