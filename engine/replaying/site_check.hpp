#pragma once

#include <partita/schedules/runner.hpp>
#include <partita/trials/application.hpp>

namespace partita::engine {

/// Checks that the sites of all deviations name existing nodes.
[[nodiscard]] result<void> check_nodes(const application&, const schedule&);

/// Fails at the first unmet deviation whose message type the application never sends; the error
/// lists the valid types. Types are not declared, so they are collected from the undisturbed run,
/// runs with one omission, and the annotations.
[[nodiscard]] result<void> check_message_types(const application&, const schedule&,
                                               const trial_report&, runner&);

/// check_schedule and check_nodes. Then a worker process runs each command until it first waits, on
/// nodes without actors, to find a bad_argument before the trial.
[[nodiscard]] result<void> check_input(const application&, const schedule&);

}  // namespace partita::engine
