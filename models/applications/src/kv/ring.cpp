#include "ring.hpp"

#include <algorithm>
#include <utility>

namespace partita::kv {
namespace {

using token = std::pair<std::uint64_t, node_id>;  // position on the circle, owner

/// Returns all `members` nodes in the order of their first token clockwise from `start`.
std::vector<node_id> walk(const std::vector<token>& circle, std::uint64_t start,
                          std::size_t members) {
    const auto first = std::lower_bound(circle.begin(), circle.end(), token{start, node_id{}});
    auto i = static_cast<std::size_t>(first - circle.begin());
    std::vector<node_id> nodes;
    for (std::size_t steps = 0; steps < circle.size() && nodes.size() < members; ++steps, ++i) {
        const node_id next = circle[i % circle.size()].second;
        if (!common::contains(nodes, next)) nodes.push_back(next);
    }
    return nodes;
}

}  // namespace

ring::ring(const std::set<node_id>& members, std::size_t partitions) : preferences_(partitions) {
    std::vector<token> circle;
    for (const node_id member : members) {
        for (std::uint64_t i = 0; i < tokens; ++i)
            circle.emplace_back(mix_bits(member.bits() ^ mix_bits(i)), member);
    }
    std::ranges::sort(circle);
    const std::uint64_t arc = UINT64_MAX / partitions;
    for (std::size_t i = 0; i < partitions; ++i)
        preferences_[i] = walk(circle, i * arc, members.size());
}

std::size_t ring::partition_of(std::string_view key) const {
    return mix_bits(name_hash(key)) % preferences_.size();
}

const std::vector<node_id>& ring::preference(std::size_t partition) const {
    return preferences_.at(partition);
}

std::vector<node_id> ring::owners(std::string_view key, std::size_t replicas) const {
    const auto& all = preference(partition_of(key));
    return {all.begin(), all.begin() + static_cast<std::ptrdiff_t>(std::min(replicas, all.size()))};
}

std::vector<node_id> ring::fallbacks(std::string_view key, std::size_t replicas) const {
    const auto& all = preference(partition_of(key));
    return {all.begin() + static_cast<std::ptrdiff_t>(std::min(replicas, all.size())), all.end()};
}

}  // namespace partita::kv
