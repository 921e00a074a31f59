#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include <partita/runtime/message.hpp>

#include "../common/containers.hpp"

namespace partita::kv {

/// Whether a node belongs to the ring, as of its latest known change.
struct standing {
    std::uint64_t change = 0;
    bool belongs = false;
    bool operator==(const standing&) const = default;
};
PARTITA_MESSAGE(standing, change, belongs)

/// One node's view of ring membership. The result of merging is independent of order.
struct roster {
    std::map<node_id, standing> all;

    [[nodiscard]] std::set<node_id> members() const {
        std::set<node_id> result;
        for (const auto& [id, each] : all) {
            if (each.belongs) result.insert(id);
        }
        return result;
    }
    [[nodiscard]] bool has(node_id id) const { return common::at_or_default(all, id).belongs; }
    void set(node_id id, bool belongs) {
        standing& local = all[id];
        if (local.belongs != belongs) local = {local.change + 1, belongs};
    }
    /// For each node the later change wins; on a tie, leaving wins.
    void merge(const roster& other) {
        for (const auto& [id, remote] : other.all) {
            standing& local = all[id];
            if (remote.change > local.change) local = remote;
            if (remote.change == local.change) local.belongs = local.belongs && remote.belongs;
        }
    }
    bool operator==(const roster&) const = default;
};
PARTITA_MESSAGE(roster, all)

/// Maps keys to nodes by consistent hashing (Karger et al. 1997) with virtual nodes, as in Dynamo
/// (DeCandia et al. 2007, 4.2 and 4.3). Each member has `tokens` points on a circle. A key belongs
/// to one of `partitions` equal arcs, which is owned by the members clockwise from its start. The
/// mapping depends only on the members. A join or leave moves only the keys of that member.
class ring {
   public:
    static constexpr std::size_t tokens = 16;

    ring() = default;
    /// Requires: partitions > 0.
    ring(const std::set<node_id>& members, std::size_t partitions);

    [[nodiscard]] std::size_t partition_of(std::string_view key) const;
    /// Returns each member once, owners first; empty for an empty ring.
    [[nodiscard]] const std::vector<node_id>& preference(std::size_t partition) const;
    /// Returns up to `replicas` nodes from the front of the key's preference list.
    [[nodiscard]] std::vector<node_id> owners(std::string_view key, std::size_t replicas) const;
    /// Returns the rest of the preference list: the substitutes for unreachable owners.
    [[nodiscard]] std::vector<node_id> fallbacks(std::string_view key, std::size_t replicas) const;

   private:
    std::vector<std::vector<node_id>> preferences_;  // by partition
};

}  // namespace partita::kv
