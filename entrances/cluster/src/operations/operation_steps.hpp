#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <partita/trials/application.hpp>
#include <partita/trials/live_trial.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_file.hpp"
#include "operator_state.hpp"
#include "recovery/services.hpp"

/// The operations of a cluster as steps of a schedule, and their place in a trial.
namespace partita::detail {

/// Adds the commands that the file allows.
void add_operation_steps(application&, const std::shared_ptr<const cluster_file>&);

struct allowed_operation {
    std::string name;                  ///< as in trial_tally::operated
    std::optional<node_id> changed{};  ///< nothing for an `admin` command
    bool operator==(const allowed_operation&) const = default;
};
[[nodiscard]] std::vector<allowed_operation> allowed_operations(const cluster_layout&);

/// Call before the first machine of a trial gets its actor. Later calls have no effect.
void prepare_operations(const cluster_layout&, supervised_resources&);

/// Waits until all operations have ended, or a program has failed. Each part of one may take
/// `bound`. Returns what the oldest was waiting for if it takes longer. Requires: the faults have
/// ended.
[[nodiscard]] std::optional<operator_wait> await_operations(live_trial&, const cluster_layout&,
                                                            duration bound);

/// Whether it matters for which server the command runs.
[[nodiscard]] bool selects_server(const operator_command&);

/// One for each `admin` line, whose usual servers are those that the steps have named. The trial
/// and the cluster must outlive them. Requires: the file has operations, and all have ended.
[[nodiscard]] std::vector<service> admin_services(live_trial&, const cluster_layout&);

}  // namespace partita::detail
