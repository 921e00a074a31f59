#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "schedule_points.hpp"

namespace partita::detail::nearby {

/// Tells whether a variant joins faults that the stored run has kept apart. The system may not be
/// meant to survive them at once.
class fault_distances {
   public:
    using marked_trial = std::function<marked_run(const schedule&)>;

    /// `order` has the points as the stored run reached them. `first` is a run of the stored
    /// schedule on the edited program. The points must outlive this.
    fault_distances(const schedule_points&, std::vector<point> order, const marked_run& first);

    /// Whether a node becomes faulty before the end of a fault that it followed in the stored run,
    /// or before the end of a recovery that a step has waited for. A trial may measure that.
    [[nodiscard]] bool has_new_overlap(const variant&, const marked_run&,
                                       const marked_trial&) const;

   private:
    /// Indexes in order_: a step between the faults of two nodes, and the second fault.
    struct awaited_recovery {
        std::size_t gap = 0;  ///< before the step
        std::size_t fault = 0;
    };

    [[nodiscard]] bool meets_fault(const variant&, const marked_run&) const;
    [[nodiscard]] bool meets_recovery(const awaited_recovery&, const variant&, const marked_run&,
                                      const marked_trial&) const;

    const schedule_points& points_;
    std::vector<point> order_;
    std::vector<awaited_recovery> recoveries_;
};

}  // namespace partita::detail::nearby
