// Viewstamped Replication, after Liskov and Cowling, "Viewstamped Replication Revisited". The log
// is only in memory. Two rules differ from the paper, whose own are unsafe: a replica stores its
// view number, and it keeps its log until a state transfer has arrived.

#include <algorithm>

#include "../common/protocols.hpp"

namespace protocols::viewstamped {

struct stable_state {
    std::size_t incarnation = 0;
    std::size_t view = 0;
};
PARTITA_MESSAGE(stable_state, incarnation, view)

struct prepare {
    std::size_t view = 0;
    std::size_t position = 0;
    entry value;
};
PARTITA_MESSAGE(prepare, view, position, value)

struct prepare_ok {
    std::size_t view = 0;
    std::size_t length = 0;
};
PARTITA_MESSAGE(prepare_ok, view, length)

/// Also the heartbeat.
struct commit {
    std::size_t view = 0;
    std::size_t length = 0;
    std::size_t committed = 0;
};
PARTITA_MESSAGE(commit, view, length, committed)

struct start_view_change {
    std::size_t view = 0;
};
PARTITA_MESSAGE(start_view_change, view)

struct do_view_change {
    std::size_t view = 0;
    std::size_t normal_view = 0;
    entry_list log;
};
PARTITA_MESSAGE(do_view_change, view, normal_view, log)

struct start_view {
    std::size_t view = 0;
    entry_list log;
};
PARTITA_MESSAGE(start_view, view, log)

struct get_state {
    std::size_t view = 0;
    std::size_t first = 0;
};
PARTITA_MESSAGE(get_state, view, first)

struct new_state {
    std::size_t view = 0;
    std::size_t first = 0;
    entry_list entries;
};
PARTITA_MESSAGE(new_state, view, first, entries)

struct recovery {
    std::size_t view = 0;
    std::size_t nonce = 0;
};
PARTITA_MESSAGE(recovery, view, nonce)

struct recovery_response {
    std::size_t view = 0;
    std::size_t nonce = 0;
    entry_list log;
};
PARTITA_MESSAGE(recovery_response, view, nonce, log)

class replica final : public log_replica {
   public:
    using accepts = replica_messages<prepare, prepare_ok, commit, start_view_change, do_view_change,
                                     start_view, get_state, new_state, recovery, recovery_response>;
    using log_replica::log_replica;
    using log_replica::on_message;

    void on_message(context& self, const prepare& message) {
        if (!follow(self, message.view)) return;
        if (message.position > log_.size()) return request_state(self, log_.size());
        if (message.position == log_.size()) log_.push_back(message.value);
        acknowledge(self);
    }

    void on_message(context& self, const prepare_ok& message) {
        if (!leads()) return;
        if (message.view != view_) return;
        std::size_t& length = lengths_[self.sender().node];
        length = std::max(length, message.length);
        lengths_[self.node()] = log_.size();
        execute(self, majority_length(lengths_));
    }

    void on_message(context& self, const commit& message) {
        if (!follow(self, message.view)) return;
        execute(self, message.committed);
        if (message.length > log_.size()) return request_state(self, log_.size());
        if (message.committed < log_.size()) acknowledge(self);
    }

    void on_message(context& self, const start_view_change& message) {
        if (status_ == status::recovering) return;
        if (message.view > view_) change_view(self, message.view);
    }

    void on_message(context& self, const do_view_change& message) {
        if (status_ == status::recovering) return;
        if (message.view > view_) change_view(self, message.view);
        if (status_ != status::view_change || primary(view_) != self.node()) return;
        if (message.view < view_) return;
        votes_[self.sender().node] = message;
        if (votes_.size() < majority()) return;
        log_ = best_log();
        votes_.clear();
        lengths_.clear();
        status_ = status::normal;
        normal_view_ = view_;
        self.broadcast(start_view{view_, log_});
    }

    void on_message(context& self, const start_view& message) {
        if (status_ == status::recovering) return;
        if (message.view < view_) return;
        if (message.view == normal_view_ && !mutant("view-starts-twice")) return;
        enter(self, message.view, status::normal);
        normal_view_ = view_;
        log_ = message.log;
        acknowledge(self);
    }

    void on_message(context& self, const get_state& message) {
        if (!leads() || message.view != view_) return;
        self.send(self.sender(), new_state{view_, message.first, suffix(log_, message.first)});
    }

    void on_message(context& self, const new_state& message) {
        if (status_ != status::normal && status_ != status::transfer) return;
        if (message.view != view_) return;
        if (message.first > log_.size()) return;
        const bool is_longer = message.first + message.entries.size() > log_.size();
        if (status_ == status::normal && !is_longer) return;
        log_.resize(message.first);
        log_.insert(log_.end(), message.entries.begin(), message.entries.end());
        status_ = status::normal;
        if (!mutant("transfer-keeps-normal-view")) normal_view_ = view_;
        acknowledge(self);
    }

