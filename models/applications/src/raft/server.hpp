#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "bugs.hpp"
#include "log.hpp"
#include "messages.hpp"

namespace partita::raft {

/// The leader's state for one follower.
struct follower_state {
    log_index match = 0;      ///< the last index known to match
    log_index next = 1;       ///< the entry to send
    log_index commit = 0;     ///< last reported commit index
    std::uint64_t round = 0;  ///< last confirmed read round
    bool probing = true;      ///< match unknown, so send no entries (as in LogCabin)
    bool in_flight = false;   ///< an append awaits its reply
    bool answered = false;    ///< since the last heartbeat
};

using server_message =
    std::variant<request_vote, vote, append, appended, confirm, confirmed, not_a_member>;

/// The effects of an input, to be executed in this order. Changes must be durable before any
/// message is sent.
struct server_output {
    bool ballot_changed = false;
    bool log_changed = false;
    bool members_changed = false;
    bool elected = false;
    bool restart_timer = false;
    bool promised = false;    ///< a promise not to vote begins
    std::uint64_t round = 0;  ///< a new read round and its lease; 0: none
    std::optional<log_index> cut;
    std::vector<std::pair<node_id, server_message>> messages;
    std::vector<std::uint64_t> reads;  ///< to answer after applying committed entries
};

/// The timer that the server needs next.
enum class timer_kind : std::uint8_t { none, election, heartbeat };

/// The result of a membership change request.
enum class change_outcome : std::uint8_t { unchanged, begun, retry_later, refused };

/// The consensus module of one Raft server (Ongaro and Ousterhout, 2014), a pure state machine:
/// inputs change it, and take_output() returns the effects to execute. It uses no clock or disk.
///
/// Invariants: the term never decreases; the server votes at most once per term; an entry at or
/// below the commit index never changes.
class server {
   public:
    struct options {
        node_id self;
        configuration first;  ///< used until the log has a configuration
        bug planted{};
        bool leases = false;
    };
    /// Restores a server from its persistent state. Pass empty values for a new one.
    server(options, ballot, log);

    void receive(node_id sender, const request_vote&);
    void receive(node_id sender, const vote&);
    void receive(node_id sender, const append&);
    void receive(node_id sender, const appended&);
    void receive(node_id sender, const confirm&);
    void receive(node_id sender, const confirmed&);
    void receive(node_id sender, const not_a_member&);

    /// Starts an election, on timeout or on request.
    void campaign();
    /// The heartbeat interval passed.
    void heartbeat();
    /// Reports an unresponsive server. If it is the leader, the election timer starts.
    void suspect(node_id);
    /// A client waits for a leader.
    void wake();
    /// Report the expiry of the lease that began with `round`, or of the last promise.
    void end_lease(std::uint64_t round) { ended_round_ = std::max(ended_round_, round); }
    void end_promise() { promised_ = false; }

    /// Requires: leads().
    void propose(const request&);
    /// With `leased`, answers immediately while the lease is valid.
    void read(std::uint64_t token, bool leased = false);
    [[nodiscard]] change_outcome change(node_id, bool joins);

    [[nodiscard]] server_output take_output() { return std::exchange(output_, {}); }
    [[nodiscard]] bool leads() const { return role_ == role::leader; }
    [[nodiscard]] node_id leader() const { return leader_; }
    /// Returns the leader, or a member if the leader is unknown and this server is not a member.
    [[nodiscard]] node_id redirect_target() const;
    [[nodiscard]] const raft::ballot& ballot() const { return ballot_; }
    [[nodiscard]] const raft::log& log() const { return log_; }
    [[nodiscard]] log_index commit() const { return commit_; }
    [[nodiscard]] const configuration& members() const { return members_; }
    /// A server with nothing outstanding sleeps, like CockroachDB's quiescent ranges.
    [[nodiscard]] timer_kind next() const;
    /// The number of consecutive unsuccessful elections or heartbeats, for backoff.
    [[nodiscard]] std::uint32_t failures() const { return failures_; }

   private:
    enum class role : std::uint8_t { follower, candidate, leader };
    struct waiting_read {
        std::uint64_t token = 0;
        std::uint64_t round = 0;  ///< 0: there is no commit in this term yet
    };

    // Elections.
    void observe_term(term_number);
    void enter_term(term_number, node_id voted_for);
    void become_follower(node_id);
    void count_votes();
    [[nodiscard]] const configuration& voters() const;
    void become_leader();
    // Replication.
    void add(entry);
    void send_append(node_id, follower_state&);
    [[nodiscard]] bool lacks_entries(const follower_state&) const;
    void replicate();
    [[nodiscard]] bool merge(const append&);
    void refuse(node_id, const append&);
    void on_accepted(follower_state&, const appended&);
    void on_refused(follower_state&, const appended&);
    void advance_commit();
    [[nodiscard]] log_index majority_index() const;
    [[nodiscard]] bool committed_in_term() const { return log_.term_at(commit_) == ballot_.term; }
    void ensure_entry_of_term();
    // Reads.
    void start_read_rounds();
    void request_confirmations();
    void answer_reads();
    void promise();
    [[nodiscard]] bool is_confirmed_since(std::uint64_t round) const;
    // Members.
    void update_configuration();
    [[nodiscard]] const configuration& members_at(log_index) const;
    [[nodiscard]] bool was_removed(node_id, const request_vote&) const;
    [[nodiscard]] static bool is_majority(const configuration& subset, const configuration& all);

    [[nodiscard]] bool has(bug defect) const { return options_.planted == defect; }
    template <typename Message>
    void send(node_id receiver, Message&& message) {
        output_.messages.emplace_back(receiver, std::forward<Message>(message));
    }

    options options_;
    raft::ballot ballot_;
    raft::log log_;
    configuration members_;
    log_index commit_ = 0;
    role role_ = role::follower;
    node_id leader_;
    bool awake_ = false;  ///< as a follower or candidate: the election timer runs
    std::uint32_t failures_ = 0;
    configuration votes_;
    std::map<node_id, follower_state> followers_;
    std::vector<waiting_read> reads_;
    std::uint64_t round_ = 0;
    std::uint64_t ended_round_ = 0;  ///< leases up to this round have expired
    bool promised_ = false;
    server_output output_;
};

}  // namespace partita::raft
