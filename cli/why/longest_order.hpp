#pragma once

#include <cstddef>
#include <vector>

#include <cli/why/diagnosis.hpp>

namespace partita::cli {

/// For a history that is not linearizable: returns the longest order of successful operations that
/// respects real time and that the property accepts, as indices. The property itself judges each
/// order, so this works for any model. Tries at most 1,000 orders. Requires: a violation.
[[nodiscard]] std::vector<std::size_t> longest_order(const diagnosis&);

}  // namespace partita::cli
