#pragma once

#include <engine/editing/place_table.hpp>
#include <partita/faults/plan.hpp>

namespace partita::detail {

/// The kinds of the plan that affect connections within a machine.
[[nodiscard]] std::vector<fault_kind> loopback_kinds_of(const fault_plan&);

[[nodiscard]] bool has_loopback_places(const place_table&);

/// Adds faults of one of these kinds at a few requests. Requires: there are kinds and places.
void add_loopback_faults(const place_table&, const fault_plan&, schedule&);

}  // namespace partita::detail
