#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace partita::detail {

/// Requested and established connections, by node index. Both ends share one connection, regardless
/// of which requested it. Each node has its own list, so the cost of an operation depends only on
/// that node's connections.
class connection_table {
   public:
    using place = std::uint32_t;
    using pair = std::pair<place, place>;

    void want(place self, place peer, std::string address) {
        set_wanted(self, peer, true);
        if (!address.empty()) addresses_[{self, peer}] = std::move(address);
    }
    void unwant(place self, place peer) {
        set_wanted(self, peer, false);
        addresses_.erase({self, peer});
    }
    [[nodiscard]] bool wants(place self, place peer) const {
        const half* const state = find(self, peer);
        return state != nullptr && state->wants;
    }
    /// Returns the address used to dial the peer, or an empty string.
    [[nodiscard]] std::string address(place self, place peer) const {
        const auto match = addresses_.find({self, peer});
        return match == addresses_.end() ? std::string() : match->second;
    }
    /// Returns the nodes that requested a connection to `peer`, in order.
    [[nodiscard]] std::vector<place> wanting(place peer) const {
        std::vector<place> all;
        if (peer >= ends_.size()) return all;
        for (const auto& [other, each] : ends_[peer]) {
            if (each.wanted) all.push_back(other);
        }
        return all;
    }

    /// A number for the attempt, or 0 when there is a connection or an attempt already.
    [[nodiscard]] std::uint64_t begin(place self, place peer) {
        half& state = end(self, peer);
        if (state.attempt != 0) return 0;
        state.attempt = end(peer, self).attempt = ++attempts_;
        return attempts_;
    }
    [[nodiscard]] std::vector<pair> all_up() const {
        std::vector<pair> all;
        for (place self = 0; self < ends_.size(); ++self) {
            for (const auto& [peer, each] : ends_[self]) {
                if (each.up && self < peer) all.emplace_back(self, peer);
            }
        }
        return all;
    }
    /// Returns the (requester, peer) pairs that are not connected.
    [[nodiscard]] std::vector<pair> missing() const {
        std::vector<pair> all;
        for (place peer = 0; missing_ != 0 && peer < ends_.size(); ++peer) {
            for (const auto& [self, each] : ends_[peer]) {
                if (each.wanted && !each.up) all.emplace_back(self, peer);
            }
        }
        return all;
    }
    [[nodiscard]] bool is_any_missing() const { return missing_ != 0; }
    /// Returns false if the attempt was abandoned.
    [[nodiscard]] bool complete(place self, place peer, std::uint64_t attempt) {
        const half* const state = find(self, peer);
        if (state == nullptr || state->attempt != attempt) return false;
        set_up(self, peer, true);
        return true;
    }
    [[nodiscard]] bool up(place self, place peer) const {
        const half* const state = find(self, peer);
        return state != nullptr && state->up;
    }
    /// Ends the connection or attempt. Returns whether it was up.
    bool close(place self, place peer) {
        const half* const state = find(self, peer);
        if (state == nullptr) return false;
        const bool was_up = state->up;
        set_up(self, peer, false);
        end(self, peer).attempt = end(peer, self).attempt = 0;
        tidy(self, peer);
        return was_up;
    }
    /// Drops a crashed node's connections and requests. Returns its former peers.
    std::vector<place> forget(place self) {
        std::vector<place> peers;
        std::vector<place> others;
        if (self >= ends_.size()) return others;
        for (const auto& [peer, each] : ends_[self]) peers.push_back(peer);
        for (const place peer : peers) {
            if (close(self, peer)) others.push_back(peer);
            if (wants(self, peer)) unwant(self, peer);
        }
        return others;
    }

   private:
    /// One end of a connection.
    struct half {
        std::uint64_t attempt = 0;  // that made the connection, or is about to
        bool up = false;
        bool wants = false;
        bool wanted = false;  // requested by the peer
    };

    /// Sorted by peer. Contiguous, because a mesh of 1,000 nodes has a million entries.
    using half_list = std::vector<std::pair<place, half>>;
    template <typename List>
    [[nodiscard]] static auto place_in(List& list, place peer) {
        return std::lower_bound(list.begin(), list.end(), peer,
                                [](const auto& each, place key) { return each.first < key; });
    }

    [[nodiscard]] const half* find(place self, place peer) const {
        if (self >= ends_.size()) return nullptr;
        const auto match = place_in(ends_[self], peer);
        return match == ends_[self].end() || match->first != peer ? nullptr : &match->second;
    }
    void erase(place self, place peer) {
        const auto match = place_in(ends_[self], peer);
        if (match != ends_[self].end() && match->first == peer) ends_[self].erase(match);
    }
    half& end(place self, place peer) {
        const place last = std::max(self, peer);
        if (last >= ends_.size()) ends_.resize(std::size_t{last} + 1);
        const auto match = place_in(ends_[self], peer);
        if (match != ends_[self].end() && match->first == peer) return match->second;
        return ends_[self].insert(match, {peer, {}})->second;
    }
    [[nodiscard]] static std::size_t missing_at(const half& each) {
        return each.up ? 0 : std::size_t{each.wants} + std::size_t{each.wanted};
    }
    void set_wanted(place self, place peer, bool is_wanted) {
        half& state = end(self, peer);
        missing_ -= missing_at(state);
        state.wants = end(peer, self).wanted = is_wanted;
        missing_ += missing_at(state);
        tidy(self, peer);
    }
    void set_up(place self, place peer, bool up) {
        half& state = end(self, peer);
        missing_ -= missing_at(state);
        state.up = end(peer, self).up = up;
        missing_ += missing_at(state);
    }
    void tidy(place self, place peer) {
        const half& state = *find(self, peer);
        if (state.attempt != 0 || state.wants || state.wanted) return;
        erase(self, peer);
        erase(peer, self);
    }

    std::vector<half_list> ends_;
    std::map<pair, std::string> addresses_;  // by (requester, peer)
    std::uint64_t attempts_ = 0;
    std::size_t missing_ = 0;  // requests without a connection
};

}  // namespace partita::detail
