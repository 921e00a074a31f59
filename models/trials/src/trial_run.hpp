#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include <partita/trials/run.hpp>
#include <partita/trials/side_trials.hpp>
#include <partita/trials/venue.hpp>

#include "prepared_schedule.hpp"
#include "race_log.hpp"

namespace partita::detail {

/// What a trial must report, and the vocabulary that receives its labels.
struct trial_query {
    wanted contents = wanted::verdict;
    bool uses_cache = true;   ///< that of the workspace
    bool with_trace = false;  ///< fills outcome::trace
    vocabulary* words = nullptr;
    // The available choices, for wanted::offers.
    const fault_plan* plan = nullptr;
    std::span<const action_id> alternatives{};
    rehearsal* copies = nullptr;   ///< null: all orders count
    race_log* races = nullptr;     ///< memory for trials that offer waits
    setup_pause* pause = nullptr;  ///< may replace the prepared schedule, in its place
    undisturbed_cache* undisturbed = nullptr;
    side_task* task = nullptr;         ///< makes it a side trial
    bool outwaits_deviations = false;  ///< see trial_doubts::is_hurried
};

/// The bounds of an application are for up to 16 nodes, and grow with their number.
[[nodiscard]] inline std::size_t bound_factor_of(const prepared_schedule& schedule) {
    return (schedule.nodes.size() + 15) / 16;
}
[[nodiscard]] inline std::uint64_t events_max_of(const prepared_schedule& schedule) {
    return schedule.application->bounds.events_max * bound_factor_of(schedule);
}

/// Simulates one trial. The decisions are added to those of the schedule.
[[nodiscard]] outcome run_trial(const prepared_schedule&, std::span<const decision>,
                                const trial_query&, const run_options&, workspace&);

/// Why a trial that does not hold may owe that to Partita.
struct trial_doubts {
    /// The verdict that a gap has made inconclusive. If it is set, the outcome has its trace.
    std::optional<trial_end> behind_gap{};
    std::set<std::string> warnings{};  ///< see trial_resources::warnings
    std::set<std::string> refusals{};  ///< see trial_resources::refusals; also if the trial holds
    /// A deviation has taken a part of the time to settle, and the nodes were still busy at its
    /// end.
    bool is_hurried = false;
};

/// One run of a trial. Another follows if the cache has failed, or with the amendment.
struct trial_attempt {
    outcome report;
    bool has_cache_failed = false;
    std::optional<std::pair<std::string, std::string>> amendment{};  ///< see application::amend
    trial_doubts doubts{};
};

/// The part of run_trial() that simulates.
[[nodiscard]] trial_attempt attempt_trial(const prepared_schedule&, std::span<const decision>,
                                          const trial_query&, const run_options&, workspace&);

}  // namespace partita::detail
