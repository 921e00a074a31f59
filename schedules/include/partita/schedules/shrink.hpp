#pragma once

#include <functional>
#include <string>
#include <vector>

#include <partita/schedules/runner.hpp>

namespace partita {

/// Returns schedules one step weaker or shorter than its argument, most promising first. faults/
/// defines the order of faults. Candidates with more steps and deviations than the argument are
/// ignored. Requires: every chain of weaker schedules is finite.
using reduction_function = std::function<std::vector<schedule>(const schedule&)>;

struct failing_schedule {
    const partita::schedule& schedule;
    const partita::violation& violation;
};

struct shrink_options {
    std::size_t trials_max = 100'000;
    reduction_function weaken = {};  ///< crash -> partition -> one omission -> delay; empty: none
    /// Candidates tried in bulk when nothing else helps, such as other worlds with fewer faults.
    /// Requires: each has fewer steps and deviations than the argument.
    reduction_function last_resort = {};
    /// No trial begins once the trials have done this much; see trial_report::work.
    std::uint64_t work_max = UINT64_MAX;
    /// Decides whether a candidate that fails in the same way as the smallest schedule so far also
    /// has its cause. Empty: always.
    std::function<bool(const failing_schedule& smallest, const failing_schedule& candidate)>
        keeps_cause = {};
    /// Whether durations shrink only to values with one digit, such as 30ms, and not below 1ms.
    /// That needs far fewer trials. The single step of a duration is then to the next such value.
    bool rounds_durations = false;
    /// Whether the numbers in this command must stay as they are. Empty: never.
    std::function<bool(const command&)> keeps_arguments = {};
};

struct shrink_outcome {
    schedule smallest;
    trial_report report;     ///< of `smallest`
    std::size_t trials = 0;  ///< run while shrinking
    bool minimal = true;     ///< no single step keeps the failure; false when it was cut short
    std::uint64_t work = 0;  ///< of those trials
};

/// Shrinks a schedule while it fails in the same way (same_failure). First removes deviations whose
/// site is not met. Then removes deviations and fault steps (ddmin, Zeller and Hildebrandt, TSE
/// 2002), commands and waits; moves commands to the foreground; merges waits; weakens faults; and
/// reduces waits and numeric arguments (in commands, never to 0 or to the value of another such
/// command). No schedule is tried twice.
///
/// The result is 1-minimal. A single step removes one element, takes one candidate of `weaken`, or
/// halves or decrements a number in its unit (3s, 1s, 500ms). Unless `failing` is violated, or
/// inconclusive with a violation, it is returned unchanged and not marked minimal. If the runner is
/// interrupted, returns the smallest so far, or propagates the exception before the first trial.
[[nodiscard]] shrink_outcome shrink(const schedule& failing, runner&, const shrink_options& = {});

/// The steps of shrink() that need no trial, for a caller that judges them itself: removals, the
/// largest first, and then smaller numbers. Each function takes the same schedule.
[[nodiscard]] std::vector<std::function<schedule(const schedule&)>> shrink_steps(
    const schedule&, const shrink_options&);

}  // namespace partita
