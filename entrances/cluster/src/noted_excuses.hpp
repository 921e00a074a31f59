#pragma once

#include <string_view>

#include <partita/schedules/excuse_log.hpp>
#include <partita/trials/live_trial.hpp>

#include "cluster_file.hpp"

/// The excuses for what a machine has only noted, without a decision of its actor.
namespace partita::detail {

/// A program that is no server has exited, and its other processes have ended with it. On Linux
/// they would have gone on, so throws bound_reached if the user refuses the excuse.
void excuse_ended_children(excuse_log&, std::string_view program);

/// For the end of a trial: crashes of children that the property `children` passes over, and
/// processes that were left running.
void grant_noted_excuses(live_trial&, const cluster_layout&, const settings&);

}  // namespace partita::detail
