#pragma once

#include <optional>
#include <vector>

#include <partita/faults/plan.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>

/// What shrink() needs to know about faults, worlds and programs.
namespace partita {

/// Removes the latency jitter and world seed that a random search added, if the same failure occurs
/// without them. May delay one message instead, if `plan` allows that. Otherwise returns `failing`
/// unchanged. Runs at most two trials per message.
[[nodiscard]] schedule steadied(const schedule& failing, runner&, const fault_plan* plan = nullptr);

/// Continues a shrink whose result has stalls: looks for fewer of them, and removes the parameters
/// that the search added for them. Returns other results unchanged.
[[nodiscard]] shrink_outcome with_fewer_stalls(shrink_outcome, runner&, const shrink_options&);

/// For shrink_options::last_resort: removes one command or lasting fault and pairs each result with
/// many world seeds. The step may matter only through a random choice, such as which node was
/// elected. Returns no candidates for a schedule that is already short.
[[nodiscard]] std::vector<schedule> less_in_other_worlds(const schedule& failing);

/// For shrink_options::weaken: the reductions of faults/weaken.hpp. Runs the schedule in this
/// process to find the messages that faults dropped. Adds no fault kind that `plan` forbids, except
/// that programs get the milder forms of its faults. The application must outlive the result.
[[nodiscard]] reduction_function weakenings(const application&,
                                            std::optional<fault_plan> plan = {});

/// The options with which the commands shrink a failure: the functions above, a budget of work, and
/// for programs the test of causes.hpp. The application must outlive the result.
[[nodiscard]] shrink_options usual_shrink_options(const application&, const schedule& failing,
                                                  const trial_report&,
                                                  std::optional<fault_plan> = {});

}  // namespace partita
