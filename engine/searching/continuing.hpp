#pragma once

#include <string>

#include <engine/replaying/subject.hpp>
#include <partita/faults/plan.hpp>

namespace partita::engine {

/// The key in search_memories. Searches continue each other only if it is equal. It stays equal
/// after a new build, on another day, and in another directory.
[[nodiscard]] std::string memory_key(const subject&, const fault_plan&);

}  // namespace partita::engine
