#pragma once

#include <optional>
#include <string>

#include <partita/checkers/check.hpp>
#include <partita/checkers/client_history.hpp>

/// What the final reads of all workloads must show; see also workload::lost_update.
namespace partita::workloads {

/// Whether it is ok, and no refusal.
[[nodiscard]] bool is_acknowledged(const client_operation&);

/// Whether the level lets a read precede updates that were acknowledged before it began. Its
/// checker then accepts a store that has lost them.
[[nodiscard]] bool allows_stale_final_reads(const history_checker&);
/// The same for a read that is not the last.
[[nodiscard]] bool allows_stale_reads(const history_checker&);

/// Compares the successful results of the same reads on two servers. The order of a set or of
/// accounts is free. Returns a clause about the first that differs, which names both servers.
[[nodiscard]] std::optional<std::string> difference_between(const std::string& one_server,
                                                            const client_history& one,
                                                            const std::string& other_server,
                                                            const client_history& other);

/// Whether the two repeat one of the final calls.
[[nodiscard]] bool is_same_read(const client_operation&, const client_operation&);

}  // namespace partita::workloads
