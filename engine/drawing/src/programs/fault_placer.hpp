#pragma once

#include <optional>
#include <span>
#include <vector>

#include <partita/faults/placement.hpp>
#include <partita/faults/plan.hpp>
#include <partita/runtime/random_source.hpp>

#include "timed_faults.hpp"

namespace partita::detail {

/// The placement in the row of a kind of fault.
struct placement_rule : fault_placement {
    fault_kind kind;
};
using rule_list = std::vector<const placement_rule*>;
/// Of all forms of all rows, in the order of the table.
[[nodiscard]] std::span<const placement_rule> placement_rules();

/// Whether the fault can act at that moment.
[[nodiscard]] bool suits(const placement_rule&, const moment&);

/// Whether the plan allows one more such fault at that moment, after the faults until then.
[[nodiscard]] bool has_room(const fault_plan&, const placement_rule&, const moment&,
                            const timed_faults&);

/// Lets the row of a kind of fault draw its lines for a moment.
class fault_placer {
   public:
    /// The arguments must outlive this.
    fault_placer(const fault_plan& plan, const std::vector<node_id>& nodes, random_source& random)
        : plan_(plan), nodes_(nodes), random_(random) {}

    /// Requires: the rule suits the moment, which is one of the trial's or has no site.
    [[nodiscard]] placed_fault draw(const placement_rule&, const moment&, const measured_trial&,
                                    const timed_faults& earlier);
    /// One of the plan's sizes, if it has any. Nullopt: permanent.
    [[nodiscard]] std::optional<duration> draw_length(fault_kind kind) {
        return draw_fault_length(kind, plan_, random_, length_max);
    }

    duration length_max = duration::max();  ///< of the faults that are drawn from now on

   private:
    const fault_plan& plan_;
    const std::vector<node_id>& nodes_;
    random_source& random_;
};

}  // namespace partita::detail
