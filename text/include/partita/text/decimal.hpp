#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace partita {

/// The shortest spelling without an exponent of a decimal number: `1` for `+1.0`, `0.015` for
/// `1.50e-2`. Exact. Nothing if the text is no such number, or its exponent is beyond 400.
[[nodiscard]] std::optional<std::string> canonical_decimal(std::string_view text);

/// A point in time, for comparisons: a decimal number as it is; an ISO 8601 date and time
/// (`2026-01-31T12:00:00.5Z`, `2026-01-31 13:00:00,5+01:00`) as nanoseconds since 1970.
[[nodiscard]] std::optional<long double> parse_timestamp(std::string_view text);

}  // namespace partita
