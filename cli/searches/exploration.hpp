#pragma once

#include <optional>

#include <cli/report/json_report.hpp>
#include <partita/faults/plan.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/explore.hpp>

#include <cli/report/progress_bar.hpp>
#include <cli/searches/power_loss.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// The outcome of a random search and the smallest schedule found.
struct exploration {
    explore_outcome outcome;
    std::optional<shrink_outcome> smallest;
    double seconds = 0;  ///< search time, up to the first failure
    double shrink_seconds = 0;
    std::optional<nondeterminism> leak{};
    flattened<power_loss_report> power_loss{};  ///< of `smallest`
};

struct exploration_request {
    const application& app;
    const application_reference& reference;
    const fault_plan& plan;
    explore_options options{};
    bool shrinks = true;
    std::string progress = progress_line_form;
    bool compares = true;  ///< check a sample in a twin (twin.hpp); takes up to a second
    /// Real time after which no more trials begin; shrinking is not limited.
    std::optional<std::chrono::nanoseconds> budget{};
    /// How long after the budget a running trial is abandoned, which interrupts the search.
    std::optional<std::chrono::nanoseconds> overrun{};
};

/// Searches and shrinks in worker processes, with a progress bar. Returns a partial result if
/// interrupted.
[[nodiscard]] exploration explore_isolated(const exploration_request&, const isolation_options&);

/// Runs the finding twice more to detect nondeterminism, which would invalidate it.
[[nodiscard]] std::optional<nondeterminism> leak_in(const application&, const exploration&,
                                                    const isolation_options&);

/// What a random search tested.
struct coverage_report {
    keyed<keyed<std::uint64_t>> commands;  ///< responses by command and kind
    keyed<std::uint64_t> faults;           ///< by effect
    std::uint64_t behaviours = 0;
    std::uint64_t last_new_behaviour = 0;  ///< a trial number
    bool saturated = false;
    std::int64_t virtual_ms_max = 0;
    std::uint64_t clients_max = 0;
    std::vector<std::string> not_tried;  ///< allowed by the plan, but in no trial
    /// By function and outcome, if programs print a history.
    std::optional<keyed<keyed<std::uint64_t>>> operations{};
    /// By kind of place, those with a stall and those reached, if the plan allows stalls.
    std::optional<keyed<keyed<std::uint64_t>>> stall_places{};
};
PARTITA_MESSAGE(coverage_report, commands, faults, behaviours, last_new_behaviour, saturated,
                virtual_ms_max, clients_max, not_tried, operations, stall_places)

[[nodiscard]] coverage_report coverage_of(const application&, const fault_plan&,
                                          const explore_outcome&);
[[nodiscard]] std::string format_coverage(const coverage_report&);

}  // namespace partita::cli
