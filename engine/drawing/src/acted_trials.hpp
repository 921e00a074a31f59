#pragma once

#include <optional>
#include <utility>

#include <partita/schedules/trial.hpp>

#include "shapes.hpp"

/// Turns a drawn trial into one whose schedule says what has happened.
namespace partita::detail {

/// The same trial without windows, and without the drawn deviations that have missed their sites.
/// Most do, and a replay would call them stale.
[[nodiscard]] std::pair<schedule, trial_report> as_it_acted(const schedule&, trial_report,
                                                            const std::optional<schedule>& base);

/// The same trial, with a schedule that names the stalls which it has drawn.
[[nodiscard]] std::pair<drawn_trial, trial_report> with_named_stalls(drawn_trial, trial_report);

/// For a trial that does not fail again with its named stalls.
[[nodiscard]] trial_report as_unrepeated(trial_report failed);

}  // namespace partita::detail
