#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>

#include <partita/trials/run.hpp>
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
    rehearsal* copies = nullptr;  ///< null: all orders count
    race_log* races = nullptr;    ///< memory for trials that offer waits
};

/// Simulates one trial. The decisions are added to those of the schedule.
[[nodiscard]] outcome run_trial(const prepared_schedule&, std::span<const decision>,
                                const trial_query&, const run_options&, workspace&);

/// Why a trial that does not hold may owe that to Partita.
struct trial_doubts {
    /// The verdict that a gap has made inconclusive. If it is set, the outcome has its trace.
    std::optional<trial_end> behind_gap{};
    std::set<std::string> warnings{};  ///< see trial_resources::warnings
};

/// The part of run_trial() that does not look at the doubts, but only sets them.
[[nodiscard]] outcome run_unreviewed(const prepared_schedule&, std::span<const decision>,
                                     const trial_query&, const run_options&, workspace&,
                                     trial_doubts&);

}  // namespace partita::detail
