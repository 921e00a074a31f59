#pragma once

#include <cstdint>
#include <optional>

#include <partita/runtime/ids.hpp>

namespace partita {

/// A machine_port that also derives from this lets a fault select among its connections.
class reset_port {
   public:
    /// Resets established connections with the peer, or with any node if it is empty. `rank` counts
    /// from 1 for the oldest, and wraps around; nothing selects all of them.
    virtual void reset_connections(node_id peer, std::optional<std::uint64_t> rank) = 0;

   protected:
    ~reset_port() = default;
};

}  // namespace partita
