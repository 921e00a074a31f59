#include "replica.hpp"

#include <algorithm>
#include <utility>

#include "../common/clients.hpp"
#include "../common/replicas.hpp"

namespace partita::replication {
namespace {

constexpr std::string_view state_key = "primary-backup/state";
constexpr int tries_most = 4;     // then the client has given up
constexpr int tries_patient = 2;  // then the primary is suspected

constexpr std::chrono::milliseconds last_call{100};  // for more than a majority to join an epoch
constexpr std::chrono::milliseconds stagger{250};    // avoids duelling candidates

}  // namespace

void replica::on_start(context& self) {
    state_.now = {0, nodes_.front(), {nodes_.begin(), nodes_.end()}};
    if (auto state = common::kept_at<replica_state>(self.storage(), state_key)) {
        state_ = std::move(*state);
    }
    self.note(replica_is{state_});
    if (restless()) arm_election(self);
    if (!leads(self)) return;
    open_log();
    if (options_.retries()) arm_retry(self);
}

std::set<node_id> replica::others(const context& self) const {
    std::set<node_id> all(nodes_.begin(), nodes_.end());
    all.erase(self.node());
    return all;
}

std::set<node_id> replica::backups(const context& self) const {
    std::set<node_id> all = state_.now.members;
    all.erase(self.node());
    return all;
}

/// Returns the last committed value.
std::string replica::value_of(const std::string& key) const {
    for (auto each = state_.log.rbegin(); each != state_.log.rend(); ++each) {
        if (each->place <= state_.committed && each->key == key) return each->value;
    }
    return std::string(common::not_found);
}

void replica::save(context& self) {
    self.storage().put(state_key, common::to_bytes(state_));
    self.storage().sync();
    self.note(replica_is{state_});
}

// ---- for the clients of this node --------------------------------------------------------------

void replica::on_message(context& self, const client_write& request) {
    begin(self, {{}, false, request.key, request.value});
}

void replica::on_message(context& self, const client_read& request) {
    begin(self, {{}, true, request.key, {}});
}

void replica::begin(context& self, forward request) {
    const std::uint64_t number = ++last_number_;
    request.by = {self.node(), incarnation_, number};
    pending_[number] = {self.caller(), request};
    if (options_.retries()) self.send_after(retry_time, forward_again{number});
    pass_on(self, request);
}

void replica::pass_on(context& self, const forward& request) {
    if (leads(self)) {
        serve(self, request);
    } else if (!restless() && state_.now.primary != self.node()) {
        self.send(self.peer(state_.now.primary), request);
    }
}

void replica::pass_on_all(context& self) {
    std::vector<forward> all;  // serving one may answer it at once
    for (const auto& [number, each] : pending_) all.push_back(each.what);
    for (const forward& each : all) pass_on(self, each);
}

void replica::on_message(context& self, const answered& reply) {
    if (reply.by.life != incarnation_) return;
    const auto found = pending_.find(reply.by.number);
    if (found == pending_.end()) return;
    self.reply(found->second.client, reply);
    pending_.erase(found);
}

void replica::on_message(context& self, const forward_again& due) {
    const auto found = pending_.find(due.number);
    if (found == pending_.end()) return;
    if (++found->second.tries >= tries_most) {
        pending_.erase(found);
        return;
    }
    self.send_after(retry_time, due);
    const bool suspects = found->second.tries >= tries_patient && options_.changes_views();
    if (suspects && !leads(self) && !restless()) return begin_election(self, state_.promised);
    pass_on(self, forward(found->second.what));
}

void replica::answer(context& self, const request_number& id, std::string value) {
    const answered reply{id, std::move(value)};
    if (id.origin == self.node()) return on_message(self, reply);
    self.send(self.peer(id.origin), reply);
}

// ---- primary -----------------------------------------------------------------------------------

void replica::on_message(context& self, const forward& request) {
    if (leads(self)) serve(self, request);
}

void replica::serve(context& self, const forward& request) {
    if (request.reads) return serve_read(self, request);
    serve_write(self, request);
}

void replica::serve_write(context& self, const forward& request) {
    const auto same = [&](const entry& each) { return each.by == request.by; };
    const auto it = std::find_if(state_.log.begin(), state_.log.end(), same);
    if (it != state_.log.end() && !has("double-apply")) {
        if (it->place <= state_.committed) answer(self, request.by, {});
        return;
    }
    const entry item{last_place() + 1, request.by, request.key, request.value};
    state_.log.push_back(item);
    writes_[item.place];
    save(self);
    self.send_peers(backups(self), replicate{state_.now.epoch, item});
    if (options_.retries()) arm_retry(self);
    complete(self);
}

/// Without view changes the primary is fixed, so a read needs no confirmation.
void replica::serve_read(context& self, const forward& request) {
    if (!options_.changes_views() || has("unconfirmed-read")) {
        return answer(self, request.by, value_of(request.key));
    }
    reads_.try_emplace(request.by, open_read{request.key, {}});
    self.send_peers(backups(self), confirm{state_.now.epoch, request.by});
    arm_retry(self);
    finish_reads(self);
}

void replica::on_message(context& self, const replicated& ack) {
    if (ack.epoch != state_.now.epoch || !leads(self)) return;
    count_reply(self.sender().node, ack.place);
    complete(self);
}

void replica::count_reply(node_id backup, std::uint64_t index) {
    silent_[backup] = 0;
    for (auto& [position, each] : writes_) {
        if (position > index) break;
        const bool is_new = std::count(each.replies.begin(), each.replies.end(), backup) == 0;
        if (is_new || has("duplicate-acks")) each.replies.push_back(backup);
    }
}

/// In order: an entry is committed with all before it.
void replica::complete(context& self) {
    const std::size_t needed = has("early-commit") ? 0 : state_.now.members.size() - 1;
    for (auto it = writes_.begin(); it != writes_.end() && it->second.replies.size() >= needed;) {
        const std::uint64_t index = it->first;
        state_.committed = std::max(state_.committed, index);
        save(self);
        const auto matches = [&](const entry& each) { return each.place == index; };
        answer(self, std::find_if(state_.log.begin(), state_.log.end(), matches)->by, {});
        const bool forgets = !it->second.retried || !has("never-forgotten");
        it = forgets ? writes_.erase(it) : std::next(it);
    }
    finish_reads(self);
}

void replica::on_message(context& self, const confirmed& ack) {
    const auto found = reads_.find(ack.reader);
    if (ack.epoch != state_.now.epoch || !leads(self) || found == reads_.end()) return;
    silent_[self.sender().node] = 0;
    found->second.confirmers.insert(self.sender().node);
    finish_reads(self);
}

void replica::finish_reads(context& self) {
    if (state_.committed < served_from_) return;
    for (auto it = reads_.begin(); it != reads_.end();) {
        if (it->second.confirmers.size() + 1 < majority()) {
            ++it;
            continue;
        }
        answer(self, it->first, value_of(it->second.key));
        it = reads_.erase(it);
    }
}

void replica::on_message(context& self, const retry&) {
    retry_armed_ = false;
    if (!leads(self)) return;
    bool waits = !writes_.empty() || !reads_.empty();
    bool suspects = false;
    for (const node_id each : others(self)) {
        if (!state_.now.members.contains(each)) {
            waits = true;
            self.send(self.peer(each), probe{});
        } else if (send_again(self, each)) {
            waits = true;
            suspects = ++silent_[each] > tries_patient || suspects;
        }
    }
    if (suspects && options_.changes_views()) {
        if (!has("acks-alone")) return begin_election(self, state_.promised);
        drop_silent(self);
    }
    if (waits && !has("one-retry")) arm_retry(self);
}

/// Resends all messages that the backup has not answered. Returns false if there are none.
bool replica::send_again(context& self, node_id backup) {
    if (!installed_.contains(backup)) {
        self.send(self.peer(backup), install{state_.now, state_.log, state_.committed});
        return true;
    }
    bool any = false;
    for (const entry& each : state_.log) {
        const auto it = writes_.find(each.place);
        if (it == writes_.end()) continue;
        const auto& replies = it->second.replies;
        if (std::count(replies.begin(), replies.end(), backup) != 0 && !has("never-forgotten")) {
            continue;
        }
        it->second.retried = any = true;
        self.send(self.peer(backup), replicate{state_.now.epoch, each});
    }
    for (const auto& [reader, each] : reads_) {
        if (each.confirmers.contains(backup)) continue;
        any = true;
        self.send(self.peer(backup), confirm{state_.now.epoch, reader});
    }
    return any;
}

void replica::arm_retry(context& self) {
    if (retry_armed_) return;
    retry_armed_ = true;
    self.send_after(retry_time, retry{});
}

// ---- backup ------------------------------------------------------------------------------------

/// Returns true if `epoch` is current. Notifies the sender if it is stale.
bool replica::obeys(context& self, std::uint64_t epoch) {
    if (epoch < state_.promised) self.send(self.sender(), alive{state_.promised});
    return epoch == state_.promised && epoch == state_.now.epoch;
}

void replica::on_message(context& self, const replicate& order) {
    if (!obeys(self, order.epoch)) return;
    const std::uint64_t next = last_place() + 1;
    if (order.what.place == next || (order.what.place > next && has("arrival-order")) ||
        (order.what.place < next && has("retry-overwrites"))) {
        state_.log.push_back(order.what);
        save(self);
    }
    if (order.what.place > last_place()) return;  // the one before is missing
    self.send(self.sender(), replicated{order.epoch, last_place()});
}

void replica::on_message(context& self, const confirm& question) {
    if (obeys(self, question.epoch)) {
        self.send(self.sender(), confirmed{question.epoch, question.reader});
    }
}

// ---- changes of view ---------------------------------------------------------------------------

/// Each epoch has one node that may be its primary.
std::uint64_t replica::next_epoch(const context& self, std::uint64_t floor) const {
    const auto index = std::find(nodes_.begin(), nodes_.end(), self.node()) - nodes_.begin();
    const auto slot = static_cast<std::uint64_t>(index);
    std::uint64_t next = floor + 1;
    while (next % nodes_.size() != slot) ++next;
    return next;
}

void replica::step_down() {
    writes_.clear();
    reads_.clear();
    installed_.clear();
    silent_.clear();
    candidacy_.reset();
}

/// Initializes the primary's pending writes from the entries not known to be committed.
void replica::open_log() {
    step_down();
    // The initial view needs no install message.
    if (state_.now.epoch == 0) installed_ = state_.now.members;
    for (const entry& each : state_.log) {
        if (each.place > state_.committed) writes_[each.place];
    }
    served_from_ = last_place();
}

void replica::arm_election(context& self) {
    if (election_armed_) return;
    election_armed_ = true;
    const auto index = std::find(nodes_.begin(), nodes_.end(), self.node()) - nodes_.begin();
    self.send_after(retry_time + stagger * index, elect{});
}

void replica::begin_election(context& self, std::uint64_t floor) {
    step_down();
    state_.promised = next_epoch(self, std::max({floor, heard_of_, state_.promised}));
    save(self);
    candidacy_ = candidacy{state_.promised, {{self.node(), state_}}};
    self.send_peers(others(self), join_epoch{state_.promised});
    arm_election(self);
}

void replica::on_message(context& self, const elect&) {
    election_armed_ = false;
    if (!restless()) return;
    if (candidacy_ && has("split-brain")) return form_view(self);
    if (!candidacy_ || heard_of_ > state_.promised) return begin_election(self, heard_of_);
    for (const node_id each : others(self)) {
        if (!candidacy_->joined.contains(each)) {
            self.send(self.peer(each), join_epoch{candidacy_->epoch});
        }
    }
    arm_election(self);
}

void replica::on_message(context& self, const join_epoch& request) {
    if (request.epoch < state_.promised) {
        self.send(self.sender(), alive{state_.promised});
        return;
    }
    if (request.epoch == state_.now.epoch) return;
    if (request.epoch > state_.promised) {
        step_down();
        state_.promised = request.epoch;
        save(self);
        arm_election(self);
    }
    self.send(self.sender(), epoch_joined{request.epoch, state_});
}

void replica::on_message(context& self, const epoch_joined& reply) {
    if (!candidacy_ || candidacy_->epoch != reply.epoch) return;
    candidacy_->joined[self.sender().node] = reply.known;
    if (candidacy_->joined.size() == nodes_.size()) return form_view(self);
    if (candidacy_->joined.size() == majority()) {
        self.send_after(last_call, enough_joined{reply.epoch});
    }
}

void replica::on_message(context& self, const enough_joined& due) {
    if (candidacy_ && candidacy_->epoch == due.epoch) form_view(self);
}

void replica::form_view(context& self) {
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
    state_.committed = std::min(state_.committed, last_place());
    save(self);
    open_log();
    self.send_peers(backups(self), install{state_.now, state_.log, state_.committed});
    arm_retry(self);
    complete(self);
    pass_on_all(self);
}

void replica::on_message(context& self, const install& order) {
    if (order.next.epoch < state_.promised) {
        self.send(self.sender(), alive{state_.promised});
        return;
    }
    if (order.next.epoch != state_.now.epoch) {
        step_down();
        state_ = {order.next.epoch, order.next, order.log, order.committed};
        save(self);
    }
    self.send(self.sender(), installed{order.next.epoch, last_place()});
    pass_on_all(self);
}

void replica::on_message(context& self, const installed& ack) {
    if (ack.epoch != state_.now.epoch || !leads(self)) return;
    installed_.insert(self.sender().node);
    count_reply(self.sender().node, ack.place);
    if (has("no-recheck")) return;
    complete(self);
}

// ---- probes ------------------------------------------------------------------------------------

void replica::on_message(context& self, const probe&) {
    self.send(self.sender(), alive{state_.promised});
}

/// Starts a view change if the sender is outside the view or has joined a later epoch.
void replica::on_message(context& self, const alive& reply) {
    heard_of_ = std::max(heard_of_, reply.promised);
    if (!leads(self) || !options_.changes_views()) return;
    const bool outside = !state_.now.members.contains(self.sender().node);
    if (outside || reply.promised > state_.promised) begin_election(self, reply.promised);
}

/// The bug acks-alone: the primary drops silent members without a view change.
void replica::drop_silent(context& self) {
    for (const auto& [each, times] : silent_) {
        if (times > 2) state_.now.members.erase(each);
    }
    save(self);
    complete(self);
}

}  // namespace partita::replication
