#include "delivery/causal.hpp"

#include <algorithm>
#include <utility>

namespace partita::detail {

std::vector<causal_row> causal_order::past() const {
    std::vector<causal_row> all;
    for (const auto& [source, state] : rows_) {
        if (source != self_ && state.entries.empty() && !state.announced) continue;
        causal_row& copy = all.emplace_back(
            causal_row{source, state.incarnation, state.version, state.announced, {}});
        for (const auto& [destination, last] : state.entries) {
            copy.entries.push_back({destination, last.incarnation, last.sequence});
        }
    }
    return all;
}

void causal_order::add_later_sends(std::vector<causal_row>& past, node_id peer) const {
    const row& local = rows_.at(self_);
    causal_row& copy = *std::ranges::find(past, self_, &causal_row::source);
    copy.version = local.version;
    // The newest message to the peer is this one, which must not wait for itself.
    std::erase_if(copy.entries, [&](const causal_entry& it) { return it.destination != peer; });
    for (const auto& [destination, last] : local.entries) {
        if (destination != peer)
            copy.entries.push_back({destination, last.incarnation, last.sequence});
    }
}

void causal_order::outstanding(node_id peer, std::uint64_t incarnation, std::uint64_t sequence) {
    row& local = rows_[self_];
    const auto it = local.entries.find(peer);
    if (sequence == 0) {
        if (it == local.entries.end()) return;
        local.entries.erase(it);
    } else {
        const sent last{incarnation, sequence};
        if (it != local.entries.end() && it->second == last) return;
        local.entries[peer] = last;
    }
    ++local.version;
}

bool causal_order::is_relevant(const causal_entry& entry) const {
    if (entry.destination == self_) return false;  // delivered before the carrying message
    const auto latest = incarnations_.find(entry.destination);
    return entry.incarnation == 0 || latest == incarnations_.end() ||
           entry.incarnation >= latest->second;
}

void causal_order::merge(const causal_row& remote) {
    row& local = rows_[remote.source];
    local.announced = local.announced || remote.announced;
    if (std::pair(remote.incarnation, remote.version) <=
        std::pair(local.incarnation, local.version)) {
        return;
    }
    local.incarnation = remote.incarnation;
    local.version = remote.version;
    local.entries.clear();
    for (const causal_entry& entry : remote.entries) {
        if (is_relevant(entry))
            local.entries[entry.destination] = {entry.incarnation, entry.sequence};
    }
}

void causal_order::learn(const std::vector<causal_row>& past) {
    for (const causal_row& remote : past) {
        if (remote.source != self_) {
            node_started(remote.source, remote.incarnation);
            merge(remote);
            continue;
        }
        // A node that waits for a message of an earlier incarnation must learn of this one.
        row& local = rows_[self_];
        const bool ended = remote.incarnation < local.incarnation && !remote.entries.empty();
        local.announced = local.announced || remote.announced || ended;
    }
}

void causal_order::reached(node_id peer, std::uint64_t incarnation,
                           const std::vector<causal_row>& past) {
    for (const causal_row& remote : past) {
        const auto it = rows_.find(remote.source);
        if (remote.source == self_ || it == rows_.end()) continue;
        if (it->second.incarnation != remote.incarnation) continue;
        const auto last = it->second.entries.find(peer);
        if (last == it->second.entries.end()) continue;
        for (const causal_entry& entry : remote.entries) {
            const bool covers = entry.destination == peer && entry.incarnation == incarnation &&
                                last->second.incarnation == incarnation &&
                                last->second.sequence <= entry.sequence;
            if (!covers) continue;
            it->second.entries.erase(last);
            break;
        }
    }
}

void causal_order::node_started(node_id node, std::uint64_t incarnation) {
    std::uint64_t& latest = incarnations_[node];
    if (node == self_ || incarnation <= latest) return;
    latest = incarnation;
    const auto it = rows_.find(node);
    if (it != rows_.end() && it->second.incarnation < incarnation) {
        row& old = it->second;
        // Announce the restart to nodes that still wait for a message of the old incarnation.
        const bool announced = old.announced || !old.entries.empty();
        old = row{incarnation, 0, announced, {}};
    }
    for (auto& each : rows_) {
        if (each.first == self_) continue;
        const auto entry = each.second.entries.find(node);
        if (entry == each.second.entries.end()) continue;
        const std::uint64_t target = entry->second.incarnation;
        if (target != 0 && target < incarnation) each.second.entries.erase(entry);
    }
}

}  // namespace partita::detail
