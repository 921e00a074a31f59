#pragma once

#include <partita/schedules/excuse_log.hpp>
#include <partita/trials/live_trial.hpp>

#include "cluster_file.hpp"

/// The excuses for what a machine has only noted, without a decision of its actor.
namespace partita::detail {

/// For the end of a trial: crashes of children that the property `children` passes over.
void grant_noted_excuses(live_trial&, const cluster_layout&, const settings&);

}  // namespace partita::detail
