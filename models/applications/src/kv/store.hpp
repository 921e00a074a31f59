#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/trials/application.hpp>

#include "bugs.hpp"
#include "ring.hpp"
#include "versions.hpp"

/// Declarations shared by the coordinator, the replica and the properties.
namespace partita::kv {

/// The parameters of a store, read once when a node starts.
struct store_options {
    std::size_t replicas = 3;
    std::size_t read_quorum = 2;
    std::size_t write_quorum = 2;
    std::size_t partitions = 16;
    duration timeout{};
    versioning versions = versioning::timestamps;
    bool atomic = false;
    bool repair = true;
    bool handoff = true;
    bool exchange = true;
    bool durable = true;
    bool checksum = false;
    bool joined = true;
    bug planted{};
};
[[nodiscard]] store_options options_of(const settings&);

/// State shared by the replica and the coordinator of one node. Both run on the same thread.
struct node_view {
    store_options options;
    std::uint64_t incarnation = 0;
    roster members;
    kv::ring ring;
    write_clock clock;
    bool has_first_ring = true;  ///< no node is known to have joined or left

    void set_roster(const roster& next) {
        members = next;
        ring = kv::ring(next.members(), options.partitions);
    }
    [[nodiscard]] std::vector<node_id> owners(std::string_view key) const {
        return ring.owners(key, options.replicas);
    }
};
using shared_view = std::shared_ptr<node_view>;

/// A separate channel between replicas, so that key transfers do not delay client requests.
inline constexpr channel transfer{"transfer"};

inline constexpr std::string_view replica_name = "replica";
inline constexpr std::string_view coordinator_name = "kv";

/// `first` is the ring of a node that has none on disk.
void spawn_replica(node&, shared_view, const roster& first);
void spawn_coordinator(node&, shared_view);

/// The results that clients have received for one key.
struct key_model {
    std::optional<std::string> acknowledged;  ///< the last write; NOT FOUND after a delete
    std::set<std::string> uncertain;          ///< values of writes with unknown outcome
};
/// The abstract state of the application.
struct store_model {
    std::map<std::string, key_model> keys;
    std::set<std::string> used;  ///< each value is written once, so that it identifies its write
};

/// Formats a read for a scenario: `OK` if it returned the last acknowledged value; the value itself
/// if none was acknowledged or a write of unknown outcome explains it; otherwise the expected and
/// actual values, as in `FAIL, {1, -1}`.
[[nodiscard]] std::string shown_read(const store_model&, const command&, const response&);

/// Returns all properties. The parameter `consistency` selects those that are checked by default;
/// `check NAME` can use any.
[[nodiscard]] std::vector<property> store_properties();

}  // namespace partita::kv
