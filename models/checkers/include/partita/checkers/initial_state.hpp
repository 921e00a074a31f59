#pragma once

#include <optional>

#include <partita/checkers/check.hpp>

namespace partita {

/// Checks a history that does not begin empty. `initial` is the value of every register or counter,
/// or the total of a bank. Without it the initial state is unknown: registers, counters and locks
/// may begin in any state; collections and transactions begin with the values that are observed
/// before they are written (one per register).
///
/// Operations that create the initial state may be inserted at the front of `history`; the indices
/// of the outcome count them, and positions may move. Returns an error if the model has no such
/// state. Requires: positions above 0.
[[nodiscard]] result<check_outcome> check_from(const std::optional<history_value>& initial,
                                               const history_checker&, client_history& history,
                                               const check_bounds& = {});

/// Reads the argument `initial`: nullopt for `unknown`. A word in double quotes is a string.
[[nodiscard]] std::optional<history_value> initial_value(const std::string& word);

/// Whether check_from inserted the operation.
[[nodiscard]] inline bool is_initial(const client_operation& operation) {
    return operation.line == 0 && !operation.client.empty() &&
           (operation.invoked == 0 || operation.client == "initial");
}

}  // namespace partita
