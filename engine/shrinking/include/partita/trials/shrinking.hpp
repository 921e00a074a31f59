#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/faults/plan.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>

/// Shrinks a failure: shrink(), with what it needs to know about faults, worlds and programs.
namespace partita {

struct outcome;

/// Runs one trial, with a full trace and its sites. May throw interrupted.
using traced_trial = std::function<outcome(const schedule&)>;

using parameter_names = std::set<std::string>;

struct failure_shrink_options {
    /// Of the search that found the failure; see weakenings().
    std::optional<fault_plan> plan{};
    /// The parameters that the user has set. They keep their values.
    parameter_names fixed_parameters{};
    /// Without a number, a budget of work ends the shrink.
    std::optional<std::size_t> trials_max{};
    traced_trial traced{};  ///< empty: such trials run in this process
};

struct shrunk_failure {
    shrink_outcome result;  ///< counts the trials of all stages
    schedule by_packets;    ///< the smallest schedule, before its requests were named
};

/// Shrinks a failure through all stages: steadied(), shrink() with usual_shrink_options(), for
/// programs with_fewer_stalls() and centred_in_windows(), and name_requests(). The result depends
/// only on the arguments, and not on the order of the deviations. If the runner is interrupted,
/// returns the smallest so far, or propagates the exception before the first trial.
[[nodiscard]] shrunk_failure shrink_failure(const application&, const schedule& failing, runner&,
                                            const failure_shrink_options& = {});

/// Whether the trial ended in a crash, hang or exception. It then leaves no complete trace, and is
/// not safe to run in this process.
[[nodiscard]] bool may_end_process(const trial_report&);

// ---- its stages ----

/// Names the sites of a failing schedule by their requests, where it still fails in the same way.
void name_requests(const application&, schedule& failing, trial_report&, const traced_trial&);

/// Removes the latency jitter and world seed that a random search added, if the same failure occurs
/// without them. May delay one message instead, if `plan` allows that. Otherwise returns `failing`
/// unchanged. Runs at most two trials per message.
[[nodiscard]] schedule steadied(const schedule& failing, runner&, const fault_plan* plan = nullptr,
                                const parameter_names& fixed = {});

/// Continues a shrink whose result has stalls: looks for fewer of them, and removes the parameters
/// that the search added for them. Returns other results unchanged.
[[nodiscard]] shrink_outcome with_fewer_stalls(shrink_outcome, runner&, const shrink_options&,
                                               const parameter_names& fixed = {});

/// For shrink_options::last_resort: removes one command or lasting fault and pairs each result with
/// many world seeds. The step may matter only through a random choice, such as which node was
/// elected. Returns no candidates for a schedule that is already short.
[[nodiscard]] std::vector<schedule> less_in_other_worlds(const schedule& failing);

/// For shrink_options::weaken: the reductions of faults/weaken.hpp. Runs the schedule in this
/// process to find the messages that faults dropped. Adds no fault kind that `plan` forbids, except
/// that programs get the milder forms of its faults. The application must outlive the result.
[[nodiscard]] reduction_function weakenings(const application&,
                                            std::optional<fault_plan> plan = {});

/// The options with which shrink_failure() calls shrink(): the functions above, a budget of work,
/// and for programs the test of causes.hpp. The application must outlive the result.
[[nodiscard]] shrink_options usual_shrink_options(const application&, const schedule& failing,
                                                  const trial_report&,
                                                  std::optional<fault_plan> = {});

}  // namespace partita
