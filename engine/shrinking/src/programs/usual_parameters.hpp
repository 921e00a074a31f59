#pragma once

#include <partita/trials/shrinking.hpp>

namespace partita::detail {

/// Returns to their defaults the parameters that a search of a cluster has set and that the failure
/// does not need. `result` is the smallest so far, also after an exception.
void restore_usual_parameters(const application&, shrink_outcome& result, runner&,
                              const parameter_names& fixed);

}  // namespace partita::detail
