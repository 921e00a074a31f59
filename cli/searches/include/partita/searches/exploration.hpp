#pragma once

#include <optional>

#include <partita/faults/plan.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/explore.hpp>

#include <partita/report/progress_bar.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// What a random search came to, and the smallest schedule it led to.
struct exploration {
    explore_outcome outcome;
    std::optional<shrink_outcome> smallest;
    double seconds = 0;         ///< of the search, until the first failure
    double shrink_seconds = 0;  ///< of making it smaller
    std::optional<nondeterminism> leak{};
};

struct exploration_request {
    const application& of;
    const application_reference& reference;
    const fault_plan& plan;
    explore_options options{};
    bool shrinks = true;
    std::string progress = progress_line_form;
    bool compares = true;  ///< a sample with a twin; see twin.hpp. Takes up to a second.
};

/// Searches and shrinks in worker processes, with a progress bar. Interrupted, it gives what was
/// found by then, as far as it was shrunk.
[[nodiscard]] exploration explore_isolated(const exploration_request&, const isolation_options&);

/// What was found is run twice more: a finding that does not come out the same again is none.
[[nodiscard]] std::optional<nondeterminism> leak_in(const application&, const exploration&,
                                                    const isolation_options&);

/// What the trials of a search did, and what they did not do although the plan allows it: how
/// commands ended, what faults did, how much of it was new, and whether anything still was at the
/// end.
[[nodiscard]] std::string tested_in_words(const application&, const fault_plan&,
                                          const explore_outcome&);
[[nodiscard]] std::string json_of_tested(const application&, const fault_plan&,
                                         const explore_outcome&);

}  // namespace partita::cli
