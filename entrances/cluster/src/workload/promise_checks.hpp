#pragma once

#include <cstddef>
#include <vector>

#include <partita/trials/live_trial.hpp>

#include "cluster_layout.hpp"

/// What each generated workload checks at the end of a trial, at every consistency level. The calls
/// for that are no part of the history, so they cannot change what its checker says. All functions
/// require that the cluster has a workload.
namespace partita::detail {

/// Waits until it is known that updates work under the current faults, or the clients have noted a
/// long_outage. Does nothing without the line `available`.
void await_outage_watch(live_trial&, const cluster_layout&);

/// Notes a broken_promise if a server that answers lacks an acknowledged update for too long, or
/// differs from another. Requires: the final calls have ended, and began after `earlier_lines`
/// lines of the history.
void check_final_reads(live_trial&, const cluster_layout&, std::size_t earlier_lines);

/// The same before the final calls, given what each server has returned for their reads. Returns
/// false after such a note. Requires: no fault lasts, and the clients are idle.
[[nodiscard]] bool check_early_reads(live_trial&, const cluster_layout&,
                                     const std::vector<client_history>& answers);

/// Call after the final calls. Returns whether the excuse `final-refusal` has applied to one, and
/// has lost its experiment.
[[nodiscard]] bool withdraw_final_refusal(live_trial&, const cluster_layout&,
                                          std::size_t earlier_lines);

}  // namespace partita::detail
