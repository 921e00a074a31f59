#include "replica.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <partita/runtime/node.hpp>

#include "../common/clients.hpp"
#include "../common/replicas.hpp"

namespace partita::replication {
namespace {

constexpr std::string_view state_key = "primary-backup/state";
constexpr int tries_max = 4;               // the client has timed out by then
constexpr int tries_before_suspicion = 2;  // then the primary is suspected

constexpr std::chrono::milliseconds join_grace{100};  // for more than a majority to join an epoch
constexpr std::chrono::milliseconds stagger{250};     // avoids duelling candidates

/// A proxy for local clients, and primary or backup according to the view. It syncs before it
/// acknowledges. Timers run only while work is pending.
///
/// Invariant: a view has a majority of all nodes, and a node that joined an epoch rejects earlier
/// ones. A candidate with a majority therefore receives every entry that all members of a view had,
/// and the longest log of the latest view contains them all.
class replica {
    struct pending_request {
        caller client;
        forward request;
        int tries = 0;
    };
    struct open_write {
        std::vector<node_id> replies;
        bool retried = false;
    };
    struct open_read {
        std::string key;
        std::set<node_id> confirmers;
    };
    struct candidacy {
        std::uint64_t epoch = 0;
        std::map<node_id, replica_state> joined;
    };

   public:
    using accepts = messages<client_write, client_read, forward, answered, replicate, replicated,
                             confirm, confirmed, probe, alive, join_epoch, epoch_joined, install,
                             installed, forward_again, retry, elect, enough_joined>;

    replica(const replica_options& options, std::vector<node_id> nodes, std::uint64_t incarnation)
        : options_(options), nodes_(std::move(nodes)), incarnation_(incarnation) {}

    void on_start(context& self) {
        index_ = common::index_of(nodes_, self.node());
        state_.now = {0, nodes_.front(), {nodes_.begin(), nodes_.end()}};
        if (auto state = common::load<replica_state>(self.storage(), state_key))
            state_ = std::move(*state);
        self.note(replica_is{state_});
        if (is_changing_view()) arm_election(self);
        if (!leads(self)) return;
        open_log();
        if (options_.retries()) arm_retry(self);
    }

    [[nodiscard]] std::set<node_id> others(const context& self) const {
        return common::without(std::set(nodes_.begin(), nodes_.end()), self.node());
    }

    [[nodiscard]] std::set<node_id> backups(const context& self) const {
        return common::without(state_.now.members, self.node());
    }

    /// Returns the last committed value.
    [[nodiscard]] std::string value_of(const std::string& key) const {
        for (auto each = state_.log.rbegin(); each != state_.log.rend(); ++each) {
            if (each->place <= state_.committed && each->key == key) return each->value;
        }
        return std::string(common::not_found);
    }

    void save(context& self) {
        common::save(self.storage(), state_key, state_);
        self.note(replica_is{state_});
    }

    // ---- for the clients of this node ----------------------------------------------------------

    void on_message(context& self, const client_write& request) {
        begin(self, {{}, false, request.key, request.value});
    }

    void on_message(context& self, const client_read& request) {
        begin(self, {{}, true, request.key, {}});
    }

    void begin(context& self, forward request) {
        const std::uint64_t number = ++last_number_;
        request.by = {self.node(), incarnation_, number};
        pending_[number] = {self.caller(), request};
        if (options_.retries()) self.send_after(retry_time, forward_again{number});
        dispatch(self, request);
    }

    void dispatch(context& self, const forward& request) {
        if (leads(self)) {
            serve(self, request);
        } else if (!is_changing_view() && state_.now.primary != self.node()) {
            self.send(self.peer(state_.now.primary), request);
        }
    }

    void dispatch_pending(context& self) {
        std::vector<forward> all;  // serving one may answer it at once
        for (const auto& [number, each] : pending_) all.push_back(each.request);
        for (const forward& each : all) dispatch(self, each);
    }

    void on_message(context& self, const answered& reply) {
        if (reply.by.life != incarnation_) return;
        if (const auto request = pending_.extract(reply.by.number))
            self.reply(request.mapped().client, reply);
    }

    void on_message(context& self, const forward_again& due) {
        const auto found = pending_.find(due.number);
        if (found == pending_.end()) return;
        if (++found->second.tries >= tries_max) {
            pending_.erase(found);
            return;
        }
        self.send_after(retry_time, due);
        const bool suspects =
            found->second.tries >= tries_before_suspicion && options_.changes_views();
        if (suspects && !leads(self) && !is_changing_view())
            return begin_election(self, state_.promised);
        dispatch(self, forward(found->second.request));
    }

