#pragma once

#include <optional>

#include <cli/report/json_report.hpp>
#include <partita/trials/explore.hpp>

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
    std::vector<std::string> not_tried;  ///< allowed by the plan, but in no trial
    /// By function and outcome, if programs print a history.
    std::optional<keyed<keyed<std::uint64_t>>> operations{};
    /// By kind of place, those with a stall and those reached, if the plan allows stalls.
    std::optional<keyed<keyed<std::uint64_t>>> stall_places{};
    std::uint64_t work = 0;  ///< see trial_report::work
    /// By shape of schedule: its trials, their work, and how many showed a new behaviour.
    keyed<keyed<std::uint64_t>> shapes{};
};
PARTITA_MESSAGE(coverage_report, commands, faults, behaviours, last_new_behaviour, saturated,
                virtual_ms_max, clients_max, not_tried, operations, stall_places, work, shapes)

[[nodiscard]] coverage_report coverage_of(const application&, const fault_plan&,
                                          const explore_outcome&);
[[nodiscard]] std::string format_coverage(const coverage_report&);

}  // namespace partita::cli
