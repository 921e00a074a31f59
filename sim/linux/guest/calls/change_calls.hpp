#pragma once

#include "../tasks/process.hpp"

// The calls that need a crash point; see tasks/crash_points.hpp.
namespace partita::guest {

/// Whether the thread's call may print to the watched output or change attributes.
[[nodiscard]] bool changes_without_site(const thread&);
/// Call after any call has succeeded. System V objects outlive their processes.
void mark_system_v_call(long number);

}  // namespace partita::guest
