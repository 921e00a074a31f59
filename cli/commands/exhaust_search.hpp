#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <cli/options/plan_options.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/certificate_text.hpp>
#include <cli/searches/search_options.hpp>
#include <engine/searching/exhaustive/exhaustion.hpp>

/// From the flags of `partita exhaust` to its search. The command checks them, and prints.
namespace partita::cli {

struct exhaust_arguments : search_options {
    trial_options trial;
    plan_options plan;

    std::string space = "dynamic";
    std::optional<std::uint64_t> trials;
    std::optional<std::uint64_t> deviations;

    std::optional<std::string> part;
    std::optional<std::string> resume;
    bool stop_at_first = false;
    bool reduce = false;
    bool original = false;
    bool symmetry = false;
    bool commuting = false;
    bool all_faults = false;

    std::uint64_t save_most = 100;
};

/// Returns the nodes that the workload does not name. They are interchangeable unless the
/// application distinguishes them.
[[nodiscard]] std::vector<std::string> unnamed_nodes(const subject&);

/// Adds each minimal failure to `store` as soon as it is known. `skipped` may be null. Throws
/// failure.
[[nodiscard]] exhaustion exhaust_with(const exhaust_arguments&, const subject&, const fault_plan&,
                                      bool expects_faults, findings& store, known_bugs* skipped);

}  // namespace partita::cli
