#pragma once

#include <optional>

#include <partita/schedules/chooser.hpp>
#include <partita/trials/live_trial.hpp>

#include "cluster_file.hpp"

/// The part of a cluster's trial before the steps of its schedule.
namespace partita::detail {

/// The commands that a trial with these parameters can start.
[[nodiscard]] test_template selected_template(const test_template& all, const settings&);

/// A note: the set-up has ended, and the clients start.
struct setup_end {};
PARTITA_MESSAGE(setup_end)

/// Waits for the set-up of all machines and for the servers, runs the `setup:` commands and a
/// template's `first_` command, syncs the disks and starts the clients. Throws bound_reached if
/// any of that fails.
void set_up_cluster(live_trial&, const cluster_layout&, const settings&);

/// If the set-up of this trial has not ended, describes why. `failure` is how the trial ended.
[[nodiscard]] std::optional<std::string> setup_problem(const name_map& hosts, const trace&,
                                                       const violation& failure);

}  // namespace partita::detail
