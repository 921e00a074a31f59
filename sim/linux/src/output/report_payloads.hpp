#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <partita/text/json.hpp>

/// A payload is the part of a report that cannot decide a result: details, a location, guidance, or
/// the content of an event. Programs print their data there, and corrupt data just when an
/// assertion fails, so a payload may be any bytes.
namespace partita::detail {

inline constexpr std::size_t details_bytes_max = 4'000;

/// Like parse_json(), but `NaN` and `Infinity`, which Python writes, become strings.
[[nodiscard]] tl::expected<json_value, json_fault> parse_report_json(std::string_view text);

struct payload_repair {
    json_value message;
    /// The payload contains the key of an assertion, so it may have swallowed the next report.
    bool may_hide_assertion = false;
};

/// Returns the ways to read a line that is not JSON, if only its payloads are to blame. The most
/// likely one is first. Such a payload becomes a string of its first bytes, or an empty object if
/// it is the whole content of the message. Takes linear time.
[[nodiscard]] std::vector<payload_repair> payload_repairs(std::string_view line);

/// Whether a payload begins in the line.
[[nodiscard]] bool has_payload(std::string_view line);

}  // namespace partita::detail
