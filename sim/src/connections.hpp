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
    using host_index = std::uint32_t;
    using pair = std::pair<host_index, host_index>;

    void want(host_index self, host_index peer, std::string address) {
        set_wanted(self, peer, true);
        if (!address.empty()) addresses_[{self, peer}] = std::move(address);
    }
    void unwant(host_index self, host_index peer) {
        set_wanted(self, peer, false);
        addresses_.erase({self, peer});
    }
    [[nodiscard]] bool wants(host_index self, host_index peer) const {
        const endpoint* const state = find(self, peer);
        return state != nullptr && state->wants;
    }
    /// Returns the address used to dial the peer, or an empty string.
    [[nodiscard]] std::string address(host_index self, host_index peer) const {
        const auto match = addresses_.find({self, peer});
        return match == addresses_.end() ? std::string() : match->second;
    }
    /// Returns the nodes that requested a connection to `peer`, in order.
    [[nodiscard]] std::vector<host_index> wanting(host_index peer) const {
        std::vector<host_index> all;
        if (peer >= endpoints_.size()) return all;
        for (const auto& [other, each] : endpoints_[peer]) {
            if (each.wanted) all.push_back(other);
        }
        return all;
    }

    /// Starts an attempt to connect and returns its number; 0 if one has already started.
    [[nodiscard]] std::uint64_t begin(host_index self, host_index peer) {
        endpoint& state = find_or_add(self, peer);
        if (state.attempt != 0) return 0;
        state.attempt = find_or_add(peer, self).attempt = ++attempts_;
        return attempts_;
    }
    [[nodiscard]] std::vector<pair> all_up() const {
        std::vector<pair> all;
        for (host_index self = 0; self < endpoints_.size(); ++self) {
            for (const auto& [peer, each] : endpoints_[self]) {
                if (each.up && self < peer) all.emplace_back(self, peer);
            }
        }
        return all;
    }
    /// Returns the (requester, peer) pairs that are not connected.
    [[nodiscard]] std::vector<pair> missing() const {
        std::vector<pair> all;
        for (host_index peer = 0; missing_ != 0 && peer < endpoints_.size(); ++peer) {
            for (const auto& [self, each] : endpoints_[peer]) {
                if (each.wanted && !each.up) all.emplace_back(self, peer);
            }
        }
        return all;
    }
    [[nodiscard]] bool is_any_missing() const { return missing_ != 0; }
    /// Returns false if the attempt was abandoned.
    [[nodiscard]] bool complete(host_index self, host_index peer, std::uint64_t attempt) {
        const endpoint* const state = find(self, peer);
        if (state == nullptr || state->attempt != attempt) return false;
        set_up(self, peer, true);
        return true;
    }
    [[nodiscard]] bool up(host_index self, host_index peer) const {
        const endpoint* const state = find(self, peer);
        return state != nullptr && state->up;
    }
    /// Ends the connection or attempt. Returns whether it was up.
    bool close(host_index self, host_index peer) {
        const endpoint* const state = find(self, peer);
        if (state == nullptr) return false;
        const bool was_up = state->up;
        set_up(self, peer, false);
        find_or_add(self, peer).attempt = find_or_add(peer, self).attempt = 0;
        erase_if_unused(self, peer);
        return was_up;
    }
    /// Drops a crashed node's connections and requests. Returns its former peers.
    std::vector<host_index> forget(host_index self) {
        std::vector<host_index> peers;
        std::vector<host_index> others;
        if (self >= endpoints_.size()) return others;
        for (const auto& [peer, each] : endpoints_[self]) peers.push_back(peer);
        for (const host_index peer : peers) {
            if (close(self, peer)) others.push_back(peer);
            if (wants(self, peer)) unwant(self, peer);
        }
        return others;
    }

   private:
    /// One end of a connection.
    struct endpoint {
        std::uint64_t attempt = 0;  // the number from begin(); 0 if closed
        bool up = false;
        bool wants = false;   // requested by this end
        bool wanted = false;  // requested by the peer
    };

    /// Sorted by peer. Contiguous, because a mesh of 1,000 nodes has a million entries.
    using endpoint_list = std::vector<std::pair<host_index, endpoint>>;
    template <typename List>
    [[nodiscard]] static auto position_in(List& list, host_index peer) {
        return std::ranges::lower_bound(list, peer, {}, &endpoint_list::value_type::first);
    }

    [[nodiscard]] const endpoint* find(host_index self, host_index peer) const {
        if (self >= endpoints_.size()) return nullptr;
        const auto match = position_in(endpoints_[self], peer);
        return match == endpoints_[self].end() || match->first != peer ? nullptr : &match->second;
    }
    endpoint& find_or_add(host_index self, host_index peer) {
        const host_index last = std::max(self, peer);
        if (last >= endpoints_.size()) endpoints_.resize(std::size_t{last} + 1);
        const auto match = position_in(endpoints_[self], peer);
        if (match != endpoints_[self].end() && match->first == peer) return match->second;
        return endpoints_[self].insert(match, {peer, {}})->second;
    }
    [[nodiscard]] static std::size_t missing_at(const endpoint& each) {
        return each.up ? 0 : std::size_t{each.wants} + std::size_t{each.wanted};
    }
    void set_wanted(host_index self, host_index peer, bool is_wanted) {
        endpoint& state = find_or_add(self, peer);
        missing_ -= missing_at(state);
        state.wants = find_or_add(peer, self).wanted = is_wanted;
        missing_ += missing_at(state);
        erase_if_unused(self, peer);
    }
    void set_up(host_index self, host_index peer, bool up) {
        endpoint& state = find_or_add(self, peer);
        missing_ -= missing_at(state);
        state.up = find_or_add(peer, self).up = up;
        missing_ += missing_at(state);
    }
    void erase_if_unused(host_index self, host_index peer) {
        const endpoint& state = *find(self, peer);
        if (state.attempt != 0 || state.wants || state.wanted) return;
        endpoints_[self].erase(position_in(endpoints_[self], peer));
        if (peer != self) endpoints_[peer].erase(position_in(endpoints_[peer], self));
    }

    std::vector<endpoint_list> endpoints_;
    std::map<pair, std::string> addresses_;  // by (requester, peer)
    std::uint64_t attempts_ = 0;
    std::size_t missing_ = 0;  // requests without a connection
};

}  // namespace partita::detail
