#pragma once

#include <string>
#include <vector>

#include "linear_search.hpp"

namespace partita::detail {

/// Returns the explanation, evidence and prefix end for claims that have no legal order. `reached`
/// is linear_search::reached() of the failed search. If one of the `undecided` parts of the history
/// becomes illegal earlier, explains that one. Adds to `steps`, up to about `steps_max`.
[[nodiscard]] check_outcome explain_violation(
    const search_context&, const operation_constraints&, std::uint64_t reached,
    const std::vector<const operation_constraints*>& undecided, std::uint64_t steps_max,
    std::uint64_t& steps);

/// "1", "1 or 2", "1, 2 or 3".
[[nodiscard]] std::string enumerated(const std::vector<std::string>&, const std::string& last);

}  // namespace partita::detail
