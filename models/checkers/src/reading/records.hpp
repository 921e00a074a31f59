#pragma once

#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/checkers/history_codec.hpp>

/// The syntax of history files: each form yields records.
namespace partita::detail {

/// Ends the reading of a file; read_history returns it as an error.
struct history_error {
    std::size_t line = 0;
    std::string reason;
};

/// A map at the top level of a file. Anything else that a form skips is a record without entries.
struct history_record {
    std::vector<std::pair<std::string, history_value>> entries;
    std::size_t line = 0;
};
using record_sink = std::function<void(history_record&)>;

void read_json_records(std::string_view text, const history_bounds&, const record_sink&);
void read_edn_records(std::string_view text, const history_bounds&, const record_sink&);
void read_log_records(std::string_view text, const history_bounds&, const record_sink&);
[[nodiscard]] bool has_log_records(std::string_view text);

[[nodiscard]] history_value number_value(std::string_view digits);
[[nodiscard]] history_value pair_value(history_value key, history_value value);
[[nodiscard]] history_value sorted_value(history_values);
/// Requires: each element is a pair_value.
[[nodiscard]] history_value map_value(history_values pairs);

/// `clientid` for `ClientId`, `client_id` and `client-id`.
[[nodiscard]] std::string plain_name(std::string_view);
using plain_names = std::initializer_list<std::string_view>;
[[nodiscard]] bool is_among(std::string_view word, plain_names);
/// The value of the first of these names that a map has; null if it has none, or is not a map.
[[nodiscard]] const history_value& member(const history_value& map, plain_names);
/// Whether it is a non-empty list of `[text, value]`.
[[nodiscard]] bool is_map(const history_value&);

}  // namespace partita::detail
