#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <partita/trials/run.hpp>
#include <partita/trials/shrinking.hpp>

/// The schedules that a shrink tries in place of a failing one. Each `add_` function appends to
/// its last argument, the most promising first.
namespace partita::detail {

/// The weaker faults of faults/weaken.hpp. Requires: the trace has the events of the schedule.
[[nodiscard]] std::vector<schedule> with_weaker_faults(const schedule& failing, const trace&);

/// Restarts or pauses at an event instead of between steps. This can make steps that only let time
/// pass unnecessary.
void add_faults_at_events(const schedule& failing, const label_list& sites, std::vector<schedule>&);
/// Lets a message wait for an event instead of a duration.
void add_waits_for_events(const schedule& failing, const label_list& sites, std::vector<schedule>&);
/// Removes one command and lowers the ordinals in the deviations, because the ordinals also counted
/// that command's messages and writes.
void add_without_commands(const schedule& failing, std::vector<schedule>&);
/// Replaces the last steps with a wait: they may only have let time pass.
void add_final_waits(const schedule& failing, std::vector<schedule>&);

/// Removes the candidates with a kind of fault that the plan forbids, unless `failing` has one.
void keep_within(const std::optional<fault_plan>&, const schedule& failing, std::vector<schedule>&);

/// Whether the schedule has the varying latency that a random search adds.
[[nodiscard]] bool has_drawn_jitter(const schedule&, const parameter_names& fixed);
/// See less_in_other_worlds(). Returns no candidates if the seed is fixed.
[[nodiscard]] std::vector<schedule> reductions_in_other_worlds(const schedule& failing,
                                                               const parameter_names& fixed);

/// The budget of a shrink: `usual`, or more if that allows too few trials like this one.
[[nodiscard]] std::uint64_t shrink_work_for(const trial_report&, std::uint64_t usual);

}  // namespace partita::detail
