#pragma once

#include <vector>

#include <engine/editing/schedule_parts.hpp>
#include <partita/faults/fault.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/sampling.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::detail {

/// Also true for a kill.
[[nodiscard]] bool is_crash(const deviation&);

/// A partition between the first `count` nodes and the others.
[[nodiscard]] fault_step split_after(std::size_t count, std::vector<node_id> nodes);

/// Returns the step that ends a fault. Unlike end(), it knows the application's custom faults.
[[nodiscard]] fault_step ending_of(const application&, const fault_step&);

/// The most commands of a workload, and how many of them may overlap.
struct workload_bounds {
    std::size_t commands = 0;
    std::size_t clients = 1;
};

/// Removes what the model or the plan forbids: commands whose precondition fails (assuming that
/// earlier ones succeed), excess clients, commands and faults, and faults that exceed the tolerated
/// number of simultaneously faulty nodes.
[[nodiscard]] schedule restrict_to_plan(const application&, const fault_plan&,
                                        const workload_bounds&, schedule);
/// The same for commands alone.
[[nodiscard]] std::vector<step> restrict_commands(const application&, const workload_bounds&,
                                                  std::vector<step>);

}  // namespace partita::detail
