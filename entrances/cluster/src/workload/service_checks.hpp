#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "cluster_layout.hpp"
#include "recovery/recovery.hpp"
#include "recovery/services.hpp"

/// Whether the store works again. Both functions require that the cluster has a workload, whose
/// final calls have ended, and began after `earlier_lines` lines of the history.
namespace partita::detail {

/// Returns a failure if no server takes an update within the bound, or refuses it for a reason.
[[nodiscard]] std::optional<recovery_failure> check_updates(live_trial&, const cluster_layout&,
                                                            std::size_t earlier_lines,
                                                            duration bound);

/// One for each function and for each shared key. The trial and the cluster must outlive them.
[[nodiscard]] std::vector<service> services_of_workload(live_trial&, const cluster_layout&,
                                                        std::size_t earlier_lines);

}  // namespace partita::detail
