#pragma once

#include <cstddef>
#include <vector>

#include <engine/explaining/diagnosis.hpp>

/// The events that an explanation of actors must show, because trials without them hold.
namespace partita::engine {

/// Each fault that the failure needs, or its first effect. Requires: the neighbours have run.
[[nodiscard]] std::vector<std::size_t> necessary_faults(const diagnosis&);

/// The last deliveries that do the damage, and the notes that they cause. Without such a message,
/// the property holds although no further command fails. Runs a few dozen trials at most.
[[nodiscard]] std::vector<std::size_t> damaging_deliveries(const diagnosis&);

}  // namespace partita::engine
