#include "delivery/core.hpp"

#include <algorithm>

namespace partita::detail {

delivery_core::delivery_core(const delivery_end& self, std::uint64_t incarnation,
                             const delivery_options& options)
    : self_(self),
      incarnation_(incarnation),
      options_(options),
      receiver_(self.node, incarnation, options),
      causal_(self.node, incarnation) {}

delivery_core::peer& delivery_core::peer_of(node_id id) {
    const auto [slot, is_new] = peers_.try_emplace(id, options_);
    if (const auto latest = incarnations_.find(id); is_new && latest != incarnations_.end()) {
        (void)slot->second.sender.destination_started(latest->second, {});
    }
    return slot->second;
}

/// Updates the state derived from a sender: its deadline and this node's causal row.
void delivery_core::refresh(node_id id, peer& state) {
    const reliable_sender& sender = state.sender;
    const std::uint64_t newest = sender.newest_causal();
    causal_.outstanding(id, sender.incarnation(), newest);
    const auto due = sender.next_due();
    if (due == state.due) return;
    if (state.due) deadlines_.erase({*state.due, id});
    if (due) deadlines_.insert({*due, id});
    state.due = due;
}

void delivery_core::apply_changes(node_id id, peer& state, reliable_sender::changes&& changes) {
    for (const std::uint64_t sequence : changes.again) effects_.again.push_back({id, sequence});
    for (const std::uint64_t sequence : changes.reached) {
        effects_.reached.push_back({id, sequence});
        const auto past = state.pasts.find(sequence);
        if (past == state.pasts.end()) continue;
        causal_.reached(id, state.sender.incarnation(), past->second);
        state.pasts.erase(past);
    }
    for (const reliable_sender::lost& each : changes.given_up) {
        effects_.lost.push_back({{id, each.sequence}, each.tries, each.why});
        state.pasts.erase(each.sequence);
    }
    refresh(id, state);
}

std::optional<std::uint64_t> delivery_core::send(node_id target, const delivery_lane& lane,
                                                 bool causal, time_point now) {
    peer& state = peer_of(target);
    if (state.sender.full()) return std::nullopt;
    std::vector<causal_row> past;
    if (causal) past = causal_.past();
    const std::uint64_t sequence = state.sender.add(lane, causal, now);
    if (causal) state.pasts.emplace(sequence, std::move(past));
    refresh(target, state);
    return sequence;
}

std::shared_ptr<const delivery_stamp> delivery_core::stamp_of(const sent_id& id) const {
    const peer& state = peers_.at(id.to);
    auto stamp = std::make_shared<delivery_stamp>();
    stamp->incarnation = incarnation_;
    stamp->thread = self_.thread;
    stamp->destination_incarnation = state.sender.incarnation_of(id.sequence);
    stamp->sequence = id.sequence;
    stamp->after = state.sender.before(id.sequence);
    stamp->floor = state.sender.floor();
    const auto past = state.pasts.find(id.sequence);
    if (past != state.pasts.end()) stamp->causal = causal_past{past->second};
    return stamp;
}

void delivery_core::acknowledged(node_id source, const acknowledgement& answer, time_point now) {
    // Sequence numbers of another incarnation refer to different messages.
    if (answer.sender_incarnation != incarnation_) return;
    peer& state = peer_of(source);
    apply_changes(source, state, state.sender.acknowledged(answer, now));
    node_started(source, answer.incarnation, now);
}

void delivery_core::reconnected(node_id node, std::uint64_t incarnation, time_point now) {
    const auto it = peers_.find(node);
    if (it != peers_.end()) {
        apply_changes(node, it->second, it->second.sender.reconnected(incarnation, now));
    }
    node_started(node, incarnation, now);
}

void delivery_core::live_on(std::uint64_t incarnation, time_point now) {
    incarnation_ = incarnation;
    receiver_.live_on(incarnation);
    causal_.live_on(incarnation);
    for (auto& [id, state] : peers_) apply_changes(id, state, state.sender.send_all(now));
}

std::uint64_t delivery_core::incarnation_of(node_id node) const {
    const auto it = incarnations_.find(node);
    return it == incarnations_.end() ? 0 : it->second;
}

void delivery_core::node_started(node_id node, std::uint64_t incarnation, time_point now) {
    if (node == self_.node || incarnation == 0) return;
    std::uint64_t& latest = incarnations_[node];
    if (incarnation <= latest) return;
    latest = incarnation;
    receiver_.node_started(node, incarnation);
    causal_.node_started(node, incarnation);
    const auto it = peers_.find(node);
    if (it == peers_.end()) return;
    apply_changes(node, it->second, it->second.sender.destination_started(incarnation, now));
}

arrival delivery_core::arrive(const delivery_end& source,
                              const reliable_receiver::stamp_pointer& stamp, time_point now) {
    const arrival result = receiver_.arrive(source, stamp, now);
    if (result == arrival::malformed) return result;
    node_started(source.node, stamp->incarnation, now);
    if (!stamp->causal) return result;
    for (const causal_row& row : stamp->causal->rows) {
        node_started(row.source, row.incarnation, now);
    }
    if (result == arrival::deliver) causal_.learn(stamp->causal->rows);
    return result;
}

std::optional<stamped_id> delivery_core::next_ready() {
    const auto ready = receiver_.next_ready();
    if (!ready) return std::nullopt;
    if (ready->stamp->causal) causal_.learn(ready->stamp->causal->rows);
    return ready->id;
}

void delivery_core::tick(time_point now) {
    receiver_.tick(now);
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
        const node_id id = deadlines_.begin()->second;
        peer& state = peers_.at(id);
        apply_changes(id, state, state.sender.tick(now));
    }
}

std::optional<time_point> delivery_core::next_due() const {
    const auto held = receiver_.next_due();
    if (deadlines_.empty()) return held;
    const time_point retry = deadlines_.begin()->first;
    return held ? std::min(*held, retry) : retry;
}

delivery_core::effects delivery_core::take_effects() {
    effects result = std::exchange(effects_, {});
    result.abandoned = receiver_.take_abandoned();
    return result;
}

std::size_t delivery_core::outstanding() const {
    std::size_t sum = 0;
    for (const auto& each : peers_) sum += each.second.sender.outstanding();
    return sum;
}

std::size_t delivery_core::outstanding(node_id target) const {
    const auto it = peers_.find(target);
    return it == peers_.end() ? 0 : it->second.sender.outstanding();
}

}  // namespace partita::detail
