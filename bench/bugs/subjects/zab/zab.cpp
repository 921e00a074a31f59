// Zab, the atomic broadcast of ZooKeeper. A candidate discovers the best history of a majority,
// synchronizes each follower with it, and then broadcasts. A follower that has missed a proposal
// synchronizes again.

#include <algorithm>

#include "../common/protocols.hpp"

namespace protocols::zab {

struct transaction {
    std::size_t epoch = 0;
    entry value;
};
PARTITA_MESSAGE(transaction, epoch, value)

/// Identifies the last transaction of a history, and thereby all of it.
struct zxid {
    std::size_t epoch = 0;
    std::size_t length = 0;
};
PARTITA_MESSAGE(zxid, epoch, length)

struct peer_state {
    std::size_t accepted_epoch = 0;  ///< the peer follows no leader of a lower one
    std::size_t current_epoch = 0;   ///< of the leader that the history comes from
    std::vector<transaction> history;

    [[nodiscard]] zxid last() const {
        return {history.empty() ? 0 : history.back().epoch, history.size()};
    }
};
PARTITA_MESSAGE(peer_state, accepted_epoch, current_epoch, history)

struct new_epoch {
    std::size_t epoch = 0;
};
PARTITA_MESSAGE(new_epoch, epoch)

struct ack_epoch {
    peer_state state;
};
PARTITA_MESSAGE(ack_epoch, state)

struct follower_info {
    std::size_t epoch = 0;
    zxid last;
};
PARTITA_MESSAGE(follower_info, epoch, last)

/// Replaces the follower's history from position `first` on.
struct new_leader {
    std::size_t epoch = 0;
    std::size_t first = 0;
    std::vector<transaction> transactions;
};
PARTITA_MESSAGE(new_leader, epoch, first, transactions)

struct proposal {
    std::size_t epoch = 0;
    std::size_t position = 0;
    entry value;
};
PARTITA_MESSAGE(proposal, epoch, position, value)

struct ack {
    std::size_t epoch = 0;
    std::size_t length = 0;
};
PARTITA_MESSAGE(ack, epoch, length)

struct ping {
    std::size_t epoch = 0;
    std::size_t length = 0;
    std::size_t committed = 0;
};
PARTITA_MESSAGE(ping, epoch, length, committed)

class replica final : public log_replica {
   public:
    using accepts =
        replica_messages<new_epoch, ack_epoch, follower_info, new_leader, proposal, ack, ping>;
    using log_replica::log_replica;
    using log_replica::on_message;

    void on_message(context& self, const new_epoch& message) {
        // Each peer acknowledges an epoch once, so an epoch has at most one leader.
        if (message.epoch <= epoch()) return;
        accept_epoch(self, message.epoch);
        self.send(self.sender(), ack_epoch{state_});
    }

    void on_message(context& self, const ack_epoch& message) {
        if (role_ != role::candidate) return;
        if (message.state.accepted_epoch != epoch()) return;
        supporters_[self.sender().node] = message.state;
        if (supporters_.size() < majority()) return;
        state_.history = best_history();
        state_.current_epoch = epoch();
        if (!mutant("adopted-history-in-memory")) disk_.history = state_.history;
        disk_.current_epoch = epoch();
        store(self, disk_);
        role_ = role::leader;
        lengths_.clear();
        send_ping(self);
    }

    void on_message(context& self, const follower_info& message) {
        if (!leads()) return;
        if (message.epoch > epoch()) return accept_epoch(self, message.epoch);
        if (message.epoch < epoch()) return;
        const std::size_t first = common_length(message.last);
        self.send(self.sender(), new_leader{epoch(), first, suffix(state_.history, first)});
    }

    void on_message(context& self, const new_leader& message) {
        if (role_ != role::looking || message.first > length()) return;
        if (message.epoch != epoch() && !mutant("sync-of-old-epoch")) return;
        const bool is_shorter = message.first + message.transactions.size() < length();
        if (state_.current_epoch == epoch() && is_shorter && !mutant("late-sync-shortens")) return;
        synchronize(self, message);
        role_ = role::follower;
        acknowledge(self);
    }

    void on_message(context& self, const proposal& message) {
        if (!follow(self, {message.epoch, message.position})) return;
        if (message.position == length()) append(self, message.value);
        acknowledge(self);
    }

    void on_message(context& self, const ack& message) {
        if (message.epoch != epoch()) return;
        if (leads()) count_ack(self, message.length);
    }

