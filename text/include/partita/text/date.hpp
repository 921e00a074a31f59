#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace partita {

using exact_date = std::chrono::sys_time<std::chrono::microseconds>;

/// The start of a trial of programs, unless a parameter moves it: 2023-11-14 22:13:20 UTC.
inline constexpr std::chrono::sys_seconds usual_start_date{std::chrono::seconds(1'700'000'000)};

/// `2030-01-31T12:00:00Z`, or with a part of a second `2030-01-31T23:59:59.98Z`.
[[nodiscard]] std::string date_text(exact_date);

/// Reads `2030-01-31` or `2030-01-31T12:00:00` with an optional `Z`, in UTC.
[[nodiscard]] std::optional<std::chrono::sys_seconds> parse_date(std::string_view text);

}  // namespace partita
