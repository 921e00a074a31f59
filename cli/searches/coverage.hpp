#pragma once

#include <optional>

#include <cli/options/plan_options.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/trials/explore.hpp>

namespace partita {
PARTITA_MESSAGE(point_counts, fault, sites, tried, total, not_reached)
}  // namespace partita

namespace partita::cli {

/// What a random search tested.
struct coverage_report {
    keyed<keyed<std::uint64_t>> commands;  ///< responses by command and kind
    keyed<std::uint64_t> faults;           ///< by effect
    std::uint64_t behaviours = 0;
    std::uint64_t last_new_behaviour = 0;  ///< a trial number
    bool saturated = false;
    std::int64_t virtual_ms_max = 0;
    std::uint64_t clients_max = 0;
    std::vector<std::string> not_tried;  ///< in no trial, whether or not the plan allows it
    /// By function and outcome, if programs print a history.
    std::optional<keyed<keyed<std::uint64_t>>> operations{};
    /// By kind of place, those with a stall and those reached, if the plan allows stalls.
    std::optional<keyed<keyed<std::uint64_t>>> stall_places{};
    std::uint64_t work = 0;  ///< see trial_report::work
    /// By shape of schedule: its trials, their work, and how many showed a new behaviour.
    keyed<keyed<std::uint64_t>> shapes{};
    std::uint64_t disturbed_trials = 0;  ///< in which a fault met a running workload
    std::uint64_t examined_trials = 0;
    std::vector<std::string> kinds{};  ///< of which a fault has acted
    std::vector<point_counts> inventory{};
    std::uint64_t earlier_points = 0;  ///< tried points that only earlier searches have tried
    std::uint32_t growth_max = 1;      ///< how many times longer than usual a trial was drawn
    std::int64_t outage_ms_max = 0;    ///< see trial_tally::longest_outage
    /// By kind of operation of a cluster, such as `upgrade`, and outcome.
    keyed<keyed<std::uint64_t>> operated{};
    // Only the summary has these.
    std::vector<std::string> idle_kinds{};  ///< that the plan allows, but that have not acted
    std::vector<std::string> kinds_off{};
    std::vector<std::string> shortfalls{};  ///< those of `not_tried` that weaken the verdict
};
PARTITA_PARTIAL_MESSAGE(coverage_report, commands, faults, behaviours, last_new_behaviour,
                        saturated, virtual_ms_max, clients_max, not_tried, operations, stall_places,
                        work, shapes, disturbed_trials, kinds, inventory, earlier_points,
                        growth_max, outage_ms_max, operated, examined_trials)

[[nodiscard]] coverage_report coverage_of(const subject&, const fault_plan&,
                                          const explore_outcome&);
[[nodiscard]] std::string format_coverage(const coverage_report&);
/// The same in a few lines.
[[nodiscard]] std::string format_coverage_summary(const coverage_report&);

/// The plan without the kinds of which no fault has acted.
[[nodiscard]] fault_plan searched_part_of(fault_plan, const explore_outcome&);

}  // namespace partita::cli
