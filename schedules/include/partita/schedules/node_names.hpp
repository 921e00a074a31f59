#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/schedule.hpp>

/// The parameter `nodes` is a number, for n1 to nN, or a list of names: `kv-0,kv-1,kv-2`.
namespace partita {

/// Splits the value of `nodes` at commas. Empty if it is a number.
[[nodiscard]] std::vector<std::string> node_names_in(std::string_view nodes);
/// The same for the parameter of a schedule. Empty if the schedule does not set it.
[[nodiscard]] std::vector<std::string> node_names_in(const schedule&);

/// Whether the word consists of letters, digits, `-`, `.` and `_`.
[[nodiscard]] bool is_valid_node_name(std::string_view word);
/// Whether the word is a valid name that a fault cannot mistake for a number, a duration or a
/// keyword.
[[nodiscard]] bool is_node_word(std::string_view word);

}  // namespace partita
