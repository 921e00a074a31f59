// Multi-Paxos. Each replica is proposer, acceptor and learner. An acceptor stores its promise and
// its votes before it answers, and replaces the votes of chosen slots with a snapshot.

#include <algorithm>

#include "../common/protocols.hpp"

namespace protocols::multi_paxos {

constexpr std::size_t snapshot_interval = 4;  // entries

struct vote {
    std::size_t ballot = 0;
    entry value;
};
PARTITA_MESSAGE(vote, ballot, value)

using votes_by_slot = std::map<std::size_t, vote>;

struct acceptor_state {
    std::size_t promised = 0;
    entry_list snapshot;
    votes_by_slot votes;
};
PARTITA_MESSAGE(acceptor_state, promised, snapshot, votes)

struct prepare_ballot {
    std::size_t ballot = 0;
};
PARTITA_MESSAGE(prepare_ballot, ballot)

struct promise {
    std::size_t ballot = 0;
    entry_list snapshot;
    votes_by_slot votes;
};
PARTITA_MESSAGE(promise, ballot, snapshot, votes)

struct accept {
    std::size_t ballot = 0;
    std::size_t slot = 0;
    entry value;
};
PARTITA_MESSAGE(accept, ballot, slot, value)

struct accepted {
    std::size_t ballot = 0;
    std::size_t slot = 0;
};
PARTITA_MESSAGE(accepted, ballot, slot)

struct rejected {
    std::size_t promised = 0;
};
PARTITA_MESSAGE(rejected, promised)

/// In the first `chosen` slots, each value that was proposed with this ballot is chosen.
struct heartbeat {
    std::size_t ballot = 0;
    std::size_t chosen = 0;
};
PARTITA_MESSAGE(heartbeat, ballot, chosen)

struct catch_up {};
PARTITA_MESSAGE(catch_up)

struct chosen_log {
    entry_list entries;
};
PARTITA_MESSAGE(chosen_log, entries)

class replica final : public log_replica {
   public:
    using accepts = replica_messages<prepare_ballot, promise, accept, accepted, rejected, heartbeat,
                                     catch_up, chosen_log>;
    using log_replica::log_replica;
    using log_replica::on_message;

    void on_message(context& self, const prepare_ballot& message) {
        if (!admit(self, message.ballot)) return;
        state_.promised = message.ballot;
        if (!mutant("promise-in-memory")) save(self);
        promise answer{message.ballot, state_.snapshot, state_.votes};
        if (mutant("promise-ends-at-gap")) erase_after_gap(answer.votes);
        self.send(self.sender(), answer);
    }

    void on_message(context& self, const promise& message) {
        if (role_ != role::candidate) return;
        if (message.ballot != ballot_) return;
        learn(self, message.snapshot);
        for (const auto& [slot, other] : message.votes) {
            vote& best = proposals_[slot];
            if (other.ballot > best.ballot) best = other;
        }
        supporters_.insert(self.sender().node);
        if (supporters_.size() >= majority()) take_over(self);
    }

    void on_message(context& self, const accept& message) {
        if (!admit(self, message.ballot)) return;
        state_.promised = message.ballot;
        cast_vote(self, message);
        self.send(self.sender(), accepted{message.ballot, message.slot});
    }

    void on_message(context& self, const accepted& message) {
        if (!leads() || !proposals_.contains(message.slot)) return;
        if (message.ballot != ballot_) return;
        voters_[message.slot].insert(self.sender().node);
        while (proposals_.contains(applied().size()) && is_chosen(applied().size())) {
            const std::size_t slot = applied().size();
            apply(self, proposals_[slot].value);
            proposals_.erase(slot);
            voters_.erase(slot);
        }
    }

    void on_message(context&, const rejected& message) {
        if (message.promised > ballot_) role_ = role::follower;
    }

    void on_message(context& self, const heartbeat& message) {
        if (!admit(self, message.ballot)) return;
        while (applied().size() < message.chosen) {
            const auto it = state_.votes.find(applied().size());
            if (it == state_.votes.end() || it->second.ballot != message.ballot)
                return self.send(self.sender(), catch_up{});
            apply(self, it->second.value);
        }
    }

    void on_message(context& self, const catch_up&) {
        self.send(self.sender(), chosen_log{applied()});
    }

