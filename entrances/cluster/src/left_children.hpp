#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include <partita/trials/live_trial.hpp>

#include "cluster_layout.hpp"

/// The wait for the processes that a command has left running.
namespace partita::detail {

/// Lets the trial run until `have_ended`, for at most `bound`. A daemon never ends, so the wait is
/// also over when these machines have done a certain amount of work. Requires: they are up.
void wait_for_children(live_trial&, const std::vector<node_id>& machines,
                       const std::function<bool()>& have_ended, duration bound);

/// The same for all machines of a cluster, unless a program has failed. Returns those whose
/// children are still running.
std::vector<node_id> await_children(live_trial&, const cluster_layout&, duration bound);

/// await_children() at the end of a trial. The result of the trial names those machines.
void finish_children(live_trial&, const cluster_layout&, duration bound);

}  // namespace partita::detail
