#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include <partita/applications/reliable_broadcast.hpp>
#include <partita/runtime/node.hpp>
#include <partita/trials/worklist_notes.hpp>

/// What the three commit protocols of Partisan share: messages, coordinator, command and property.
namespace partita::commit {

struct transaction {
    node_id coordinator;
    std::uint32_t number = 0;
    auto operator<=>(const transaction&) const = default;
};
PARTITA_MESSAGE(transaction, coordinator, number)

// Between the caller and the coordinator, on one node.
struct broadcast {
    std::string value;
};
PARTITA_MESSAGE(broadcast, value)
struct ok {};
PARTITA_MESSAGE(ok)
struct error {};
PARTITA_MESSAGE(error)

// From the coordinator to the participants.
struct prepare {
    transaction id;
    std::string value;
};
PARTITA_MESSAGE(prepare, id, value)
struct precommit {
    transaction id;
};
PARTITA_MESSAGE(precommit, id)
struct commit {
    transaction id;
};
PARTITA_MESSAGE(commit, id)
struct abort {
    transaction id;
};
PARTITA_MESSAGE(abort, id)

// From the participants to the coordinator.
struct prepared {
    transaction id;
};
PARTITA_MESSAGE(prepared, id)
struct precommit_ack {
    transaction id;
};
PARTITA_MESSAGE(precommit_ack, id)
struct commit_ack {
    transaction id;
};
PARTITA_MESSAGE(commit_ack, id)
struct abort_ack {
    transaction id;
};
PARTITA_MESSAGE(abort_ack, id)

// Between participants in doubt.
struct decision_request {
    transaction id;
};
PARTITA_MESSAGE(decision_request, id)
enum class answer : std::uint8_t { abort, commit, uncertain };
struct decision {
    transaction id;
    answer what = answer::uncertain;
};
PARTITA_MESSAGE(decision, id, what)

// Timers.
struct coordinator_timeout {
    transaction id;
};
PARTITA_MESSAGE(coordinator_timeout, id)
struct participant_timeout {
    transaction id;
};
PARTITA_MESSAGE(participant_timeout, id)

// Partisan's timeouts. Outcomes depend on these values.
inline constexpr std::chrono::milliseconds coordinator_time{1'000};
inline constexpr std::chrono::milliseconds participant_time{2'000};
inline constexpr std::chrono::milliseconds caller_time{4'000};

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
        bool ignores_late_commits = false;  ///< as a participant that has aborted
    };
    coordinator() = default;
    explicit coordinator(const rules& config) : rules_(config) {}

    /// Used by searches that skip equivalent orders.
    [[nodiscard]] auto state() const { return std::tie(last_number_, open_, staged_); }

    void on_message(context&, const broadcast&);
    void on_message(context&, const prepared&);
    void on_message(context&, const precommit_ack&);
    void on_message(context&, const commit_ack&);
    void on_message(context&, const abort_ack&);
    void on_message(context&, const coordinator_timeout&);

   protected:
    /// Returns null if the transaction is not open on this node.
    [[nodiscard]] const std::vector<node_id>* participants_of(const transaction&) const;

    // For participants.
    /// Stores the value that a commit will deliver.
    void stage(const prepare& request) { staged_[request.id] = request.value; }
    /// Returns false if the transaction is unknown or must be ignored.
    bool deliver(context&, const transaction&);
    /// Records an abort. In Partisan a commit carries the value, so by default this does not
    /// prevent a later delivery.
    void has_aborted(const transaction&);

   private:
    using coordinations = std::map<transaction, coordination>;

    /// Records a reply. Returns the transaction if no reply is missing, otherwise end().
    [[nodiscard]] coordinations::iterator complete(context&, const transaction&,
                                                   std::uint64_t coordination::*missing);
    static void order_commit(context&, const transaction&, coordination&);

    rules rules_;
    std::uint32_t last_number_ = 0;
    coordinations open_;
    std::map<transaction, std::string> staged_;
};

/// Returns the definition shared by the three protocols: nodes, `NODE broadcast VALUE`, workload
/// and property. Each node must run an actor named `commit`.
[[nodiscard]] application_builder commit_application(std::string_view name,
                                                     std::string_view summary);
/// Returns true for `late-commit=ignored`.
[[nodiscard]] bool ignores_late_commits(const settings&);

}  // namespace partita::commit
