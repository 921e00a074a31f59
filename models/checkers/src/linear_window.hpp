#pragma once

#include <cstdint>
#include <vector>

#include "linear_search.hpp"

/// Helps to explain a violation by the end of a long history alone.
namespace partita::detail {

/// Returns all states that the claims can lead to, in any order and with any repetition. Empty if
/// there are too many, as for a counter, or if the claims concern several objects. Adds to `steps`.
[[nodiscard]] std::vector<std::uint32_t> reachable_states(const search_context&,
                                                          const operation_constraints&,
                                                          std::uint64_t& steps);

/// The position at which `size` required claims before `last` begin, or all if there are fewer.
/// Requires: the claims are in order of invocation.
[[nodiscard]] std::uint64_t window_begin(const operation_constraints&,
                                         const operation_constraint& last, std::size_t size);

}  // namespace partita::detail