    void on_message(context& self, const chosen_log& message) {
        // A leader's heartbeat must not cover a slot that a higher ballot has decided.
        if (leads()) return;
        learn(self, message.entries);
        if (mutant("catch-up-drops-votes"))
            state_.votes.erase(state_.votes.lower_bound(applied().size()), state_.votes.end());
    }

   private:
    enum class role { follower, candidate, leader };

    std::size_t epoch() const override { return state_.promised; }
    bool leads() const override { return role_ == role::leader; }
    bool is_chosen(std::size_t slot) { return voters_[slot].size() >= majority(); }
    void save(context& self) const { store(self, state_); }

    void boot(context& self) override {
        state_ = load<acceptor_state>(self);
        if (mutant("replay-ends-at-gap")) erase_after_gap(state_.votes);
        learn(self, state_.snapshot);
        if (own_index() == 0 && state_.promised == 0) campaign(self, 0);
    }

    void campaign(context& self, std::size_t epoch_max) override {
        ballot_ = (epoch_max / nodes().size() + 1) * nodes().size() + own_index();
        state_.promised = ballot_;
        save(self);
        role_ = role::candidate;
        supporters_ = {self.node()};
        if (!mutant("proposals-survive-ballot")) proposals_.clear();
        proposals_.insert(state_.votes.begin(), state_.votes.end());
        voters_.clear();
        self.broadcast(prepare_ballot{ballot_});
    }

    /// Proposes the value with the highest ballot in each open slot, and a no-op in each gap.
    void take_over(context& self) {
        role_ = role::leader;
        proposals_.erase(proposals_.begin(), proposals_.lower_bound(applied().size()));
        for (std::size_t slot = applied().size(); slot < next_slot(); ++slot)
            propose_at(self, slot, proposals_[slot].value);
    }

    std::size_t next_slot() const {
        return proposals_.empty() ? applied().size() : proposals_.rbegin()->first + 1;
    }

    void propose(context& self, entry value) override {
        const auto has_value = [&](const auto& it) { return it.second.value == value; };
        if (std::ranges::none_of(proposals_, has_value)) propose_at(self, next_slot(), value);
    }

    void propose_at(context& self, std::size_t slot, entry value) {
        const accept message{ballot_, slot, value};
        proposals_[slot] = {ballot_, value};
        cast_vote(self, message);
        voters_[slot].insert(self.node());
        self.broadcast(message);
    }

    void on_tick(context& self) override {
        if (applied().size() >= state_.snapshot.size() + snapshot_interval) take_snapshot(self);
        if (!leads()) return;
        self.broadcast(heartbeat{ballot_, applied().size()});
        for (const auto& [slot, proposal] : proposals_) {
            if (!is_chosen(slot)) self.broadcast(accept{ballot_, slot, proposal.value});
        }
    }

    /// Follows the sender of a message with this ballot, or rejects it and returns false.
    bool admit(context& self, std::size_t ballot) {
        if (ballot < state_.promised) {
            self.send(self.sender(), rejected{state_.promised});
            return false;
        }
        role_ = role::follower;
        reset_timeout();
        return true;
    }

    void cast_vote(context& self, const accept& message) {
        vote& own = state_.votes[message.slot];
        const bool has_voted = own.ballot != 0;
        own = {message.ballot, message.value};
        if (has_voted && mutant("second-vote-in-memory")) return;
        save(self);
    }

    void learn(context& self, const entry_list& chosen) {
        for (const entry value : suffix(chosen, applied().size())) apply(self, value);
    }

    void take_snapshot(context& self) {
        state_.votes.erase(state_.votes.begin(), state_.votes.lower_bound(applied().size()));
        state_.snapshot = applied();
        acceptor_state image = state_;
        if (mutant("snapshot-omits-votes")) image.votes.clear();
        store(self, image);
    }

    void erase_after_gap(votes_by_slot& votes) const {
        std::size_t slot = std::max(state_.snapshot.size(), applied().size());
        while (votes.contains(slot)) ++slot;
        votes.erase(votes.lower_bound(slot), votes.end());
    }

    acceptor_state state_;
    role role_ = role::follower;
    std::size_t ballot_ = 0;  // of the last campaign
    std::set<node_id> supporters_;
    votes_by_slot proposals_;  // of a candidate: the highest votes that it has received
    std::map<std::size_t, std::set<node_id>> voters_;  // by slot
};

}  // namespace protocols::multi_paxos

void protocols::start_multi_paxos(node& here, const settings& parameters) {
    here.spawn<multi_paxos::replica>(replica_name, parameters);
}
