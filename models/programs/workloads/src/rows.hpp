#pragma once

#include <string>
#include <vector>

#include <partita/workloads/call.hpp>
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

/// The argument `value`, of the kind `unique`.
[[nodiscard]] argument unique_value();
/// A workload::final_calls: one `read`.
[[nodiscard]] std::vector<call> one_final_read(const workload&, const std::vector<call>& earlier);
/// `results`: what all reads have returned, as a clause.
[[nodiscard]] objection blind_reads(const std::string& results);

}  // namespace partita::workloads
