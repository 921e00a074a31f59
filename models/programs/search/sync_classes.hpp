#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include <partita/faults/plan.hpp>
#include <partita/runtime/random_source.hpp>

#include "measured_trial.hpp"

namespace partita::detail {

/// Chooses the syncs at which a search tears writes, so that each class of them gets its turn
/// early. A store has few classes: a commit syncs one write to the log, and a checkpoint first
/// several blocks of the database and then its header. The rare ones are the least tested.
class sync_classes {
   public:
    /// The plan must outlive this.
    explicit sync_classes(const fault_plan& plan) : plan_(plan) {}

    /// Whether a class of the trial has had fewer than `turns_max` turns.
    [[nodiscard]] bool has_due(const measured_trial& trial, std::uint64_t turns_max) const {
        return !due_in(trial, turns_max).empty();
    }
    /// A sync of the class that has had the fewest turns. Requires: has_due().
    [[nodiscard]] const moment& draw(const measured_trial&, std::uint64_t turns_max,
                                     random_source&);

   private:
    using member_lists = std::map<std::uint64_t, std::vector<const moment*>>;

    [[nodiscard]] member_lists due_in(const measured_trial&, std::uint64_t turns_max) const;
    [[nodiscard]] std::uint64_t turns_of(std::uint64_t key) const;

    const fault_plan& plan_;
    std::map<std::uint64_t, std::uint64_t> turns_;
};

}  // namespace partita::detail
