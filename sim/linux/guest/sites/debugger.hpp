#pragma once

#include "../tasks/process.hpp"

// Stops threads for a debugger, and reports where a process crashes. A stop bypasses the scheduler,
// so a trial is the same with and without it. See protocol/debugger_records.hpp.
namespace partita::guest {

/// Call during the boot.
void start_debugger();

// Only a machine that is debugged needs these.

/// Call first for each real signal of the current thread. Returns true if it was the debugger's, so
/// that the thread continues with the registers in the context.
bool take_debugger_signal(thread&, const siginfo_t&, ucontext_t&);
/// Call last before the thread continues, with a copy of its registers. `is_scheduled`: it has
/// passed the scheduler since it last ran.
void leave_for_debugger(thread&, register_word* registers, const char* vectors, bool is_scheduled);

}  // namespace partita::guest
