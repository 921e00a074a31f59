#pragma once

#include <string>
#include <vector>

#include <partita/workloads/call.hpp>
#include <partita/workloads/final_reads.hpp>
#include <partita/workloads/review.hpp>
#include <partita/workloads/table.hpp>

/// The rows of table(), one in each file of `rows/`.
namespace partita::workloads {

[[nodiscard]] workload set_row();
[[nodiscard]] workload register_row();
[[nodiscard]] workload key_value_row();
[[nodiscard]] workload queue_row();
[[nodiscard]] workload counter_row();
[[nodiscard]] workload unique_ids_row();
[[nodiscard]] workload lock_row();
[[nodiscard]] workload bank_row();
[[nodiscard]] workload list_append_row();
[[nodiscard]] workload log_row();

// Those of contract_table().
[[nodiscard]] workload unordered_queue_row();
[[nodiscard]] workload redelivering_queue_row();
[[nodiscard]] workload owned_lock_row();
[[nodiscard]] workload fenced_lock_row();

/// The argument `value`, of the kind `unique`.
[[nodiscard]] argument unique_value();
/// A workload::final_calls: one `read`.
[[nodiscard]] std::vector<call> one_final_read(const workload&, const std::vector<call>& earlier);
/// `results`: what all reads have returned, as a clause.
[[nodiscard]] objection blind_reads(const std::string& results);

/// `the final `get 3``.
[[nodiscard]] std::string final_call_text(const client_operation&);
/// The operation in quotes, with its line in the history.
[[nodiscard]] std::string cited(const client_operation&);
/// A workload::lost_update for registers and maps.
[[nodiscard]] std::optional<std::string> overwritten_value(const client_history& earlier,
                                                           const client_history& finals);

}  // namespace partita::workloads
