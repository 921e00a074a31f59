#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/sim/world.hpp>

#include "trial_needs.hpp"

namespace partita::detail {

/// Records when the faults of one trial are in force. It passes all sites on. A deviation counts
/// only for the moment of its site.
class fault_times final : public chooser {
   public:
    /// Both must outlive this.
    fault_times(chooser& next, const world& simulation) : next_(next), world_(simulation) {}

    action_id choose(const site& point, std::span<const action_id> alternatives) override {
        const action_id answer = next_.choose(point, alternatives);
        if (answer) periods_.push_back({world_.now(), world_.now(), std::nullopt});
        return answer;
    }

    /// Call for each fault step that takes effect.
    void add(const read_fault& fault) {
        const bool ends_all = lifts_faults(fault);
        if (!fault.ends && !ends_all)
            return periods_.push_back({world_.now(), time_point::max(), fault.ending().words});
        for (period& each : periods_) {
            if (ends_all || each.ending == fault.words) each.end = std::min(each.end, world_.now());
        }
    }

    /// Whether a fault was in force at some time from `begin` to `end`.
    [[nodiscard]] bool overlaps(time_point begin, time_point end) const {
        return std::ranges::any_of(
            periods_, [&](const period& it) { return it.begin <= end && it.end >= begin; });
    }

   private:
    struct period {
        time_point begin;
        time_point end;
        std::optional<fault_step> ending;  ///< the step that ends it
    };

    chooser& next_;
    const world& world_;
    std::vector<period> periods_;
};

}  // namespace partita::detail
