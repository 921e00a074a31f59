#pragma once

#include <optional>
#include <set>

#include "transaction_view.hpp"

namespace partita::detail {

/// Why no order of versions fits.
struct version_conflict {
    graph_edges cycle;                     ///< in one of the orders
    std::set<std::uint32_t> transactions;  ///< on the cycles of all orders
};

/// Searches for an order of the open versions of each key that adds no forbidden cycle to the known
/// dependencies. Returns nothing if there is such an order, or the meter is spent. With
/// `snapshots`, two read-write edges in a row are allowed. Requires: the view has no anomaly, and
/// the known dependencies have no forbidden cycle.
[[nodiscard]] std::optional<version_conflict> search_version_orders(const transaction_view&,
                                                                    const graph_edges& dependencies,
                                                                    bool snapshots, step_meter&);

}  // namespace partita::detail
