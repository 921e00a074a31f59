#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/schedule.hpp>

/// The numbers in a schedule that a shrink may make smaller.
namespace partita::shrink_words {

/// The index of a part of a schedule: steps first, then deviations.
using element = std::size_t;

[[nodiscard]] inline std::size_t element_count(const schedule& input) {
    return input.steps.size() + input.deviations.size();
}

/// A word of a schedule that may hold a number: an argument of an element, or the duration of a
/// wait.
struct word_position {
    element index = 0;
    std::size_t argument = 0;
};

[[nodiscard]] std::vector<word_position> word_positions(const schedule&);
[[nodiscard]] std::string word_at(const schedule&, word_position);
/// The schedule with that word replaced. Requires, for a wait: `word` is a duration.
[[nodiscard]] schedule with_word(schedule, word_position, const std::string& word);

/// A number in a word that a shrink may make smaller: an integer (`7`, `-3`) or a duration
/// (`250us`), written without leading zeros.
struct quantity {
    bool negative = false;
    std::uint64_t count = 0;
    std::optional<std::size_t> unit;  ///< an index into duration_units; absent: an integer
};

[[nodiscard]] std::optional<quantity> quantity_of(std::string_view word);
[[nodiscard]] std::string text_of(const quantity&);

// The two single steps. Both strictly reduce the magnitude, so shrinking terminates. They require a
// count above 0.

/// Truncates and keeps the unit, except that 1 moves to the next finer unit: 3s, 1s, 500ms.
[[nodiscard]] quantity halved(quantity);
[[nodiscard]] quantity one_less(const quantity&);

/// Those of 1ms, 2ms, ... 9ms, 10ms, 20ms and so on that are shorter, in ascending order.
[[nodiscard]] std::vector<std::chrono::nanoseconds> round_durations_below(std::chrono::nanoseconds);

/// The nearest durations with fewer digits, the roundest first. Empty if it has at most two.
[[nodiscard]] std::vector<std::chrono::nanoseconds> roundings_of(std::chrono::nanoseconds);

}  // namespace partita::shrink_words
