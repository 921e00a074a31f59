#pragma once

#include "../tasks/process.hpp"

namespace partita::guest {

/// Sends what the simulator needs to name the functions that the thread is in. Sends nothing if the
/// thread's memory is in another real process.
void send_position(const thread&);
/// The part of the current address space above a stack pointer that a position includes.
std::string top_of_stack(const thread&);

}  // namespace partita::guest