    void on_message(context& self, const ping& message) {
        if (!follow(self, {message.epoch, message.length})) return;
        deliver(self, message.committed);
        if (message.committed < length()) acknowledge(self);
    }

   private:
    enum class role { looking, follower, candidate, leader };

    std::size_t epoch() const override { return state_.accepted_epoch; }
    bool leads() const override { return role_ == role::leader; }
    std::size_t length() const { return state_.history.size(); }

    void boot(context& self) override {
        disk_ = load<peer_state>(self);
        state_ = disk_;
        if (mutant("accepted-epoch-in-memory")) state_.accepted_epoch = state_.current_epoch;
        if (mutant("restart-raises-epoch")) state_.current_epoch = state_.accepted_epoch;
        if (own_index() == 0 && epoch() == 0) campaign(self, 0);
    }

    void campaign(context& self, std::size_t epoch_max) override {
        accept_epoch(self, epoch_max + 1);
        role_ = role::candidate;
        supporters_ = {{self.node(), state_}};
        self.broadcast(new_epoch{epoch()});
    }

    void propose(context& self, entry value) override {
        if (std::ranges::count(state_.history, value, &transaction::value) != 0) return;
        append(self, value);
        self.broadcast(proposal{epoch(), length() - 1, value});
    }

    void on_tick(context& self) override {
        if (leads()) send_ping(self);
    }

    void accept_epoch(context& self, std::size_t next) {
        state_.accepted_epoch = next;
        disk_.accepted_epoch = next;
        store(self, disk_);
        role_ = role::looking;
        reset_timeout();
    }

    std::vector<transaction> best_history() const {
        const auto rank = [](const auto& it) {
            return std::pair(it.second.current_epoch, it.second.history.size());
        };
        return std::ranges::max_element(supporters_, {}, rank)->second.history;
    }

    /// How much of a history that ends in `last` is certain to equal this one.
    std::size_t common_length(zxid last) const {
        std::size_t common = std::min(last.length, length());
        while (common > 0 && state_.history[common - 1].epoch > last.epoch) --common;
        return common > 0 && state_.history[common - 1].epoch == last.epoch ? common : 0;
    }

    /// The history and the epoch must become durable together.
    void synchronize(context& self, const new_leader& message) {
        state_.history.resize(message.first);
        for (const transaction& each : message.transactions) state_.history.push_back(each);
        state_.current_epoch = epoch();
        if (!mutant("follower-epoch-in-memory")) disk_.current_epoch = epoch();
        if (mutant("epoch-stored-first")) store(self, disk_);
        if (!mutant("sync-in-memory")) disk_.history = state_.history;
        store(self, disk_);
    }

    /// Returns whether this peer follows the sender's epoch and has that many transactions.
    /// Otherwise it reports its state, so that the sender synchronizes it or steps down.
    bool follow(context& self, zxid required) {
        if (required.epoch > epoch()) accept_epoch(self, required.epoch);
        if (required.epoch == epoch()) {
            reset_timeout();
            if (role_ == role::follower && required.length <= length()) return true;
            role_ = role::looking;
        }
        self.send(self.sender(), follower_info{epoch(), state_.last()});
        return false;
    }

    void append(context& self, entry value) {
        state_.history.push_back({epoch(), value});
        disk_.history = state_.history;
        store(self, disk_);
    }

    void send_ping(context& self) { self.broadcast(ping{epoch(), length(), applied().size()}); }
    void acknowledge(context& self) { self.send(self.sender(), ack{epoch(), length()}); }

    void count_ack(context& self, std::size_t acknowledged) {
        std::size_t& highest = lengths_[self.sender().node];
        highest = std::max(highest, acknowledged);
        lengths_[self.node()] = length();
        deliver(self, majority_length(lengths_));
    }

    void deliver(context& self, std::size_t committed) {
        while (applied().size() < std::min(committed, length()))
            apply(self, state_.history[applied().size()].value);
    }

    peer_state state_;
    peer_state disk_;  // differs from state_ only with a mutant
    role role_ = role::looking;
    std::map<node_id, peer_state> supporters_;
    std::map<node_id, std::size_t> lengths_;  // acknowledged in this epoch
};

}  // namespace protocols::zab

void protocols::start_zab(node& here, const settings& parameters) {
    here.spawn<zab::replica>(replica_name, parameters);
}
