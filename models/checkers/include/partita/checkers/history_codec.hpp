#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <partita/checkers/client_history.hpp>
#include <partita/text/result.hpp>

namespace partita {

/// What a history from outside must not exceed. Past a bound is an error, never an allocation.
struct history_bounds {
    std::size_t bytes_max = std::size_t{1} << 30;
    std::size_t event_bytes_max = std::size_t{1} << 20;  ///< of one event
    std::size_t depth_max = 32;                          ///< of values in values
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
    std::size_t skipped = 0;          ///< records that are no events of clients
    /// Assumptions that the file made necessary and that affect the verdict, a sentence each.
    std::vector<std::string> notes;
    std::vector<std::string> ignored;  ///< names of entries that mean nothing to the reader
};

/// Reads a history in UTF-8 (see decode_text); docs/histories.md describes the forms. A keyword
/// becomes a text, a set a sorted list, a map a sorted list of `[key, value]`, and a number that is
/// no 64-bit integer the text of canonical_decimal. Errors are `SOURCE:LINE: what is wrong`.
[[nodiscard]] result<history_file> read_history(std::string_view text, std::string_view source,
                                                const history_options& = {});
/// The operations of read_history.
[[nodiscard]] result<client_history> parse_history(std::string_view text, std::string_view source,
                                                   const history_options& = {});

/// Detects the form from the beginning of the text.
[[nodiscard]] history_form form_of(std::string_view text);

}  // namespace partita
