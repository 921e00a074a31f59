// X-BOT (Leitao, Marques, Pereira, Rodrigues, SRDS 2009) gives HyParView nearer neighbours: four
// nodes swap two links for two others, and each keeps its degree.

#include <algorithm>

#include <partita/runtime/hyparview.hpp>

namespace partita {

std::optional<duration> hyparview::distance_to(const peer_address& peer) const {
    const auto it =
        std::ranges::find_if(distances_, [&](const auto& each) { return each.first == peer.id; });
    return it == distances_.end() ? std::nullopt : std::optional(it->second);
}

/// The farthest neighbours are exempt, because they keep paths short.
const peer_address* hyparview::worst() const {
    std::vector<std::pair<duration, const peer_address*>> candidates;
    for (const peer_address& each : view()) {
        const auto distance = distance_to(each);
        if (distance && each.id != bridge_) candidates.emplace_back(*distance, &each);
    }
    if (candidates.size() <= options_.unbiased) return nullptr;
    const auto it = candidates.begin() + static_cast<std::ptrdiff_t>(options_.unbiased);
    std::nth_element(candidates.begin(), it, candidates.end(),
                     [](const auto& one, const auto& other) { return one.first > other.first; });
    return it->second;
}

void hyparview::start_exchange() {
    wake_after(options_.xbot_every, xbot_timer);
    expected_.clear();
    pending_exchange_.reset();
    const peer_address* const old = view().size() < options_.active ? nullptr : worst();
    for (const peer_address& each : candidates_) {
        const auto distance = distance_to(each);
        if (old == nullptr || !distance || *distance >= *distance_to(*old) || connects_to(each))
            continue;
        expected_.push_back(each.id);
        say(each, hyparview_words::exchange{self(), *old, each});
        break;
    }
    std::erase_if(distances_, [&](const auto& each) { return !connects_to({each.first, {}}); });
    candidates_ = sample_spares(options_.candidates);
    for (const peer_address& each : candidates_) measure(each);
    for (const peer_address& each : std::vector(view())) measure(each);
}

void hyparview::measured(const peer_address& peer, duration distance) {
    std::erase_if(distances_, [&](const auto& each) { return each.first == peer.id; });
    distances_.emplace_back(peer.id, distance);
    if (!pending_exchange_ || !(pending_exchange_->old == peer)) return;
    hyparview_words::exchange proposal = *std::exchange(pending_exchange_, std::nullopt);
    const auto current = distance_to(proposal.fresh);
    using step = hyparview_words::exchange::step;
    const bool is_nearer = current && distance < *current && connects_to(proposal.fresh);
    proposal.at = is_nearer ? step::to_old : step::from_other;
    say(is_nearer ? proposal.old : proposal.fresh, proposal);
}

void hyparview::on(node_id, const hyparview_words::exchange& message) {
    using step = hyparview_words::exchange::step;
    hyparview_words::exchange next = message;
    next.at = static_cast<step>(static_cast<int>(message.at) + 1);
    switch (message.at) {
        case step::to_fresh: {
            const peer_address* const victim = worst();
            next.agreed = !connects_to(message.one) && has_room_for(message.one);
            if (connects_to(message.one) || next.agreed || victim == nullptr ||
                *victim == message.old) {
                next.at = step::from_fresh;
                if (next.agreed) expected_.push_back(message.one.id);
                return say(message.one, next);
            }
            next.other = *victim;
            return say(next.other, next);
        }
        case step::to_other:
            if (connects_to(message.old) || message.fresh.id == bridge_) break;
            pending_exchange_ = message;
            return measure(message.old);
        case step::to_old:
            next.agreed = connects_to(message.one) && !connects_to(message.other) &&
                          message.one.id != bridge_;
            if (next.agreed) {
                part_with(message.one);
                expected_.push_back(message.other.id);
            }
            return say(message.other, next);
        case step::from_old:
            if (message.agreed) {
                if (connects_to(message.fresh)) part_with(message.fresh);
                add(message.old);
            }
            return say(message.fresh, next);
        case step::from_other:
            if (message.agreed) expected_.push_back(message.one.id);
            return say(message.one, next);
        case step::from_fresh:
            if (!message.agreed) return void(std::erase(expected_, message.fresh.id));
            if (connects_to(message.old)) part_with(message.old);
            return add(message.fresh);
    }
    next.at = step::from_other;
    say(message.fresh, next);
}

}  // namespace partita
