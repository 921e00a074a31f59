#include "delivery/core.hpp"

#include <algorithm>

namespace partita::detail {

delivery_core::delivery_core(const delivery_end& self, std::uint64_t incarnation,
                             const delivery_options& options, const queue_limits& limits)
    : self_(self),
      incarnation_(incarnation),
      options_(options),
      limits_(limits),
      receiver_(self.node, incarnation, options, limits),
      causal_(self.node, incarnation) {}

delivery_core::peer& delivery_core::peer_of(node_id id) {
    const auto [slot, is_new] = peers_.try_emplace(id, options_, limits_);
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
    changed_.insert(id);
    for (const reliable_sender::transmission& each : changes.again)
        effects_.again.push_back({{id, each.sequence}, each.echo, each.is_probe});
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

std::uint64_t delivery_core::send(node_id target, const outgoing& message, time_point now) {
    peer& state = peer_of(target);
    const std::uint64_t sequence = state.sender.add(message, now);
    if (message.causal) state.pasts.emplace(sequence, causal_.past());
    apply_changes(target, state, {});
    return sequence;
}

void delivery_core::join(const std::vector<sent_id>& copies) {
    for (const sent_id& id : copies)
        causal_.add_later_sends(peers_.at(id.to).pasts.at(id.sequence), id.to);
}

std::optional<sent_id> delivery_core::next_to_send(
    const std::function<bool(const sent_id&)>& has_room, time_point now) {
    while (!changed_.empty()) {
        const node_id id = *changed_.begin();
        peer& state = peers_.at(id);
        const std::uint64_t sequence = state.sender.next_to_send(
            [&](std::uint64_t each) {
                return has_room({id, each});
            },
            now);
        if (sequence != 0) return sent_id{id, sequence};
        changed_.erase(id);
        refresh(id, state);
    }
    return std::nullopt;
}

std::shared_ptr<delivery_stamp> delivery_core::stamp_of(const transmission& copy) const {
    const sent_id& id = copy.id;
    const peer& state = peers_.at(id.to);
    auto stamp = std::make_shared<delivery_stamp>();
    stamp->incarnation = incarnation_;
    stamp->thread = self_.thread;
    stamp->destination_incarnation = state.sender.incarnation();
    stamp->echo = copy.echo;
    stamp->sequence = id.sequence;
    stamp->after = state.sender.before(id.sequence);
    stamp->floor = state.sender.floor();
    const auto past = state.pasts.find(id.sequence);
    if (past != state.pasts.end()) stamp->causal = causal_past{past->second};
    return stamp;
}

void delivery_core::acknowledged(node_id source, const acknowledgement& answer,
                                 std::uint64_t channel, std::uint64_t echo, time_point now) {
    // Sequence numbers of another incarnation refer to different messages.
    if (answer.sender_incarnation != incarnation_) return;
    peer& state = peer_of(source);
    apply_changes(source, state, state.sender.acknowledged(answer, channel, echo, now));
    node_started(source, answer.incarnation, now);
}

void delivery_core::heard_from(node_id node, bool is_answer, time_point now) {
    if (!is_answer) return receiver_.heard(node, now);
    if (const auto it = peers_.find(node); it != peers_.end()) it->second.sender.heard(now);
}

void delivery_core::reconnected(node_id node, std::uint64_t incarnation, time_point now,
                                bool is_relayed) {
    const auto it = peers_.find(node);
    if (it != peers_.end()) {
        apply_changes(node, it->second,
                      it->second.sender.reconnected(incarnation, now, is_relayed));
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
                              const reliable_receiver::stamp_pointer& stamp, time_point now,
                              bool is_probe) {
    const arrival result = receiver_.arrive(source, stamp, now, is_probe);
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
    // A sender stays due until next_to_send() has looked at its full mailboxes again.
    std::vector<node_id> due;
    for (auto it = deadlines_.begin(); it != deadlines_.end() && it->first <= now; ++it)
        due.push_back(it->second);
    for (const node_id id : due) apply_changes(id, peers_.at(id), peers_.at(id).sender.tick(now));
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

const reliable_sender* delivery_core::sender_to(node_id target) const {
    const auto it = peers_.find(target);
    return it == peers_.end() ? nullptr : &it->second.sender;
}

}  // namespace partita::detail
