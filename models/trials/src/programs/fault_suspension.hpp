#pragma once

#include <algorithm>
#include <vector>

#include <partita/faults/fault_row.hpp>

namespace partita::detail {

/// The times without faults that programs ask for, and the fault steps that they cancel. The step
/// that ends a cancelled fault is cancelled too, because `restart` would be a fault of its own.
class suspension_of_faults {
   public:
    /// Call when all faults have been ended. Overlapping requests merge.
    void extend_to(time_point end) {
        end_ = std::max(end_, end);
        cancelled_.insert(cancelled_.end(), open_.begin(), open_.end());
        open_.clear();
    }

    [[nodiscard]] bool covers(time_point time) const { return time < end_; }

    /// Returns whether the step takes effect.
    [[nodiscard]] bool admits(const read_fault& fault, time_point now) {
        if (fault.name == "resolve_all") return true;
        if (remove_one(cancelled_, fault.words)) return false;
        if (fault.ends) {
            (void)remove_one(open_, fault.words);
        } else {
            (covers(now) ? cancelled_ : open_).push_back(fault.ending().words);
        }
        return !covers(now);
    }

   private:
    static bool remove_one(std::vector<fault_step>& steps, const fault_step& words) {
        const auto it = std::ranges::find(steps, words);
        if (it == steps.end()) return false;
        steps.erase(it);
        return true;
    }

    time_point end_{};
    // The steps that would end faults.
    std::vector<fault_step> open_;
    std::vector<fault_step> cancelled_;
};

}  // namespace partita::detail
