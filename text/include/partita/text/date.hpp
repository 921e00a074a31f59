#pragma once

#include <chrono>
#include <string>

namespace partita {

using exact_date = std::chrono::sys_time<std::chrono::microseconds>;

/// `2030-01-31T12:00:00Z`, or with a part of a second `2030-01-31T23:59:59.98Z`.
[[nodiscard]] std::string date_text(exact_date);

}  // namespace partita
