#pragma once

#include <optional>
#include <string>

#include <partita/schedules/trial.hpp>

#include "prepared_schedule.hpp"

namespace partita::detail {

/// Names all of a schedule that its trial has read when it reaches its setup_pause. The trial reads
/// the steps, the deviations and the parameters for the end of the set-up only later.
[[nodiscard]] std::optional<std::string> setup_identity(const prepared_schedule&,
                                                        application_reference, wanted,
                                                        bool uses_late_seed);

}  // namespace partita::detail
