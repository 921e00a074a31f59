#pragma once

#include <cstddef>
#include <cstdint>

#include <partita/trials/application.hpp>

namespace partita::membership {

/// What a strategy guarantees about its views, in addition to connecting all nodes.
struct promises {
    bool symmetric = false;             ///< the neighbour relation is symmetric
    bool disjoint = false;              ///< no neighbour is among known()
    std::size_t view_most = SIZE_MAX;   ///< maximum number of neighbours
    std::size_t known_most = SIZE_MAX;  ///< maximum size of known()
    bool forgets = false;               ///< departed nodes eventually leave known()
    /// A node with this many neighbours admits no other, so a group of such nodes may stay apart.
    std::size_t closed_at = SIZE_MAX;
};

/// The application `membership`: nodes that run only an overlay. It tests any membership strategy
/// under crashes, partitions, message loss, `NODE leave` and `NODE join`. Some time after the last
/// fault, these properties must hold:
///
///     connected   there is a path from each member to every other member
///     in-step     no view contains its own node, or one that has left or is down
///     bounds      views have the promised size, disjointness and symmetry, unless the nodes
///                 switched to another overlay
///
/// `explore(tested(strategy_row<latest>("latest")), ...)` tests your own strategy.
[[nodiscard]] application tested(const overlay_row&, const promises& = {});

/// Like tested(), for an entry of the overlay table: `membership overlay=hyparview:active=3`.
[[nodiscard]] application views();

}  // namespace partita::membership
