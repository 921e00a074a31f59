#pragma once

#include <cstddef>
#include <vector>

#include <engine/explaining/diagnosis.hpp>

namespace partita::engine {

struct valid_order {
    std::vector<std::size_t> operations;  ///< indices
    bool is_one_key = false;              ///< other keys are left out
    bool is_longest = false;              ///< false: a longer order may exist
};
PARTITA_MESSAGE(valid_order, operations, is_one_key, is_longest)

/// For a history that is not linearizable: returns the longest order of successful operations that
/// respects real time and that the property accepts. The property itself judges each order, so this
/// works for any model. Tries at most 1,000 orders, and only the key of the `illegal` operation if
/// that key fails by itself. For a printed history, returns the checker's order of the longest
/// legal prefix. Requires: a violation.
[[nodiscard]] valid_order longest_order(const diagnosis&, std::size_t illegal);

}  // namespace partita::engine
