#pragma once

#include <partita/runtime/random_source.hpp>
#include <partita/text/date.hpp>
#include <partita/text/duration.hpp>

namespace partita::detail {

/// A moment in the year 2024 at which a test starts that takes this long. That year is the first
/// after the usual start, and has a 29 February. In half of all draws, a second, a minute, an hour,
/// a day, a month or the year ends during the test.
[[nodiscard]] exact_date draw_start_date(std::chrono::nanoseconds length, random_source&);

}  // namespace partita::detail
