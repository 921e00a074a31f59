#pragma once

#include <vector>

#include <partita/schedules/runner.hpp>

/// A power loss loses data, but it also moves all later events. These experiments tell which of the
/// two a failure needs. `report` is that of `failing`, with its violation and its sites.
namespace partita::detail {

/// Whether the trial fails in the same way if its crashes keep all unsynced changes.
[[nodiscard]] bool fails_without_loss(const schedule& failing, const trial_report& report, runner&);

/// Schedules with the last crash earlier or later, without `keep` lines. The best come first.
[[nodiscard]] std::vector<schedule> with_crash_moved(schedule failing, const trial_report& report,
                                                     runner&);

}  // namespace partita::detail
