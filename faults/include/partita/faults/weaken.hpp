#pragma once

#include <string>
#include <vector>

#include <partita/schedules/schedule.hpp>

namespace partita {

/// Schedules in which one fault is one step weaker, most promising first, in the order
///
///     crash -> crash and restart -> partition -> one omission -> delay
///
/// `lost` and `late` label the messages that faults dropped or delayed in the trial of `base`. One
/// lost message may replace an omission window, a partition or a crash; one late message may
/// replace a delay window. Each result is strictly weaker than `base`, so repeated weakening
/// terminates.
[[nodiscard]] std::vector<schedule> weaker(const schedule& base,
                                           const std::vector<std::string>& lost,
                                           const std::vector<std::string>& late = {});

}  // namespace partita
