#pragma once

#include <deque>
#include <optional>
#include <string>

#include "records.hpp"

/// The meaning of records: invocations and responses.
namespace partita::detail {

enum class event_type : std::uint8_t { invoke, ok, fail, info };

struct history_event {
    history_value process;  ///< a number, a name or nothing
    std::string function;   ///< empty: the record has none
    history_value key;
    history_value value;
    std::optional<history_value> result;
    std::optional<long double> time;
    std::optional<std::int64_t> index;
    std::size_t line = 0;
    std::size_t record = 0;  ///< its number in the file, from 1
    event_type type = event_type::invoke;
    bool is_whole = false;  ///< invocation and response come from one record
    bool is_keyed = false;  ///< `value` is [key, value]
};

/// Returns the events of a text in file order, and sets `notes`, `ignored` and `skipped` of `file`.
/// Throws history_error.
[[nodiscard]] std::deque<history_event> read_events(std::string_view text, const history_options&,
                                                    history_file& file);

/// Whether the function returns a value and takes none.
[[nodiscard]] bool is_query(std::string_view function);
/// Whether a model of this library has the function.
[[nodiscard]] bool is_model_function(std::string_view function);

}  // namespace partita::detail
