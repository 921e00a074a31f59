#pragma once

#include <vector>

#include <cli/recordings/node_player.hpp>
#include <partita/trials/run.hpp>

namespace partita::cli {

/// Merges the replays of incarnations into one trace and history, with times from the first start.
/// The clocks of nodes may differ, so a delivery is moved after its send if necessary. The verdict
/// is that of the first failure of an actor; without one, a cut makes it inconclusive. Requires:
/// the incarnations of each node are in their order.
[[nodiscard]] outcome merged_outcome(const std::vector<played_node>&);

}  // namespace partita::cli
