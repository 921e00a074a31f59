#include "unauthenticated.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <partita/runtime/ids.hpp>

namespace partita::detail {

/// Trusted addresses weigh less, because a member opens all its lanes at once.
std::string unauthenticated_set::busiest_address(std::uint64_t draw) const {
    constexpr std::size_t lanes_usual = 16;
    std::tuple<std::size_t, std::uint64_t, const std::string*> largest{};
    for (const auto& [address, count] : counts_) {
        const std::size_t weight = trusted_.contains(address) ? count / lanes_usual : count;
        largest = std::max(largest, {weight, mix_bits(name_hash(address) ^ draw), &address});
    }
    return *std::get<const std::string*>(largest);
}

void unauthenticated_set::trust(const std::string& address) {
    trusted_[address] = ++trust_count_;
    if (trusted_.size() <= trusted_max) return;
    trusted_.erase(std::min_element(
        trusted_.begin(), trusted_.end(),
        [](const auto& one, const auto& other) { return one.second < other.second; }));
}

std::uint64_t unauthenticated_set::evict(std::uint64_t draw) {
    const std::string address = busiest_address(draw);
    const std::uint64_t victim =
        std::find_if(waiting_.begin(), waiting_.end(), [&](const auto& each) {
            return each.second == address;
        })->first;
    leave(victim);
    return victim;
}

std::optional<std::uint64_t> unauthenticated_set::shrink(std::size_t limit) {
    limit_ = limit;
    if (waiting_.size() <= limit_) return std::nullopt;
    return evict(mix_bits(waiting_.rbegin()->first));
}

std::optional<std::uint64_t> unauthenticated_set::enter(std::uint64_t number, std::string address) {
    std::optional<std::uint64_t> victim;
    if (waiting_.size() >= limit_ && !waiting_.empty()) {
        victim = evict(mix_bits(number));
    }
    ++counts_[address];
    waiting_[number] = std::move(address);
    return victim;
}

std::optional<std::string> unauthenticated_set::leave(std::uint64_t number) {
    auto entry = waiting_.extract(number);
    if (entry.empty()) return std::nullopt;
    const auto it = counts_.find(entry.mapped());
    if (--it->second == 0) counts_.erase(it);
    return std::move(entry.mapped());
}

std::optional<std::uint64_t> pending_connections::greet(std::uint64_t number) {
    std::optional<std::string> address = silent_.leave(number);
    if (!address) return std::nullopt;
    return greeted_.enter(number, std::move(*address));
}

void pending_connections::leave(std::uint64_t number) {
    if (!silent_.leave(number)) greeted_.leave(number);
}

void pending_connections::prove(std::uint64_t number) {
    const auto address = greeted_.leave(number);
    if (!address) return leave(number);
    silent_.trust(*address);
    greeted_.trust(*address);
}

}  // namespace partita::detail