    void answer(context& self, const request_number& id, std::string value) {
        const answered reply{id, std::move(value)};
        if (id.origin == self.node()) return on_message(self, reply);
        self.send(self.peer(id.origin), reply);
    }

    // ---- primary -------------------------------------------------------------------------------

    void on_message(context& self, const forward& request) {
        if (leads(self)) serve(self, request);
    }

    void serve(context& self, const forward& request) {
        if (request.reads) return serve_read(self, request);
        const auto it = std::ranges::find(state_.log, request.by, &entry::by);
        if (it != state_.log.end() && !has("double-apply")) {
            if (it->place <= state_.committed) answer(self, request.by, {});
            return;
        }
        const entry item{state_.last_index() + 1, request.by, request.key, request.value};
        state_.log.push_back(item);
        writes_[item.place];
        save(self);
        self.send_peers(backups(self), replicate{state_.now.epoch, item});
        if (options_.retries()) arm_retry(self);
        commit_writes(self);
    }

    /// Without view changes the primary is fixed, so a read needs no confirmation.
    void serve_read(context& self, const forward& request) {
        if (!options_.changes_views() || has("unconfirmed-read"))
            return answer(self, request.by, value_of(request.key));
        reads_.try_emplace(request.by, open_read{request.key, {}});
        self.send_peers(backups(self), confirm{state_.now.epoch, request.by});
        arm_retry(self);
        finish_reads(self);
    }

    void on_message(context& self, const replicated& ack) {
        if (ack.epoch != state_.now.epoch || !leads(self)) return;
        count_reply(self.sender().node, ack.place);
        commit_writes(self);
    }

    void count_reply(node_id backup, std::uint64_t index) {
        missed_retries_[backup] = 0;
        for (auto& [position, each] : writes_) {
            if (position > index) break;
            const bool is_new = !common::contains(each.replies, backup);
            if (is_new || has("duplicate-acks")) each.replies.push_back(backup);
        }
    }

    /// Commits, in log order, the writes that all members have acknowledged.
    void commit_writes(context& self) {
        const std::size_t needed = has("early-commit") ? 0 : state_.now.members.size() - 1;
        for (auto it = writes_.begin();
             it != writes_.end() && it->second.replies.size() >= needed;) {
            const std::uint64_t index = it->first;
            state_.committed = std::max(state_.committed, index);
            save(self);
            answer(self, std::ranges::find(state_.log, index, &entry::place)->by, {});
            const bool forgets = !it->second.retried || !has("never-forgotten");
            it = forgets ? writes_.erase(it) : std::next(it);
        }
        finish_reads(self);
    }

    void on_message(context& self, const confirmed& ack) {
        const auto found = reads_.find(ack.reader);
        if (ack.epoch != state_.now.epoch || !leads(self) || found == reads_.end()) return;
        missed_retries_[self.sender().node] = 0;
        found->second.confirmers.insert(self.sender().node);
        finish_reads(self);
    }

    void finish_reads(context& self) {
        if (state_.committed < read_barrier_) return;
        for (auto it = reads_.begin(); it != reads_.end();) {
            if (it->second.confirmers.size() + 1 < majority()) {
                ++it;
                continue;
            }
            answer(self, it->first, value_of(it->second.key));
            it = reads_.erase(it);
        }
    }

    void on_message(context& self, const retry&) {
        retry_armed_ = false;
        if (!leads(self)) return;
        bool waits = !writes_.empty() || !reads_.empty();
        bool suspects = false;
        for (const node_id each : others(self)) {
            if (!state_.now.members.contains(each)) {
                waits = true;
                self.send(self.peer(each), probe{});
            } else if (resend(self, each)) {
                waits = true;
                suspects = ++missed_retries_[each] > tries_before_suspicion || suspects;
            }
        }
        if (suspects && options_.changes_views()) {
            if (!has("acks-alone")) return begin_election(self, state_.promised);
            drop_silent(self);
        }
        if (waits && !has("one-retry")) arm_retry(self);
    }

