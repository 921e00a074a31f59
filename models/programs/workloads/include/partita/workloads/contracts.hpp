#pragma once

#include <span>

#include <partita/checkers/client_history.hpp>
#include <partita/runtime/ids.hpp>

/// Changes to a history with which the checker of a model judges a further contract.
namespace partita::workloads {

/// Adds a `release` of unknown outcome wherever a lease may have run out. A lease lasts at least
/// until this long after the invocation of its `acquire`. `has_owner`: only the process of that
/// operation can release the lock. `line_times` has the time of each line of the history.
void add_expiries(client_history&, duration lease, bool has_owner,
                  std::span<const time_point> line_times);

/// If the history ends with a `dequeue` that has found nothing, that becomes an empty `drain`.
void end_with_drain(client_history&);

}  // namespace partita::workloads
