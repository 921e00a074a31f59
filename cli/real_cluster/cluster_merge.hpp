#pragma once

#include <vector>

#include <partita/sim/trace.hpp>

namespace partita::cli {

/// Merges the traces of the parent and all incarnations in time order. A delivery never precedes
/// its send. Node events after `end` (the shutdown) are omitted. A message whose destination was
/// down gets a "node down" drop event.
[[nodiscard]] trace merge(const trace& parent, const std::vector<const trace*>& traces,
                          time_point end);

}  // namespace partita::cli
