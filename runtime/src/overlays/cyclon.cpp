#include <partita/runtime/cyclon.hpp>

#include <algorithm>

#include <partita/runtime/strategy_row.hpp>

#include "overlays/common.hpp"

namespace partita {
namespace {

constexpr std::uint32_t rounds_per_renewal = 10;  // shuffles between neighbour replacements

}  // namespace

void cyclon::start() { wake_after(detail::random_phase(random(), options_.every), 0); }

std::vector<peer_address> cyclon::known() const {
    std::vector<peer_address> all;
    for (const entry& each : entries_) all.push_back(each.peer);
    return all;
}

bool cyclon::knows(const peer_address& peer) const {
    return peer.id == self().id || detail::contains(entries_, peer, &entry::peer);
}

std::vector<cyclon_words::entry> cyclon::random_entries(std::size_t limit) {
    const std::span<const entry> sample = detail::pick_some(random(), entries_, limit);
    return {sample.begin(), sample.end()};
}

// ---- joining -----------------------------------------------------------------------------------

void cyclon::join(const peer_address& contact) { say(contact, cyclon_words::join{self()}); }

/// Starts one walk per view slot that the new node should occupy.
void cyclon::on(node_id sender, const cyclon_words::join& message) {
    for (std::uint32_t number = 0; number < options_.view; ++number) {
        on(sender, cyclon_words::walk{message.who, options_.walk});
    }
}

/// If the view has a free slot, the new node takes it and receives this node's entry.
void cyclon::on(node_id, const cyclon_words::walk& message) {
    if (message.steps != 0 && !entries_.empty()) {
        const peer_address next = entries_[random().below(entries_.size())].peer;
        if (next != message.who)
            return say(next,
                       cyclon_words::walk{message.who, std::min(message.steps, options_.walk) - 1});
    }
    if (knows(message.who)) return;
    entry offer{self(), 0};
    if (entries_.size() < options_.view) {
        entries_.push_back({message.who, 0});
    } else {
        offer = std::exchange(entries_[random().below(entries_.size())], {message.who, 0});
    }
    say(message.who, cyclon_words::welcome{offer});
    fill_neighbours();
}

void cyclon::on(node_id, const cyclon_words::welcome& message) {
    std::vector<entry> none;
    merge({message.known}, none);
}

// ---- shuffling ---------------------------------------------------------------------------------

cyclon_words::entry cyclon::take_partner() {
    const auto it =
        options_.basic
            ? entries_.begin() + static_cast<std::ptrdiff_t>(random().below(entries_.size()))
            : std::ranges::max_element(entries_, {}, &entry::age);
    const entry partner = *it;
    entries_.erase(it);
    return partner;
}

/// The partner is removed first, so an unresponsive one is forgotten.
void cyclon::wake(std::uint32_t) {
    wake_after(options_.every, 0);
    if (awaited_ != node_id{}) note_failure(awaited_);
    fill_neighbours();
    if (++rounds_ % rounds_per_renewal == 0) replace_oldest_neighbour();
    if (entries_.empty()) return;
    for (entry& each : entries_) ++each.age;
    const entry partner = take_partner();
    sent_ = random_entries(options_.shuffle - 1);
    cyclon_words::shuffle request{sent_};
    request.nodes.push_back({self(), 0});
    say(partner.peer, request);
    awaited_ = partner.peer.id;
}

void cyclon::on(node_id sender, const cyclon_words::shuffle& message) {
    std::erase_if(failures_, [&](const failure& each) { return each.peer == sender; });
    std::vector<entry> sent = random_entries(options_.shuffle);
    const auto asker = std::ranges::find(message.nodes, peer_address{sender, {}}, &entry::peer);
    if (asker != message.nodes.end()) say(asker->peer, cyclon_words::shuffle_reply{sent});
    merge(message.nodes, sent);
}

void cyclon::on(node_id sender, const cyclon_words::shuffle_reply& message) {
    if (sender == awaited_) awaited_ = {};
    std::erase_if(failures_, [&](const failure& each) { return each.peer == sender; });
    merge(message.nodes, sent_);
}

void cyclon::merge(const std::vector<entry>& nodes, std::vector<entry>& sent) {
    for (const entry& each : nodes) {
        if (knows(each.peer) || precedes_failure(each)) continue;
        while (entries_.size() >= options_.view && !sent.empty()) {
            const peer_address peer = sent.back().peer;
            sent.pop_back();
            std::erase_if(entries_, [&](const entry& other) { return other.peer == peer; });
        }
        if (entries_.size() < options_.view) entries_.push_back(each);
    }
    fill_neighbours();
}

void cyclon::note_failure(node_id peer) {
    if (peer == awaited_) awaited_ = {};
    std::erase_if(entries_, [&](const entry& each) { return each.peer.id == peer; });
    std::erase_if(failures_, [&](const failure& each) { return each.peer == peer; });
    if (failures_.size() >= options_.view) failures_.erase(failures_.begin());
    failures_.push_back({peer, rounds_});
}

/// An entry misses a round if it moves to a node whose round has passed, hence the margin.
bool cyclon::precedes_failure(const entry& candidate) const {
    const auto it = std::ranges::find(failures_, candidate.peer.id, &failure::peer);
    return it != failures_.end() && candidate.age >= (rounds_ - it->round) / 2;
}

// ---- neighbours --------------------------------------------------------------------------------

void cyclon::fill_neighbours() {
    if (view().size() >= options_.connected) return;
    for (const entry& each : random_entries(entries_.size())) {
        if (view().size() < options_.connected) connect(each.peer);
    }
}

/// Fixed neighbours could form islands even if the views are connected.
void cyclon::replace_oldest_neighbour() {
    if (view().size() < options_.connected || view().empty()) return;
    const peer_address oldest = view().front();
    for (const entry& each : random_entries(entries_.size())) {
        if (connects_to(each.peer)) continue;
        connect(each.peer);
        return release(oldest);
    }
}

void cyclon::found(const peer_address& peer) {
    std::erase_if(failures_, [&](const failure& each) { return each.peer == peer.id; });
    if (view().size() < options_.connected) connect(peer);
}

void cyclon::lost(const peer_address& peer) {
    note_failure(peer.id);
    if (!connects_to(peer)) return;
    release(peer);
    fill_neighbours();
}

constinit const overlay_row cyclon_overlay = strategy_row<cyclon>("cyclon");

}  // namespace partita
