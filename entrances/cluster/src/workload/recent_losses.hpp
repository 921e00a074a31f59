#pragma once

#include <partita/checkers/client_history.hpp>
#include <partita/schedules/excuse_log.hpp>
#include <partita/sim/trace.hpp>

#include "cluster_workload.hpp"

namespace partita::detail {

/// For cluster_workload::loss_time: each update that a power loss may have taken gets an unknown
/// outcome, and the reads that may have seen it before it was lost no longer count.
/// Before the final reads, even the last read of a key may come from a replica that lags.
void allow_recent_losses(client_history&, const trace&, const cluster_workload&, excuse_log&,
                         bool has_final_reads = true);

}  // namespace partita::detail
