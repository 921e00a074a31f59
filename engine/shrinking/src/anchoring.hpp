#pragma once

#include <partita/trials/neighbourhood.hpp>

namespace partita::detail::nearby {

/// Returns the duration with the fewest digits from `low` to `high`, near their middle.
/// Requires: 0 <= low <= high.
[[nodiscard]] duration roundest_between(duration low, duration high);

/// centred_in_windows(), for any application.
[[nodiscard]] shrink_outcome centred(const application&, shrink_outcome, runner&);

}  // namespace partita::detail::nearby
