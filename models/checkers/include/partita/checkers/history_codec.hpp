#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <partita/checkers/client_history.hpp>
#include <partita/text/result.hpp>

namespace partita {

/// Limits for untrusted input. Exceeding one returns an error instead of allocating memory.
struct history_bounds {
    std::size_t bytes_max = std::size_t{1} << 30;
    std::size_t event_bytes_max = std::size_t{1} << 20;  ///< of one event
    std::size_t depth_max = 32;                          ///< of nested values
};

enum class history_form {
    json_lines,  ///< JSON: one object after the other, or an array of them
    edn,         ///< Jepsen's history.edn: one map after the other, or a vector of them
    log,         ///< Jepsen's history.txt or log: `3 :invoke :write 4`
};

struct history_options {
    history_form form = history_form::json_lines;
    /// Values are `[key, value]`, as jepsen.independent writes them.
    bool keyed_values = false;
    history_bounds bounds{};
    /// Ignore the `time` and `index` of events.
    bool line_order = false;
};

struct history_file {
    client_history operations;
    std::string_view order = "line";  ///< what ordered the events: `line`, `index` or `time`
    std::size_t skipped = 0;          ///< records that are not client events
    /// Assumptions that the file made necessary and that affect the verdict, a sentence each.
    std::vector<std::string> notes;
    std::vector<std::string> ignored;  ///< names of entries that the reader does not use
    /// Responses without an invocation, whose start is therefore unknown.
    std::size_t uninvoked = 0;
};

/// Reads a history in UTF-8 (see decode_text); docs/common/checking.md describes the forms. A
/// keyword becomes a string, a set a sorted list, a map a sorted list of `[key, value]`, and a
/// number other than a 64-bit integer its canonical_decimal string. Errors are `SOURCE:LINE:
/// reason`, and their `index` is that of the line, from 0.
[[nodiscard]] result<history_file> read_history(std::string_view text, std::string_view source,
                                                const history_options& = {});
/// Like read_history, but returns only the operations.
[[nodiscard]] result<client_history> parse_history(std::string_view text, std::string_view source,
                                                   const history_options& = {});

/// Detects the form from the beginning of the text.
[[nodiscard]] history_form form_of(std::string_view text);

}  // namespace partita
