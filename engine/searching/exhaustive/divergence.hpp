#pragma once

#include <optional>
#include <string>

#include <partita/runtime/describe.hpp>
#include <partita/schedules/search.hpp>
#include <partita/workers/isolation.hpp>

/// Decides whether the application or Partita is the cause when two trials of an exhaustive search
/// contradict each other.
namespace partita::engine {

/// A contradiction that occurs on every run, and is therefore not nondeterminism.
struct search_defect {
    std::string problem;
    partita::schedule schedule;
};
PARTITA_PARTIAL_MESSAGE(search_defect, problem, schedule)

/// At most one of the two is set.
struct divergence_cause {
    std::optional<nondeterminism> leak{};
    std::optional<search_defect> defect{};
};

/// The arguments of the search's runner, and its base schedule.
struct search_setup {
    const application& app;
    fault_plan plan;
    isolation_options isolation;
    const schedule& base;
};

/// Repeats the trials of the error in new workers. `trials` is the runner of the search.
[[nodiscard]] divergence_cause cause_of(const search_setup&, const process_runner& trials,
                                        const trial_diverged&);
/// The same for a failing trial whose schedule gave another trace, which `suspicion` describes.
[[nodiscard]] divergence_cause cause_of(const search_setup&, const failing_trial&,
                                        const nondeterminism& suspicion);

/// Several lines, which end with the schedule.
[[nodiscard]] std::string in_words(const search_defect&);

}  // namespace partita::engine
