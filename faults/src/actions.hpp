#pragma once

#include <partita/faults/fault_row.hpp>
#include <partita/runtime/names.hpp>

namespace partita {

/// Registers a long name, so that an error about an unknown node can print it.
[[nodiscard]] inline node_id node_named(std::string_view word) {
    remember_name(word);
    return node_id(word);
}

/// The lines of fault_lines() that describe actions at sites.
[[nodiscard]] std::vector<fault_line> action_lines();

}  // namespace partita
