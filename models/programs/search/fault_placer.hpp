#pragma once

#include <optional>
#include <span>
#include <vector>

#include <partita/faults/plan.hpp>
#include <partita/runtime/random_source.hpp>

#include "timed_faults.hpp"

namespace partita::detail {

/// How a kind of fault is placed in a trial of programs.
struct placement_rule {
    fault_kind kind;
    std::uint32_t weight;                               ///< among several kinds
    std::array<std::uint8_t, moment_kinds> at_moments;  ///< weights, by moment_kind
    std::size_t nodes_min = 1;
};
/// The kinds without a rule are drawn from the table of faults.
[[nodiscard]] std::span<const placement_rule> placement_rules();

/// Whether the fault can act at that moment.
[[nodiscard]] bool suits(const placement_rule&, const moment&);

/// Turns a kind of fault and a moment into lines of a schedule, and draws their details.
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
    /// One of the plan's sizes, if it has any. Nullopt: permanent.
    [[nodiscard]] std::optional<duration> draw_length(fault_kind);
    /// A fault of a whole node that begins between two steps.
    void place_step(fault_kind, node_id, duration time, std::optional<duration> length,
                    timed_faults&);

   private:
    void place_cut(const moment&, timed_faults&);
    void place_slowness(const moment&, timed_faults&);
    void place_delay(const moment&, timed_faults&);
    void place_clock_jump(const moment&, timed_faults&);
    void place_segmentation(const moment&, timed_faults&);
    void keep_any_changes(const moment&, const measured_trial&, timed_faults&);
    [[nodiscard]] node_id draw_peer(const moment&);

    const fault_plan& plan_;
    const std::vector<node_id>& nodes_;
    random_source& random_;
};

}  // namespace partita::detail
