#pragma once

#include <partita/faults/fault_row.hpp>
#include <partita/text/number.hpp>

namespace partita {

[[nodiscard]] inline bool is_node(std::string_view word) {
    return word.starts_with('n') && !word.starts_with("n0") && parse_number(word.substr(1));
}

/// The lines of fault_lines() that describe actions at sites.
[[nodiscard]] std::vector<fault_line> action_lines();

}  // namespace partita
