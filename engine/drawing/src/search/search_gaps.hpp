#pragma once

#include <set>
#include <string>
#include <utility>

#include "fault_points.hpp"

namespace partita::detail {

/// Names what a search could have drawn, and what none of its trials has had.
class search_gaps {
   public:
    /// The arguments must outlive this.
    search_gaps(const search_space& space, const fault_points& points)
        : space_(space), points_(points) {}

    void learn(const trial_draft&, const trial_report&);
    void learn(const measured_trial&);
    void report(explore_outcome&) const;

    /// `NAME=VALUE` for each declared value that no trial with a fault has had.
    [[nodiscard]] std::vector<std::string> untried_values() const;

   private:
    void name_kinds(explore_outcome&) const;
    void name_operations(explore_outcome&) const;
    void name_times(explore_outcome&) const;

    const search_space& space_;
    const fault_points& points_;
    std::set<std::pair<std::string, std::string>> tried_values_;
    std::string encrypted_call_;
    std::string skipped_tests_;
    bool has_full_stop_ = false;
    duration longest_fault_{0};
    duration latest_first_fault_{0};
    std::size_t most_faults_ = 0;
};

}  // namespace partita::detail
