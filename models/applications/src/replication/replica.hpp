#pragma once

#include <vector>

#include "bugs.hpp"
#include "messages.hpp"

namespace partita::replication {

/// The three variants of Partisan's protocols/alsberg_day*.erl.
enum class variant { plain, acked, membership };

struct replica_options {
    replication::variant variant = variant::acked;
    bug planted{};

    [[nodiscard]] bool changes_views() const { return variant == variant::membership; }
    [[nodiscard]] bool retries() const { return variant != variant::plain; }
};

inline constexpr std::string_view replica_name = "primary-backup";
inline constexpr std::chrono::seconds client_time{4};
inline constexpr std::chrono::seconds retry_time{1};

void spawn_replica(node&, const replica_options&, const std::vector<node_id>& nodes);

}  // namespace partita::replication
