#pragma once

#include <optional>

#include <partita/faults/plan.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/explore.hpp>

#include <cli/report/progress_bar.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// The outcome of a random search and the smallest schedule found.
struct exploration {
    explore_outcome outcome;
    std::optional<shrink_outcome> smallest;
    double seconds = 0;  ///< search time, up to the first failure
    double shrink_seconds = 0;
    std::optional<nondeterminism> leak{};
};

struct exploration_request {
    const application& of;
    const application_reference& reference;
    const fault_plan& plan;
    explore_options options{};
    bool shrinks = true;
    std::string progress = progress_line_form;
    bool compares = true;  ///< check a sample in a twin (twin.hpp); takes up to a second
};

/// Searches and shrinks in worker processes, with a progress bar. Returns a partial result if
/// interrupted.
[[nodiscard]] exploration explore_isolated(const exploration_request&, const isolation_options&);

/// Runs the finding twice more to detect nondeterminism, which would invalidate it.
[[nodiscard]] std::optional<nondeterminism> leak_in(const application&, const exploration&,
                                                    const isolation_options&);

/// Summarises the coverage of a search: command outcomes, fault effects, new behaviours,
/// saturation, and what the plan allows but no trial did.
[[nodiscard]] std::string tested_in_words(const application&, const fault_plan&,
                                          const explore_outcome&);
[[nodiscard]] std::string json_of_tested(const application&, const fault_plan&,
                                         const explore_outcome&);

}  // namespace partita::cli
