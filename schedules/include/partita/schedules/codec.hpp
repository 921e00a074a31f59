#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/schedule.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/json.hpp>
#include <partita/text/result.hpp>

namespace partita {

/// Parser limits. Input that exceeds one causes an error before any allocation.
struct parse_bounds {
    std::size_t bytes_max = 16u << 20;
    std::size_t steps_max = 100'000;
    std::size_t deviations_max = 100'000;
    std::size_t words_max = 10'000;  ///< in one line
};

/// Returns the text form, one directive per line; equal schedules give equal bytes. The order is
/// `partita schedule 1`, `app`, the steps, the deviations.
[[nodiscard]] std::string to_text(const schedule&);

/// Reads the text form. `source` names the input in errors: `bad.schedule:3:7: expected ...`, lines
/// and columns from 1, columns in bytes. The version line may be absent (a scenario written by
/// hand); a newer version is `unsupported`. Lines end in LF or CRLF. A line is
///   - `app NAME key=value ...` (exactly one, before all others),
///   - `wait DURATION`, `fault NAME words...`, `await`, `check PROPERTY`,
///   - a deviation: `ACTION words... #ORDINAL words...`, identified by its unquoted `#` and number,
///   - a command: `NODE NAME words...` where NODE is n1, n2, ..., `@NODE NAME words...` for a node
///     of another name, else `NAME words...`; a trailing `&` runs it in the
///     background.
/// At the start of a word `#` begins a comment unless digits follow it. Braces are words of their
/// own and pair up on their line. Words with blanks, quotes, `#`, braces or nothing in them are
/// written in double quotes with `\" \\ \n \t \xHH` escapes, and so are control characters and
/// bytes that are not UTF-8. A quoted word is never a keyword, node, ordinal or brace, so even a
/// command called `wait` can be written. A command without a node must not contain a bare `->`,
/// which indicates a deviation with a missing ordinal.
[[nodiscard]] result<schedule> parse_schedule(std::string_view text,
                                              std::string_view source = "schedule",
                                              const parse_bounds& = {});

/// A schedule with the 1-based source line of each step and deviation.
struct located_schedule {
    partita::schedule schedule;
    std::vector<std::size_t> step_lines;
    std::vector<std::size_t> deviation_lines;
    std::size_t app_line = 0;
};
/// Like parse_schedule(), but keeps line numbers.
[[nodiscard]] result<located_schedule> locate_schedule(std::string_view text,
                                                       std::string_view source = "schedule",
                                                       const parse_bounds& = {});

/// The machine form of the same value: canonical JSON (sorted keys, no blanks, integers only):
///
///     {"application":{"name":..,"parameters":{..}},
///      "deviations":[{"action":..,"arguments":[..],"site":".."}],
///      "partita_schedule":1,
///      "steps":[{"command":{"arguments":[..],"name":..,"node":..}},
///               {"fault":{"arguments":[..],"name":..}}, {"wait_ns":2000000000},
///               {"await":true}, {"check":".."}]}
///
/// A command in the background has `"background":true` as well.
///
/// A byte B that is not valid UTF-8 is encoded as the private-use character U+EF00 + B (U+EF80 to
/// U+EFFF). So is each byte of such a character in the input. Parsing reverses this, so every word
/// round-trips.
[[nodiscard]] std::string to_json(const schedule&);
/// Returns only the `application` object.
[[nodiscard]] std::string to_json(const application_reference&);
/// Parses the JSON form. Rejects missing, duplicate and unknown keys and wrong types. Errors give
/// the path, `bad.json: $.steps[3].wait_ns: expected ...`, or line and column for bad syntax.
[[nodiscard]] result<schedule> parse_schedule_json(std::string_view json,
                                                   std::string_view source = "schedule",
                                                   const parse_bounds& = {});
/// Reads a schedule embedded in another document. May throw json_refusal.
[[nodiscard]] schedule schedule_in(const json_reader&);

/// Returns the text form of one step or deviation.
[[nodiscard]] std::string to_text(const step&);
[[nodiscard]] std::string to_text(const command&);
[[nodiscard]] std::string to_text(const deviation&);

}  // namespace partita
