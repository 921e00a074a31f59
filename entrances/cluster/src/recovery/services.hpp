#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <partita/trials/side_trials.hpp>

#include "cluster_layout.hpp"
#include "recovery.hpp"

/// What has worked without faults must work again after them; see docs/programs/cluster-files.md.
namespace partita::detail {

/// A function of a generated workload, or an `admin` command.
struct service {
    std::string name;
    word_list servers;  ///< that it can be sent to; only the first if that makes no difference
    word_list usual_servers;  ///< those of them to try first; if it works on all these, it works
    /// Returns the error, or nothing after a success or if the trial has a better finding.
    std::function<std::optional<std::string>(const std::string& server)> attempt;
    /// It may change what works, also for itself, as a transfer of the leadership does.
    bool changes_roles = false;
};

// Call these after the final clients. `earlier_lines` of the history precede the final calls.

/// Sets side_task::facts if this is the undisturbed side trial.
void measure_if_undisturbed(live_trial&, const cluster_layout&, std::size_t earlier_lines);

/// Returns a failure if a service does not work within the bound as it does without faults.
[[nodiscard]] std::optional<recovery_failure> check_service(live_trial&, const cluster_layout&,
                                                            std::size_t earlier_lines,
                                                            duration bound);

/// Lost data is the worse failure, but the property `recovers` is checked first. A check by a
/// program counts only after it has run.
[[nodiscard]] bool has_wrong_history(live_trial&, const cluster_layout&);

}  // namespace partita::detail
