#pragma once

#include <deque>
#include <optional>
#include <set>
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
};

/// Turns each record into no, one or two events. Throws history_error.
class event_reader {
   public:
    explicit event_reader(const history_options& options) : options_(options) {}
    void add(history_record&);
    /// Call after the last record. Returns notes on what was assumed.
    [[nodiscard]] std::vector<std::string> finish() const;

    std::deque<history_event> events;
    std::size_t skipped = 0;
    std::set<std::string> ignored;  ///< names of entries

   private:
    struct value_entries {
        bool exist = false;
        std::optional<history_error> error;  ///< if none exists
    };

    std::optional<long double> event_time(history_value time, std::size_t line);
    void count_value(const history_record&, const history_event&, bool has_value);
    void add_operation(history_record&, history_event);
    void push(history_event);

    const history_options& options_;
    std::size_t records_ = 0;
    bool has_invocations_ = false;
    value_entries arguments_;
    value_entries results_;
    value_entries ends_;
    history_value other_time_;  // the latest that is neither a number nor a date
    std::size_t assumed_unknown_ = 0;
    std::size_t first_assumed_unknown_ = 0;  // its line
};

/// Whether the function returns a value and takes none.
[[nodiscard]] bool is_query(std::string_view function);
/// Whether a model of this library has the function.
[[nodiscard]] bool is_model_function(std::string_view function);

}  // namespace partita::detail