    /// Resends all messages that the backup has not answered. Returns false if there are none.
    [[nodiscard]] bool resend(context& self, node_id backup) {
        if (!installed_.contains(backup)) {
            self.send(self.peer(backup), install{state_.now, state_.log, state_.committed});
            return true;
        }
        bool has_sent = false;
        for (const entry& each : state_.log) {
            const auto it = writes_.find(each.place);
            if (it == writes_.end()) continue;
            if (common::contains(it->second.replies, backup) && !has("never-forgotten")) continue;
            it->second.retried = has_sent = true;
            self.send(self.peer(backup), replicate{state_.now.epoch, each});
        }
        for (const auto& [reader, each] : reads_) {
            if (each.confirmers.contains(backup)) continue;
            has_sent = true;
            self.send(self.peer(backup), confirm{state_.now.epoch, reader});
        }
        return has_sent;
    }

    void arm_retry(context& self) {
        if (!std::exchange(retry_armed_, true)) self.send_after(retry_time, retry{});
    }

    // ---- backup --------------------------------------------------------------------------------

    /// Returns true and notifies the sender if `epoch` is stale.
    [[nodiscard]] bool rejects(context& self, std::uint64_t epoch) {
        if (epoch < state_.promised) self.send(self.sender(), alive{state_.promised});
        return epoch < state_.promised;
    }

    /// Returns true if `epoch` is current. Notifies the sender if it is stale.
    [[nodiscard]] bool is_current(context& self, std::uint64_t epoch) {
        return !rejects(self, epoch) && epoch == state_.promised && epoch == state_.now.epoch;
    }

    void on_message(context& self, const replicate& order) {
        if (!is_current(self, order.epoch)) return;
        const std::uint64_t next = state_.last_index() + 1;
        if (order.what.place == next || (order.what.place > next && has("arrival-order")) ||
            (order.what.place < next && has("retry-overwrites"))) {
            state_.log.push_back(order.what);
            save(self);
        }
        if (order.what.place > state_.last_index()) return;  // an earlier entry is missing
        self.send(self.sender(), replicated{order.epoch, state_.last_index()});
    }

    void on_message(context& self, const confirm& question) {
        if (is_current(self, question.epoch))
            self.send(self.sender(), confirmed{question.epoch, question.reader});
    }

    // ---- changes of view -----------------------------------------------------------------------

    /// Returns this node's first epoch after `floor`. Each epoch has one possible primary.
    [[nodiscard]] std::uint64_t next_epoch(std::uint64_t floor) const {
        std::uint64_t next = floor + 1;
        while (next % nodes_.size() != index_) ++next;
        return next;
    }

    void step_down() {
        writes_.clear();
        reads_.clear();
        installed_.clear();
        missed_retries_.clear();
        candidacy_.reset();
    }

    /// Initializes the primary's pending writes from the entries not known to be committed.
    void open_log() {
        step_down();
        // The initial view needs no install message.
        if (state_.now.epoch == 0) installed_ = state_.now.members;
        for (const entry& each : state_.log) {
            if (each.place > state_.committed) writes_[each.place];
        }
        read_barrier_ = state_.last_index();
    }

    void arm_election(context& self) {
        if (std::exchange(election_armed_, true)) return;
        self.send_after(retry_time + stagger * static_cast<std::int64_t>(index_), elect{});
    }

    void begin_election(context& self, std::uint64_t floor) {
        step_down();
        state_.promised = next_epoch(std::max({floor, latest_epoch_, state_.promised}));
        save(self);
        candidacy_ = candidacy{state_.promised, {{self.node(), state_}}};
        self.send_peers(others(self), join_epoch{state_.promised});
        arm_election(self);
    }

    void on_message(context& self, const elect&) {
        election_armed_ = false;
        if (!is_changing_view()) return;
        if (candidacy_ && has("split-brain")) return form_view(self);
        if (!candidacy_ || latest_epoch_ > state_.promised)
            return begin_election(self, latest_epoch_);
        for (const node_id each : others(self)) {
            if (!candidacy_->joined.contains(each))
                self.send(self.peer(each), join_epoch{candidacy_->epoch});
        }
        arm_election(self);
    }

    void on_message(context& self, const join_epoch& request) {
        if (rejects(self, request.epoch)) return;
        if (request.epoch == state_.now.epoch) return;
        if (request.epoch > state_.promised) {
            step_down();
            state_.promised = request.epoch;
            save(self);
            arm_election(self);
        }
        self.send(self.sender(), epoch_joined{request.epoch, state_});
    }

