#pragma once

#include <partita/text/date.hpp>
#include <partita/text/duration.hpp>

namespace partita::detail {

/// A moment after `today` at which a test starts that takes this long. It lies within a year, or
/// else on the next 29 February. In half of all draws, a second, a minute, an hour, a day, a month
/// or the year ends during the test. An earlier date could precede the test's certificates.
[[nodiscard]] exact_date draw_start_date(std::chrono::sys_seconds today,
                                         std::chrono::nanoseconds length);

}  // namespace partita::detail
