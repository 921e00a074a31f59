#pragma once

#include <vector>

#include <partita/sim/world.hpp>

namespace partita::detail {

/// Waits until every node knows and can reach every other, as in the orderly start of a real
/// cluster. With partial views, waits until the cluster is connected. Gives up after a bound if
/// faults prevent that.
void wait_for_members(world&, const std::vector<node_id>& nodes);

}  // namespace partita::detail
