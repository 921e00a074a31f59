#pragma once

#include <partita/trials/stalls.hpp>

#include "work_budget.hpp"

namespace partita::detail {

/// Many races show in few trials only. These share their beginnings, so their work costs less time
/// than that of other neighbours.
inline constexpr work_allowance nearby_stall_allowance{
    .trials_min = 24, .trials_max = 512, .work_max = 64'000'000};

/// search_nearby_stalls(), with a budget in place of nearby_stall_options::trials_max. No drawn
/// schedule has a longer delay than `delay_max`.
[[nodiscard]] nearby_stalls search_stalls_within(work_budget&, const schedule&,
                                                 const violation& expected, runner&,
                                                 const nearby_stall_options&,
                                                 duration delay_max = duration::max());

}  // namespace partita::detail
