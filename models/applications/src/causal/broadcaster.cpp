#include "broadcaster.hpp"

#include <algorithm>

namespace partita::causal_broadcast {

// ---- the order ---------------------------------------------------------------------------------

common::vector_clock causal_order::next(node_id self) const {
    common::vector_clock result = clock_;
    ++result[self];
    return result;
}

void causal_order::receive(const text& message) {
    if (has(message)) return;
    waiting_[{message.from, message.number()}] = message;
    if (planted_ != "receipt-counts") return;
    for (const auto& [node, count] : message.clock) {
        if (node != message.from) clock_[node] = std::max(clock_[node], count);
    }
}

/// Returns true if this is the sender's next message and its dependencies are delivered.
bool causal_order::is_due(const text& message) const {
    const std::uint64_t next = common::count_of(clock_, message.from) + 1;
    const bool is_next =
        planted_ == "gaps-allowed" ? message.number() >= next : message.number() == next;
    if (!is_next || planted_ == "fifo-only") return is_next;
    return std::all_of(message.clock.begin(), message.clock.end(), [&](const auto& each) {
        return each.first == message.from || each.second <= common::count_of(clock_, each.first);
    });
}

std::optional<text> causal_order::take() {
    std::erase_if(waiting_, [this](const auto& each) { return has(each.second); });
    const auto due = std::find_if(waiting_.begin(), waiting_.end(),
                                  [this](const auto& each) { return is_due(each.second); });
    if (due == waiting_.end()) return std::nullopt;
    text message = std::move(due->second);
    waiting_.erase(due);
    deliver(message);
    return message;
}

void causal_order::deliver(const text& message) {
    if (planted_ == "overwritten-clock") {
        clock_ = message.clock;
    } else {
        common::join(clock_, message.clock);
    }
}

// ---- the actor ---------------------------------------------------------------------------------

namespace {

std::string key_of(std::size_t position) { return "causal/" + std::to_string(position); }

}  // namespace

void broadcaster::on_start(context& self) {
    while (auto message = common::kept_at<text>(self.storage(), key_of(delivered_.size() + 1))) {
        if (planted_ != "clock-forgotten") order_.deliver(*message);
        delivered_.push_back(std::move(*message));
    }
    self.note(node_started{});
    arm_if_pending(self);
}

void broadcaster::deliver(context& self, const text& message) {
    delivered_.push_back(message);
    self.storage().put(key_of(delivered_.size()), common::to_bytes(message));
    self.storage().sync();
    self.note(message_delivered{message.id, message.value});
    unanswered_ = message.from != self.node();
    timer_.hurry();
}

void broadcaster::broadcast(context& self, const std::string& value) {
    const text message{
        self.node(), order_.next(self.node()), value, {self.node(), incarnation_, ++broadcasts_}};
    self.note(message_made{message.id, value});
    order_.deliver(message);
    deliver(self, message);
    self.send_peers(others_, message);
}

void broadcaster::on_message(context& self, const client_broadcast& request) {
    if (request.replies && !unanswered_) {
        replies_.push_back({self.caller(), request.value});
        return;
    }
    broadcast(self, request.value);
    self.reply(self.caller(), client_done{});
    arm_if_pending(self);
}

void broadcaster::answer_waiting(context& self) {
    if (!unanswered_ || replies_.empty()) return;
    const waiting_reply first = replies_.front();
    replies_.erase(replies_.begin());
    broadcast(self, first.value);
    self.reply(first.client, client_done{});
}

void broadcaster::on_message(context& self, const client_read&) {
    client_values all;
    for (const text& each : delivered_) all.values.push_back(each.value);
    self.reply(self.caller(), all);
}

void broadcaster::on_message(context& self, const text& message) {
    std::uint64_t& count = peer_clocks_[self.sender().node][message.from];
    count = std::max(count, message.number());
    order_.receive(message);
    while (const auto due = order_.take()) {
        deliver(self, *due);
        answer_waiting(self);
    }
    self.send(self.sender(), delivered_so_far{order_.clock()});
    arm_if_pending(self);
}

void broadcaster::on_message(context& self, const delivered_so_far& ack) {
    common::join(peer_clocks_[self.sender().node], ack.clock);
    arm_if_pending(self);
}

/// Returns the messages that `peer` is not known to have delivered, in causal order.
std::vector<text> broadcaster::lacking(node_id peer) const {
    const auto entry = peer_clocks_.find(peer);
    std::vector<text> all = delivered_;
    if (entry == peer_clocks_.end()) return all;
    std::erase_if(all, [&](const text& each) {
        return each.number() <= common::count_of(entry->second, each.from);
    });
    return all;
}

void broadcaster::arm_if_pending(context& self) {
    if (timer_.armed()) return;
    for (const node_id each : others_) {
        if (!lacking(each).empty()) return timer_.arm(self);
    }
}

void broadcaster::on_message(context& self, const tell_again&) {
    if (planted_ != "told-once") timer_.fired();
    for (const node_id each : others_) {
        for (const text& message : lacking(each)) self.send(self.peer(each), message);
    }
    arm_if_pending(self);
}

/// Received only with dynamic membership.
void broadcaster::on_message(context& self, const common::others_are& peers) {
    others_ = peers.near;
    for (const node_id each : peers.fresh) peer_clocks_.erase(each);
    if (!peers.fresh.empty()) timer_.arm_soon(self);
}

}  // namespace partita::causal_broadcast
