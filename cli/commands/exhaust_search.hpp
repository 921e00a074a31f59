#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <cli/options/plan_options.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/certificate_text.hpp>
#include <cli/searches/divergence.hpp>
#include <cli/searches/findings.hpp>
#include <cli/searches/power_loss.hpp>

/// Runs the search of `partita exhaust`. The command checks the flags and prints the result.
namespace partita::cli {

struct exhaust_arguments {
    trial_options trial;
    plan_options plan;
    worker_options workers;
    std::string space = "dynamic";
    std::optional<std::uint64_t> trials;
    std::optional<std::uint64_t> deviations;
    std::optional<std::chrono::nanoseconds> budget;
    std::optional<std::string> part;
    std::optional<std::string> resume;
    bool stop_at_first = false;
    bool reduce = false;
    bool original = false;
    bool symmetry = false;
    bool commuting = false;
    bool all_faults = false;
    bool no_save = false;
    std::uint64_t save_most = 100;
    std::string corpus;
    std::string progress;
    bool json = false;
};

struct worklist_certificate : certificate {};
PARTITA_PARTIAL_MESSAGE(worklist_certificate, schedules, passed, failed, pruned)

/// Worklist results with the corrected and the original causality check; see worklist_options.
struct worklist_counts {
    worklist_certificate corrected;
    worklist_certificate original;
};
PARTITA_MESSAGE(worklist_counts, corrected, original)

/// The result of a search in any space.
struct search_result {
    certificate found;
    std::vector<occurrence_report> sometimes;
    std::optional<nondeterminism> leak;
    std::optional<search_defect> defect;
    std::optional<worklist_counts> variants;
    std::vector<schedule> minimal;
    std::vector<nullable<violation>> violations;  ///< one per minimal schedule
    std::vector<std::string> never_crashed;
    flattened<power_loss_report> power_loss;  ///< of the first minimal schedule
    double seconds = 0;
    double trials_per_second = 0;
};

/// Returns the nodes that the workload does not name. They are interchangeable unless the
/// application distinguishes them.
[[nodiscard]] std::vector<std::string> unnamed_nodes(const subject&);

/// Adds each minimal failure to `store` as soon as it is known. Throws failure.
[[nodiscard]] search_result search_exhaustively(const exhaust_arguments&, const subject&,
                                                const fault_plan&, findings& store);

}  // namespace partita::cli
