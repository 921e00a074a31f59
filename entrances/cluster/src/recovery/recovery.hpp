#pragma once

#include <functional>
#include <optional>
#include <string>

#include <partita/trials/live_trial.hpp>

#include "cluster_file.hpp"

/// The part of a cluster's trial after the steps of its schedule.
namespace partita::detail {

/// How long the fault of a deviation may last before or after the steps.
inline constexpr int late_fault_seconds_max = 10;

inline constexpr const char* unserved_final_client = "final client is not served";

/// A note: clients or servers did not finish their work within the bound. The trial ends there.
struct recovery_failure {
    std::string kind;
    std::string explanation;
    /// False if the system may only need more time, or fails in the same way without a fault.
    bool is_violation = true;
};
PARTITA_MESSAGE(recovery_failure, kind, explanation, is_violation)

/// Ends the faults and waits for the clients, then for the servers, then for the final clients.
/// Each of the three may take `bound` after the last fault has ended.
void finish_cluster(live_trial&, const cluster_layout&, duration bound);

/// Ends the faults and waits only for the servers. Returns false if it has noted a
/// recovery_failure. The caller must look for servers that have exited.
[[nodiscard]] bool recover_servers(live_trial&, const cluster_layout&, duration bound);

/// The same between two steps, also for the operations of the cluster. It then calls `work`, and
/// notes the failure that this returns. Requires: the cluster has a workload.
[[nodiscard]] bool recover_for(live_trial&, const cluster_layout&, duration bound,
                               const std::function<std::optional<recovery_failure>()>& work);

}  // namespace partita::detail
