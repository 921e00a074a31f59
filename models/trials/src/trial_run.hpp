#pragma once

#include <span>

#include <partita/trials/run.hpp>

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

}  // namespace partita::detail