    void on_message(context& self, const epoch_joined& reply) {
        if (!candidacy_ || candidacy_->epoch != reply.epoch) return;
        candidacy_->joined[self.sender().node] = reply.known;
        if (candidacy_->joined.size() == nodes_.size()) return form_view(self);
        if (candidacy_->joined.size() == majority())
            self.send_after(join_grace, enough_joined{reply.epoch});
    }

    void on_message(context& self, const enough_joined& due) {
        if (candidacy_ && candidacy_->epoch == due.epoch) form_view(self);
    }

    void form_view(context& self) {
        const candidacy election = *std::exchange(candidacy_, std::nullopt);
        const replica_state* best = &election.joined.at(self.node());
        view next{election.epoch, self.node(), {}};
        for (const auto& [member, state] : election.joined) {
            next.members.insert(member);
            state_.committed = std::max(state_.committed, state.committed);
            if (state.rank() > best->rank() && !has("no-transfer")) best = &state;
        }
        state_.log = best->log;
        state_.now = std::move(next);
        state_.committed = std::min(state_.committed, state_.last_index());
        save(self);
        open_log();
        self.send_peers(backups(self), install{state_.now, state_.log, state_.committed});
        arm_retry(self);
        commit_writes(self);
        dispatch_pending(self);
    }

    void on_message(context& self, const install& order) {
        if (rejects(self, order.next.epoch)) return;
        if (order.next.epoch != state_.now.epoch) {
            step_down();
            state_ = {order.next.epoch, order.next, order.log, order.committed};
            save(self);
        }
        self.send(self.sender(), installed{order.next.epoch, state_.last_index()});
        dispatch_pending(self);
    }

    void on_message(context& self, const installed& ack) {
        if (ack.epoch != state_.now.epoch || !leads(self)) return;
        installed_.insert(self.sender().node);
        count_reply(self.sender().node, ack.place);
        if (!has("no-recheck")) commit_writes(self);
    }

    // ---- probes --------------------------------------------------------------------------------

    void on_message(context& self, const probe&) {
        self.send(self.sender(), alive{state_.promised});
    }

    /// Starts a view change if the sender is outside the view or has joined a later epoch.
    void on_message(context& self, const alive& reply) {
        latest_epoch_ = std::max(latest_epoch_, reply.promised);
        if (!leads(self) || !options_.changes_views()) return;
        const bool outside = !state_.now.members.contains(self.sender().node);
        if (outside || reply.promised > state_.promised) begin_election(self, reply.promised);
    }

    /// The bug acks-alone: the primary drops silent members without a view change.
    void drop_silent(context& self) {
        for (const auto& [each, times] : missed_retries_) {
            if (times > tries_before_suspicion) state_.now.members.erase(each);
        }
        save(self);
        commit_writes(self);
    }

   private:
    [[nodiscard]] bool has(bug defect) const { return options_.planted == defect; }
    [[nodiscard]] std::size_t majority() const { return nodes_.size() / 2 + 1; }
    /// Returns true if this node considers itself the primary.
    [[nodiscard]] bool leads(const context& self) const {
        return state_.now.primary == self.node() && !is_changing_view();
    }
    /// Returns true if this node has joined an epoch that has no view yet.
    [[nodiscard]] bool is_changing_view() const { return state_.promised > state_.now.epoch; }

    replica_options options_;
    std::vector<node_id> nodes_;
    std::size_t index_ = 0;  // of this node in nodes_
    std::uint64_t incarnation_;
    replica_state state_;

    std::uint64_t last_number_ = 0;
    std::map<std::uint64_t, pending_request> pending_;

    // Primary state.
    std::map<std::uint64_t, open_write> writes_;  // by place
    std::map<request_number, open_read> reads_;
    std::uint64_t read_barrier_ = 0;         // reads wait until this place is committed
    std::set<node_id> installed_;            // members that installed the view
    std::map<node_id, int> missed_retries_;  // by backup
    bool retry_armed_ = false;

    std::optional<candidacy> candidacy_;
    std::uint64_t latest_epoch_ = 0;  // the highest that a peer reported
    bool election_armed_ = false;
};

}  // namespace

void spawn_replica(node& here, const replica_options& options, const std::vector<node_id>& nodes) {
    here.spawn<replica>(replica_name, options, nodes, here.incarnation());
}

}  // namespace partita::replication
