#pragma once

#include <span>
#include <string>
#include <vector>

#include <partita/faults/fault_row.hpp>

#include "marked_run.hpp"

/// Where a fault may belong in a run of a changed program. Each function takes a probe, a run in
/// which the fault has not happened yet, and returns the most promising places first.
namespace partita::detail::nearby {

struct time_question {
    duration earliest{0};
    duration current{0};  ///< the time that the schedule gives it
    duration latest{0};
    node_focus focus;
    std::span<const landmark> landmarks;  ///< from the stored run; may be empty
};
[[nodiscard]] std::vector<duration> times_for(const time_question&, const marked_run& probe);

struct site_question {
    deviation current;
    std::size_t marks_min = 0;  ///< that must precede the site
    std::span<const landmark> landmarks;
};
[[nodiscard]] std::vector<std::string> sites_for(const site_question&, const marked_run& probe);

/// Returns the sites at which the deviation can act on the same node, in order.
[[nodiscard]] std::vector<marked_site> sites_like(const deviation&, const marked_run&);

}  // namespace partita::detail::nearby
