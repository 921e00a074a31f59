#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <partita/schedules/trial.hpp>
#include <partita/sim/trace.hpp>

#include "cluster_file.hpp"

/// How the trial of a cluster gets its verdict.
namespace partita::detail {

/// The properties of docs/programs/cluster-files.md that the file has, in the order of their
/// checks.
[[nodiscard]] std::vector<property> cluster_properties(const std::shared_ptr<const cluster_file>&,
                                                       const name_map& hosts);

/// The checks of what the clients have printed, for the property of that name. Throws bound_reached
/// if they cannot decide.
[[nodiscard]] std::optional<finding> history_failure(const cluster_layout&, const std::string& name,
                                                     const name_map& hosts, const evidence&);

/// For application::excuse: a failed set-up, or a gap before the failure.
[[nodiscard]] std::optional<violation> excuse_failure(const cluster_layout&, const name_map& hosts,
                                                      const trace&, const violation& failure);

/// For application::incomplete: clients that did not finish, or no update that succeeded.
[[nodiscard]] std::optional<violation> incomplete_trial(const cluster_layout&, const evidence&,
                                                        bool is_disturbed);

}  // namespace partita::detail