    void on_message(context& self, const recovery& message) {
        if (status_ == status::recovering) return;
        if (message.view > view_) change_view(self, message.view);
        if (status_ != status::normal && !mutant("recovery-during-view-change")) return;
        self.send(self.sender(), recovery_response{view_, message.nonce, log_});
    }

    void on_message(context& self, const recovery_response& message) {
        if (status_ != status::recovering || message.nonce != incarnation_) return;
        responses_[self.sender().node] = message;
        if (responses_.size() < majority()) return;
        std::size_t view = view_;
        for (const auto& each : responses_) view = std::max(view, each.second.view);
        const auto source = responses_.find(primary(view));
        if (source == responses_.end()) return;
        if (source->second.view != view) return;
        log_ = mutant("recovery-from-backup") ? message.log : source->second.log;
        enter(self, view, status::normal);
        if (!mutant("recovery-without-normal-view")) normal_view_ = view_;
    }

   private:
    enum class status { normal, view_change, transfer, recovering };

    std::size_t epoch() const override { return view_; }
    node_id primary(std::size_t view) const { return nodes()[view % nodes().size()]; }
    bool leads() const override {
        return status_ == status::normal && view_ % nodes().size() == own_index();
    }

    void boot(context& self) override {
        const auto state = load<stable_state>(self);
        incarnation_ = state.incarnation + 1;
        if (!mutant("view-in-memory")) view_ = state.view;
        store(self, stable_state{incarnation_, view_});
        if (state.incarnation == 0) return;
        status_ = status::recovering;
        self.broadcast(recovery{view_, incarnation_});
    }

    void campaign(context& self, std::size_t epoch_max) override {
        if (status_ != status::recovering) change_view(self, epoch_max + 1);
    }

    void propose(context& self, entry value) override {
        if (std::ranges::find(log_, value) != log_.end()) return;
        self.broadcast(prepare{view_, log_.size(), value});
        log_.push_back(value);
    }

    void on_tick(context& self) override {
        if (leads()) self.broadcast(commit{view_, log_.size(), applied().size()});
        if (status_ == status::view_change) vote(self);
        if (status_ != status::recovering) return;
        reset_timeout();  // it cannot take part in a view change
        self.broadcast(recovery{view_, incarnation_});
    }

    void enter(context& self, std::size_t view, status next) {
        if (view != view_) store(self, stable_state{incarnation_, view});
        view_ = view;
        status_ = next;
        reset_timeout();
    }

    void change_view(context& self, std::size_t view) {
        enter(self, view, status::view_change);
        votes_ = {{self.node(), {view_, normal_view_, log_}}};
        vote(self);
    }

    void vote(context& self) {
        self.broadcast(start_view_change{view_});
        if (primary(view_) == self.node()) return;
        self.send(self.peer(primary(view_)), do_view_change{view_, normal_view_, log_});
    }

    /// The longest log of the latest normal view has all committed entries.
    entry_list best_log() const {
        const auto rank = [](const auto& it) {
            return std::pair(it.second.normal_view, it.second.log.size());
        };
        return std::ranges::max_element(votes_, {}, rank)->second.log;
    }

    /// Returns whether a message of this view's primary can be handled. A replica that has missed
    /// the start of the view first needs a state transfer.
    bool follow(context& self, std::size_t view) {
        if (status_ == status::recovering || view < view_) return false;
        reset_timeout();
        if (view == view_ && status_ == status::normal) return true;
        enter(self, view, status::transfer);
        if (mutant("truncates-before-transfer")) log_ = applied();
        request_state(self, applied().size());
        return false;
    }

    void request_state(context& self, std::size_t first) {
        self.send(self.peer(primary(view_)), get_state{view_, first});
    }

    void acknowledge(context& self) {
        self.send(self.peer(primary(view_)), prepare_ok{view_, log_.size()});
    }

    void execute(context& self, std::size_t committed) {
        while (applied().size() < std::min(committed, log_.size()))
            apply(self, log_[applied().size()]);
    }

    status status_ = status::normal;
    std::size_t incarnation_ = 0;
    std::size_t view_ = 0;
    std::size_t normal_view_ = 0;  // the view whose primary the log comes from
    entry_list log_;
    std::map<node_id, std::size_t> lengths_;  // acknowledged in this view
    std::map<node_id, do_view_change> votes_;
    std::map<node_id, recovery_response> responses_;
};

}  // namespace protocols::viewstamped

void protocols::start_viewstamped(node& here, const settings& parameters) {
    here.spawn<viewstamped::replica>(replica_name, parameters);
}
