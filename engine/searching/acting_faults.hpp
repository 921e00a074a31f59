#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/faults/plan.hpp>
#include <partita/trials/explore.hpp>
#include <partita/workers/cli_names.hpp>

/// Whether the faults of a random search have tested anything.
namespace partita::engine {

/// The kinds that a plan allows.
[[nodiscard]] std::vector<fault_kind> kinds_of(const fault_plan&);
[[nodiscard]] std::vector<std::string> names_of(const std::vector<fault_kind>&);

[[nodiscard]] bool has_acted(fault_kind, const explore_outcome&);
/// Whether faults have acted, but none while a client was running.
[[nodiscard]] bool misses_workload(const explore_outcome&);

/// For a search without a failure: the reason why it has tested too little to hold, if there is
/// one. `named` are the kinds that the user has asked for.
[[nodiscard]] std::optional<violation> lack_of_faults(const fault_plan&,
                                                      const std::vector<fault_kind>& named,
                                                      const explore_outcome&, bool is_out_of_time);

}  // namespace partita::engine
