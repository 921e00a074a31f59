#pragma once

#include <functional>
#include <string>

#include <partita/trials/neighbourhood.hpp>

#include "work_budget.hpp"

namespace partita::detail::nearby {

/// search_neighbourhood(), with a budget in place of the options that give one. The lookahead
/// belongs to the workers of the traced trials. `on_overlap` follows each trial that counts in
/// neighbourhood_outcome::overlapping.
[[nodiscard]] neighbourhood_outcome search_within(
    work_budget&, const application&, const stored_failure&, const traced_trial&,
    trial_lookahead* = nullptr, std::function<void(const schedule&)> on_overlap = {});

}  // namespace partita::detail::nearby
