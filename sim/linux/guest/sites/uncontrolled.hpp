#pragma once

#include <signal.h>

// Some instructions read random numbers, the time or the number of the processor, and Linux cannot
// make them trap. In mapped files, they are replaced with undefined ones and then emulated.
namespace partita::guest {

/// Brings the current thread's memory up to date. Call before any breakpoint is planted.
void control_new_code();
/// Returns true if the real signal was due to such an instruction, and the thread continues with
/// the registers in the context. The scheduler does not see that, as it would not see the original.
bool handle_uncontrolled(const siginfo_t&, ucontext_t&);

}  // namespace partita::guest
