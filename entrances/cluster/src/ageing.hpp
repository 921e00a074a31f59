#pragma once

#include <partita/trials/live_trial.hpp>

#include "cluster_layout.hpp"

namespace partita::detail {

/// The error names the parameter of the age that is out of range.
[[nodiscard]] result<void> check_age(const cluster_layout&, const settings&);

/// Lets the updates and the time of those parameters pass. Call at the end of the set-up. Throws
/// bound_reached if the system does not take the updates.
void age_system(live_trial&, const cluster_layout&, const settings&);

/// As printed_operations(), but without those updates, which all trials of a search share.
[[nodiscard]] std::vector<function_outcomes> operations_after_ageing(const trace&);

}  // namespace partita::detail
