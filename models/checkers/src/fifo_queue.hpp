#pragma once

#include <optional>

#include <partita/checkers/check.hpp>

namespace partita::detail {

/// Decides linearizability of `enqueue` and `dequeue` in O(n log n), by the four violations of
/// Henzinger, Sezgin and Vafeiadis (CONCUR 2013). Nothing if a value is enqueued twice on one key.
[[nodiscard]] std::optional<check_outcome> check_fifo_queue(const client_history&,
                                                            const check_bounds&);

}  // namespace partita::detail
