#pragma once

#include <optional>
#include <span>
#include <string>

#include <partita/checkers/client_history.hpp>
#include <partita/runtime/ids.hpp>

/// Changes to a history with which the checker of a model judges a further contract.
namespace partita::workloads {

/// Adds a `release` of unknown outcome wherever a lease may have run out. A lease lasts at least
/// until this long after the invocation of its `acquire`. `has_owner`: only the process of that
/// operation can release the lock. `line_times` has the time of each line of the history.
void add_expiries(client_history&, duration lease, bool has_owner,
                  std::span<const time_point> line_times);

/// Finds two clients that got the lock within one lease, with no `release` in between. The releases
/// of add_expiries() can hide that, because one may stand in for another. Returns an explanation.
[[nodiscard]] std::optional<std::string> overlapping_leases(const client_history&, duration lease,
                                                            std::span<const time_point> line_times);

/// If the last operation of the processes from `first_process` on is a `dequeue` that has found
/// nothing, it becomes an empty `drain`.
void end_with_drain(client_history&, std::int64_t first_process);

/// The checker of a counter takes each client's read after the last update for a final one, but
/// only the very last has waited for the replicas. Lets the others fail, from that process on.
void drop_unsettled_reads(client_history&, std::int64_t first_process);

}  // namespace partita::workloads
