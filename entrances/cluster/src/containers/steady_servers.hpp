#pragma once

#include <optional>
#include <utility>

#include "cluster_control.hpp"
#include "recovery/recovery.hpp"

namespace partita::detail {

/// Whether the recovery of this trial must call await_steady_servers().
[[nodiscard]] bool needs_steady_servers(live_trial&, const cluster_layout&);

/// Waits until each server that can restart, or that has an image, has kept running for a while.
/// Returns one that has not within the bound. Ends early if a server has exited permanently.
[[nodiscard]] std::optional<std::pair<node_id, recovery_failure>> await_steady_servers(
    live_trial&, const cluster_layout&, duration bound);

}  // namespace partita::detail
