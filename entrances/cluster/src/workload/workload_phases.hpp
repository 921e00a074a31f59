#pragma once

#include <optional>
#include <string>

#include <partita/schedules/trial.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/application.hpp>

#include "cluster_layout.hpp"

/// What a generated workload adds to the steps and the verdicts of a trial.
namespace partita::detail {

/// Adds the command `op` and the usual steps. Requires: all settings have the same repertoire.
void add_workload(application&, const cluster_workload&);
/// Whether the same steps are valid for both.
[[nodiscard]] bool has_same_steps(const cluster_workload&, const cluster_workload&);

/// Throws unusable_output if a command or an adapter has answered in a way that no fault explains.
void refuse_bad_answers(const trace&, bool is_disturbed);
/// The first result that the workload cannot have. After a fault, the store may have corrupted it.
[[nodiscard]] std::optional<finding> unexpected_result_in(const trace&);
/// Adds a hint to the failure that the checker has found. Without one, returns any that the review
/// of the calls or the check of the final reads has found.
[[nodiscard]] std::optional<finding> with_review(std::optional<finding>, const cluster_workload&,
                                                 const trace&);
/// For a trial without faults: the reason why its check proves nothing, if there is one.
[[nodiscard]] std::optional<violation> untested_store(const cluster_layout&, const trace&);
/// `; db listens on no port that other machines can reach`, or an empty text.
[[nodiscard]] std::string deaf_servers_text(const cluster_layout&, const trace&);

}  // namespace partita::detail
