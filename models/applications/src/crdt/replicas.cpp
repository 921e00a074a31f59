#include "replicas.hpp"

#include <algorithm>

namespace partita::crdt {
namespace {

constexpr std::string_view state_key = "crdt/state";

std::string key_of(std::size_t position) { return "crdt/op/" + std::to_string(position); }

}  // namespace

// ---- transport=state ---------------------------------------------------------------------------

void state_replica::on_start(context& self) {
    state_ = common::kept_at<saved_state>(self.storage(), state_key).value_or(saved_state{});
    if (options_.has("dots-forgotten")) state_.dots_used = 0;
    digest_ = common::digest_of(state_.held);
    self.note(replica_holds{value_of(options_.type, state_.held), state_.updates});
    arm_unless_equal(self);
}

void state_replica::keep(context& self, const update_made* by_client) {
    digest_ = common::digest_of(state_.held);
    self.storage().put(state_key, common::to_bytes(state_));
    self.storage().sync();
    if (by_client != nullptr) self.note(*by_client);
    self.note(replica_holds{value_of(options_.type, state_.held), state_.updates});
}

/// A peer that has not reported a digest is assumed to be empty.
bool state_replica::holds_the_same(node_id peer) const {
    static const std::uint64_t empty = common::digest_of(contents{});
    const auto entry = digests_.find(peer);
    return digest_ == (entry == digests_.end() ? empty : entry->second);
}

void state_replica::tell(context& self) {
    for (const node_id each : others_) {
        if (!holds_the_same(each))
            self.send(self.peer(each), state_is{state_.held, state_.updates});
    }
}

void state_replica::arm_unless_equal(context& self) {
    for (const node_id each : others_) {
        if (!holds_the_same(each)) return timer_.arm(self);
    }
}

void state_replica::on_message(context& self, const client_update& message) {
    const effect change =
        prepared(options_, state_.held, message.asked, {self.node(), state_.dots_used + 1});
    if (const auto reason = refusal(options_.type, change))
        return self.reply(self.caller(), client_refused{*reason});
    ++state_.dots_used;
    const update_id id{self.node(), incarnation_, ++updates_made_};
    const update_made by_client{id, message.asked, state_.updates};
    apply(options_, state_.held, change);
    state_.updates.insert(id);
    keep(self, &by_client);
    self.reply(self.caller(), client_done{});
    timer_.hurry();
    tell(self);
    arm_unless_equal(self);
}

void state_replica::on_message(context& self, const client_read&) {
    self.reply(self.caller(), client_value{value_of(options_.type, state_.held)});
}

void state_replica::on_message(context& self, const state_is& remote) {
    digests_[self.sender().node] = common::digest_of(remote.held);
    const saved_state before = state_;
    merge(options_, state_.held, remote.held);
    state_.updates.insert(remote.updates.begin(), remote.updates.end());
    if (state_.held != before.held) timer_.hurry();
    if (state_.held != before.held || state_.updates != before.updates) keep(self);
    self.send(self.sender(), state_taken{digest_});
    arm_unless_equal(self);
}

void state_replica::on_message(context& self, const state_taken& remote) {
    digests_[self.sender().node] = remote.digest;
    arm_unless_equal(self);
}

void state_replica::on_message(context& self, const tell_again&) {
    timer_.fired();
    tell(self);
    arm_unless_equal(self);
}

/// Received only with dynamic membership.
void state_replica::on_message(context& self, const common::others_are& peers) {
    others_ = peers.near;
    for (const node_id each : peers.fresh) digests_.erase(each);
    if (!peers.fresh.empty()) timer_.arm_soon(self);
}

// ---- transport=op ------------------------------------------------------------------------------

void op_replica::on_start(context& self) {
    while (const auto saved =
               common::kept_at<operation_is>(self.storage(), key_of(applied_.size() + 1))) {
        take(*saved);
    }
    dots_used_ = options_.has("dots-forgotten") ? 0 : common::count_of(clock_, self.node());
    say(self);
    arm_if_pending(self);
}

void op_replica::take(const operation_is& update) {
    apply(options_, held_, update.what);
    clock_[update.what.by.node] = std::max(clock_[update.what.by.node], update.what.by.number);
    updates_.insert(update.id);
    applied_.push_back(update);
}

void op_replica::say(context& self) {
    self.note(replica_holds{value_of(options_.type, held_), updates_});
}

void op_replica::carry_out(context& self, const operation_is& update,
                           const update_made* by_client) {
    take(update);
    self.storage().put(key_of(applied_.size()), common::to_bytes(update));
    self.storage().sync();
    if (by_client != nullptr) self.note(*by_client);
    say(self);
    timer_.hurry();
}

void op_replica::on_message(context& self, const client_update& message) {
    const effect change = prepared(options_, held_, message.asked, {self.node(), dots_used_ + 1});
    if (const auto reason = refusal(options_.type, change))
        return self.reply(self.caller(), client_refused{*reason});
    ++dots_used_;
    const operation_is update{change, clock_, {self.node(), incarnation_, ++updates_made_}};
    const update_made by_client{update.id, message.asked, updates_};
    carry_out(self, update, &by_client);
    self.reply(self.caller(), client_done{});
    self.send_peers(others_, update);
    arm_if_pending(self);
}

void op_replica::on_message(context& self, const client_read&) {
    self.reply(self.caller(), client_value{value_of(options_.type, held_)});
}

/// Returns true if all dependencies of the update have been applied.
bool op_replica::is_due(const operation_is& update) const {
    if (update.what.by.number != common::count_of(clock_, update.what.by.node) + 1) return false;
    if (options_.has("no-causal-order")) return true;
    return std::all_of(update.after.begin(), update.after.end(), [&](const auto& each) {
        return covers(clock_, {each.first, each.second});
    });
}

void op_replica::carry_out_waiting(context& self) {
    const auto due = [this](const auto& each) { return is_due(each.second); };
    for (auto next = std::find_if(waiting_.begin(), waiting_.end(), due); next != waiting_.end();
         next = std::find_if(waiting_.begin(), waiting_.end(), due)) {
        const operation_is update = next->second;
        waiting_.erase(next);
        carry_out(self, update);
    }
}

void op_replica::on_message(context& self, const operation_is& update) {
    vector_clock& remote = peer_clocks_[self.sender().node];
    remote[update.what.by.node] = std::max(remote[update.what.by.node], update.what.by.number);
    if (!covers(clock_, update.what.by)) {
        waiting_[update.what.by] = update;
        carry_out_waiting(self);
    } else if (options_.has("applied-twice")) {
        carry_out(self, update);
    }
    self.send(self.sender(), operations_taken{clock_});
    arm_if_pending(self);
}

void op_replica::on_message(context& self, const operations_taken& remote) {
    common::join(peer_clocks_[self.sender().node], remote.applied);
    arm_if_pending(self);
}

void op_replica::tell(context& self, node_id peer) {
    const vector_clock& remote = peer_clocks_[peer];
    for (const operation_is& each : applied_) {
        if (!covers(remote, each.what.by)) self.send(self.peer(peer), each);
    }
}

void op_replica::arm_if_pending(context& self) {
    for (const node_id each : others_) {
        const vector_clock& remote = peer_clocks_[each];
        const bool lacks = std::any_of(clock_.begin(), clock_.end(), [&](const auto& entry) {
            return !covers(remote, {entry.first, entry.second});
        });
        if (lacks) return timer_.arm(self);
    }
}

void op_replica::on_message(context& self, const tell_again&) {
    timer_.fired();
    for (const node_id each : others_) tell(self, each);
    arm_if_pending(self);
}

void op_replica::on_message(context& self, const common::others_are& peers) {
    others_ = peers.near;
    for (const node_id each : peers.fresh) peer_clocks_.erase(each);
    if (!peers.fresh.empty()) timer_.arm_soon(self);
}

}  // namespace partita::crdt
