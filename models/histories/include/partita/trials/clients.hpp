#pragma once

#include <optional>

#include <partita/checkers/check.hpp>
#include <partita/checkers/client_history.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/history.hpp>

namespace partita {

/// Converts the history of a trial for the checkers. Each node's client is a process, and so is
/// each background command. After an unknown outcome the node gets a new client, because the
/// command may still take effect. The function is the command's name, the key its first argument,
/// and the argument its second (a list if there are more). Canonical integers become numbers, empty
/// values null, and all others strings.
[[nodiscard]] client_history clients_of(const history&);

/// Converts a check's outcome for a property: nullopt if it holds. A history that the checker
/// rejects is also a finding. If the check is inconclusive, throws bound_reached, which makes the
/// trial inconclusive.
[[nodiscard]] std::optional<finding> finding_of(const result<check_outcome>&);
/// The same for a history that is not exactly that of clients_of(), so that explanations still
/// point at the right operations.
[[nodiscard]] std::optional<finding> finding_of(const result<check_outcome>&,
                                                const client_history&);

}  // namespace partita
