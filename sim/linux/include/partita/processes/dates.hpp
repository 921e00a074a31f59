#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include <partita/text/date.hpp>
#include <partita/text/result.hpp>

/// The dates that simulated machines show.
namespace partita {

inline constexpr std::string_view today_word = "today";

/// The next 23:00 UTC after the first call in this process. It lies ahead, so that a certificate
/// made a moment ago is valid, and it is the same for all commands of a day.
[[nodiscard]] std::chrono::sys_seconds end_of_today();

/// Parses `today`, `2030-01-31` or `2030-01-31T12:00:00` with an optional `Z`, in UTC. An error
/// begins with `found`.
[[nodiscard]] result<std::chrono::sys_seconds> parse_start_date(std::string_view text);
/// `2030-01-31T12:00:00Z`.
[[nodiscard]] std::string start_date_text(std::chrono::sys_seconds);

/// Like parse_start_date(), with up to six digits after the seconds: `2030-01-31T23:59:59.98`.
[[nodiscard]] result<exact_date> parse_start_time(std::string_view text);

}  // namespace partita
