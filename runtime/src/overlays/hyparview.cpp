#include <partita/runtime/hyparview.hpp>

#include <algorithm>

#include <partita/runtime/strategy_row.hpp>

#include "overlays/common.hpp"

namespace partita {

void hyparview::start() {
    // Link numbers must exceed those of earlier incarnations. Clock-based incarnations are too
    // large to shift, but grow faster than links are created.
    number_ = incarnation() >> 32 == 0 ? incarnation() << 32 : incarnation();
    bear_tag(options_.tag);
    // Stagger the timers, because concurrent exchanges interfere.
    if (options_.xbot) wake_after(detail::random_phase(random(), options_.xbot_every), xbot_timer);
    wake_after(detail::random_phase(random(), options_.shuffle_every), shuffle_timer);
}

void hyparview::join(const peer_address& contact) { say(contact, hyparview_words::join{self()}); }

/// Requests one link, whereas a join would create a whole active view.
void hyparview::regained(const peer_address& peer) {
    if (!connects_to(peer)) say(peer, hyparview_words::request{self(), true});
}

void hyparview::leave() {
    for (const peer_address& each : std::vector(view())) part_with(each);
    spares_.clear();
}

std::vector<peer_address> hyparview::known() const {
    std::vector<peer_address> all;
    for (const spare& each : spares_) all.push_back(each.peer);
    return all;
}

// ---- the active view ---------------------------------------------------------------------------

void hyparview::add(const peer_address& peer) {
    if (peer.id == self().id) return;
    if (!connects_to(peer)) {
        if (!has_room_for(peer) && !view().empty()) part_with(choose_victim(peer));
        connect(peer);
        links_.push_back({peer.id, ++number_, 0});
        std::erase_if(spares_, [&](const spare& each) { return each.peer == peer; });
        std::erase(expected_, peer.id);
        std::erase(warm_, peer.id);
    }
    greet(peer, std::ranges::find(links_, peer.id, &link::peer)->ours);
}

void hyparview::greet(const peer_address& peer, std::uint64_t number) {
    say(peer, hyparview_words::neighbour{self(), number});
}

void hyparview::part_with(const peer_address& peer) {
    const peer_address former = peer;  // copy: `peer` may point into the view
    const auto it = std::ranges::find(links_, former.id, &link::peer);
    say(former, hyparview_words::parting{it->ours});
    const std::uint64_t number = it->theirs;
    drop(former);
    remember(former, number);
}

void hyparview::drop(const peer_address& peer) {
    std::erase_if(links_, [&](const link& each) { return each.peer == peer.id; });
    release(peer);
}

std::size_t hyparview::free_reserved_slots() const {
    const auto count =
        static_cast<std::size_t>(std::ranges::count(view(), options_.reserve, &peer_address::tag));
    return options_.reserved - std::min<std::size_t>(options_.reserved, count);
}

bool hyparview::has_room_for(const peer_address& peer) const {
    std::size_t count = view().size() + expected_.size();
    if (detail::contains(expected_, peer.id)) --count;
    if (options_.reserved != 0 && peer.tag != options_.reserve) count += free_reserved_slots();
    return count < options_.active;
}

/// Picks at random, sparing the bridge and holders of reserved slots if possible.
const peer_address& hyparview::choose_victim(const peer_address& newcomer) {
    const bool may_take_reserved = options_.reserved == 0 || newcomer.tag == options_.reserve;
    const auto is_evictable = [&](const peer_address& each) {
        return may_take_reserved || each.tag != options_.reserve;
    };
    const auto is_preferred = [&](const peer_address& each) {
        return is_evictable(each) && each.id != bridge_;
    };
    if (const peer_address* const choice = detail::pick_if(random(), view(), is_preferred))
        return *choice;
    const auto bridge = std::ranges::find_if(view(), is_evictable);
    return bridge != view().end() ? *bridge : view()[random().below(view().size())];
}

const peer_address* hyparview::random_neighbour_except(node_id one, node_id other) {
    return detail::pick_if(random(), view(), [&](const peer_address& each) {
        return each.id != one && each.id != other;
    });
}

void hyparview::on(node_id, const hyparview_words::join& message) {
    add(message.who);
    for (const peer_address& each : view()) {
        if (each.id != message.who.id)
            say(each, hyparview_words::forward_join{message.who, options_.active_walk});
    }
}

void hyparview::on(node_id sender, const hyparview_words::forward_join& message) {
    const peer_address* const next = random_neighbour_except(sender, message.who.id);
    const std::uint32_t steps = std::min(message.steps, options_.active_walk);
    if (steps == 0 || next == nullptr) return add(message.who);
    if (steps == options_.passive_walk) remember(message.who);
    say(*next, hyparview_words::forward_join{message.who, steps - 1});
}

void hyparview::on(node_id sender, const hyparview_words::neighbour& message) {
    const bool was_awaited = awaited_ == sender;
    if (was_awaited) awaited_ = {};
    const auto it = std::ranges::find(spares_, peer_address{sender, {}}, &spare::peer);
    if (it != spares_.end() && message.number <= it->ended) return;
    const bool is_islander = islander_ == sender;
    if (is_islander) {
        islander_ = {};
        bridge_ = sender;
    }
    if (!connects_to(message.who)) {
        if (!is_islander && !has_room_for(message.who))
            return say(message.who, hyparview_words::parting{++number_});
        add(message.who);
    }
    for (link& each : links_) {
        if (each.peer == sender) each.theirs = std::max(each.theirs, message.number);
    }
    if (was_awaited) fill_active_view();
}

void hyparview::on(node_id sender, const hyparview_words::parting& message) {
    const auto it = std::ranges::find(links_, sender, &link::peer);
    if (it == links_.end() || message.number < it->theirs) return;
    const peer_address former = *std::ranges::find(view(), sender, &peer_address::id);
    drop(former);
    remember(former, message.number);
    // Otherwise wait for the next shuffle, to avoid chains of evictions while many nodes join.
    if (view().empty()) fill_active_view();
}

void hyparview::lost(const peer_address& peer) {
    std::erase_if(spares_, [&](const spare& each) { return each.peer == peer; });
    if (std::erase(warm_, peer.id) != 0) release(peer);
    const bool was_awaited = awaited_ == peer.id;
    if (was_awaited) awaited_ = {};
    const bool was_neighbour = connects_to(peer);
    if (was_neighbour) drop(peer);
    if (was_neighbour || was_awaited) fill_active_view();
}

void hyparview::fill_active_view() {
    if (awaited_ != node_id{}) return;
    std::vector<peer_address> candidates;
    std::vector<peer_address> ready;
    for (const spare& each : spares_) {
        const node_id id = each.peer.id;
        if (!has_room_for(each.peer) || detail::contains(requested_, id)) continue;
        candidates.push_back(each.peer);
        if (detail::contains(warm_, id)) ready.push_back(each.peer);
    }
    if (!ready.empty()) candidates = std::move(ready);
    if (candidates.empty()) return;
    const peer_address& peer = candidates[random().below(candidates.size())];
    requested_.push_back(peer.id);
    awaited_ = peer.id;
    say(peer, hyparview_words::request{self(), view().empty()});
    wake_after(options_.answer_within, first_request_timer + requests_sent_++);
}

void hyparview::on(node_id sender, const hyparview_words::request& message) {
    if (message.urgent) bridge_ = sender;
    if (message.urgent || has_room_for(message.who) || connects_to(message.who))
        return add(message.who);
    say(message.who, hyparview_words::refusal{});
}

void hyparview::on(node_id sender, const hyparview_words::refusal&) {
    if (awaited_ != sender) return;
    awaited_ = {};
    fill_active_view();
}

// ---- the passive view --------------------------------------------------------------------------

void hyparview::remember(const peer_address& peer, std::uint64_t ended) {
    if (peer.id == self().id || connects_to(peer)) return;
    if (const auto it = std::ranges::find(spares_, peer, &spare::peer); it != spares_.end()) {
        it->ended = std::max(it->ended, ended);
    } else if (spares_.size() >= options_.passive) {
        spares_[random().below(spares_.size())] = {peer, ended};
    } else {
        spares_.push_back({peer, ended});
    }
}

std::vector<peer_address> hyparview::sample_spares(std::size_t limit) {
    std::vector<peer_address> sample;
    for (const spare& each : detail::pick_some(random(), spares_, limit))
        sample.push_back(each.peer);
    return sample;
}

void hyparview::refresh_warm() {
    std::erase_if(warm_, [&](node_id each) {
        const bool is_known = detail::contains(spares_, peer_address{each, {}}, &spare::peer);
        if (!is_known) release({each, {}});
        return !is_known;
    });
    if (warm_.size() >= options_.warm) return;
    for (const peer_address& each : sample_spares(spares_.size())) {
        if (warm_.size() >= options_.warm) return;
        if (detail::contains(warm_, each.id)) continue;
        warm_.push_back(each.id);
        keep_warm(each);
    }
}

void hyparview::wake(std::uint32_t id) {
    if (id == shuffle_timer) return shuffle();
    if (id == xbot_timer) return start_exchange();
    if (id != first_request_timer + requests_sent_ - 1 || awaited_ == node_id{}) return;
    awaited_ = {};
    fill_active_view();
}

/// A group whose full views contain only each other admits no other node. Detect that from passive
/// entries that no shuffle reports as a neighbour. In clusters larger than the passive view the
/// test is meaningless, and islands are very unlikely.
void hyparview::look_for_islands() {
    if (spares_.size() >= options_.passive) return;
    const std::size_t threshold = (view().size() + spares_.size()) / 2 + 2;
    spare* farthest = nullptr;
    for (spare& each : spares_) {
        if (++each.unheard < threshold) continue;
        if (farthest == nullptr || each.unheard > farthest->unheard) farthest = &each;
    }
    // One bridge is enough. If all nodes of a group built one at once, it could split again.
    if (farthest == nullptr || random().below(view().size() + 1) != 0) return;
    farthest->unheard = 0;
    islander_ = farthest->peer.id;
    say(farthest->peer, hyparview_words::request{self(), true});
}

void hyparview::mark_reachable(std::span<const peer_address> nodes) {
    for (spare& each : spares_) {
        if (detail::contains(nodes, each.peer)) each.unheard = 0;
    }
}

void hyparview::shuffle() {
    wake_after(options_.shuffle_every, shuffle_timer);
    requested_.clear();
    fill_active_view();
    look_for_islands();
    if (options_.warm != 0) refresh_warm();
    const peer_address* const first = random_neighbour_except({});
    if (first == nullptr) return;
    hyparview_words::shuffle request{self(), sample_spares(options_.shuffle_passive), 0,
                                     options_.shuffle_walk};
    std::vector<peer_address> active = view();
    random().shuffle(active);
    active.resize(std::min<std::size_t>(active.size(), options_.shuffle_active));
    request.nodes.insert(request.nodes.end(), active.begin(), active.end());
    request.neighbours = static_cast<std::uint32_t>(active.size());
    sent_.clear();
    for (const peer_address& each : request.nodes) sent_.push_back(each.id);
    say(*first, request);
}

void hyparview::on(node_id sender, hyparview_words::shuffle& message) {
    if (message.origin.id == self().id) return;
    // Shuffles go only to neighbours. If a lost message left the link one-sided, end it.
    if (message.origin.id == sender && !connects_to(message.origin)) {
        say(message.origin, hyparview_words::parting{++number_});
    } else if (!connects_to({sender, {}})) {
        const auto it = std::ranges::find(spares_, peer_address{sender, {}}, &spare::peer);
        if (it != spares_.end()) say(it->peer, hyparview_words::parting{++number_});
    }
    if (spares_.size() < options_.passive) {
        const std::size_t neighbours =
            std::min<std::size_t>(message.neighbours, message.nodes.size());
        mark_reachable({&message.origin, 1});
        mark_reachable(std::span(message.nodes).last(neighbours));
    }
    const peer_address* const next = random_neighbour_except(sender, message.origin.id);
    message.steps = std::min(message.steps, options_.shuffle_walk);
    if (message.steps > 1 && next != nullptr) {
        --message.steps;
        return say(*next, message);
    }
    const hyparview_words::shuffle_reply reply{sample_spares(message.nodes.size() + 1)};
    say(message.origin, reply);
    std::vector<node_id> sent;
    for (const peer_address& each : reply.nodes) sent.push_back(each.id);
    merge_sample({message.origin}, sent);
    merge_sample(message.nodes, sent);
}

void hyparview::on(node_id, const hyparview_words::shuffle_reply& message) {
    merge_sample(message.nodes, sent_);
}

void hyparview::merge_sample(const std::vector<peer_address>& nodes, std::vector<node_id>& sent) {
    for (const peer_address& each : nodes) {
        if (each.id == self().id || connects_to(each) ||
            detail::contains(spares_, each, &spare::peer))
            continue;
        while (spares_.size() >= options_.passive && !sent.empty()) {
            const node_id former = sent.back();
            sent.pop_back();
            std::erase_if(spares_, [&](const spare& other) { return other.peer.id == former; });
        }
        remember(each);
    }
}

constinit const overlay_row hyparview_overlay = strategy_row<hyparview>("hyparview");

}  // namespace partita
