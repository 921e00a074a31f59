#pragma once

#include "place_table.hpp"

namespace partita::detail {

/// Returns many visits of a few threads. Short stalls at all of them interleave those threads step
/// by step. That finds races which need several switches, and those in a runtime whose own places
/// outnumber the program's. May be empty.
[[nodiscard]] std::vector<site_label> draw_crowd(const place_table&, random_source&);

}  // namespace partita::detail
