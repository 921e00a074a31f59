#pragma once

#include <optional>
#include <set>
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
/// Of all rows that have one: by shape, and within a shape by falling weight. The order affects
/// what a seed generates.
[[nodiscard]] std::span<const placement_rule> placement_rules();

/// Whether the fault can act at that moment.
[[nodiscard]] bool suits(const placement_rule&, const moment&);

/// Lets the row of a kind of fault draw its lines for a moment, and adds them to other faults.
class fault_placer {
   public:
    /// The arguments must outlive this.
    fault_placer(const fault_plan& plan, const std::vector<node_id>& nodes, random_source& random)
        : plan_(plan), nodes_(nodes), random_(random) {}

    /// Requires: the kind has a rule that suits the moment, which is one of the trial's or has no
    /// site.
    void place(fault_kind, const moment&, const measured_trial&, timed_faults&);
    /// A power loss that keeps all changes but the last write, and a part of that. Returns false if
    /// no write is unsynced at the moment, which must have a site.
    [[nodiscard]] bool place_torn_write(const moment&, const measured_trial&, timed_faults&);
    /// The same, but only the beginning of each write to the file of the moment is kept.
    void place_torn_file(const moment&, const measured_trial&, timed_faults&);
    /// One of the plan's sizes, if it has any. Nullopt: permanent.
    [[nodiscard]] std::optional<duration> draw_length(fault_kind kind) {
        return draw_fault_length(kind, plan_, random_);
    }

   private:
    [[nodiscard]] placement_draw inputs_for(fault_kind, const moment&, const measured_trial&,
                                            const timed_faults&);

    const fault_plan& plan_;
    const std::vector<node_id>& nodes_;
    random_source& random_;
    std::set<node_id> faulty_;  // the latest placement_draw refers to it
};

}  // namespace partita::detail
