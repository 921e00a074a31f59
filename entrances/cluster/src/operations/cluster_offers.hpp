#pragma once

#include <memory>

#include <partita/trials/cluster_offer.hpp>

#include "cluster_layout.hpp"

namespace partita::detail {

/// What a search may draw for the cluster. Null if it has neither a workload nor operations.
[[nodiscard]] std::shared_ptr<const cluster_offer> offer_of(const cluster_layout&);

}  // namespace partita::detail
