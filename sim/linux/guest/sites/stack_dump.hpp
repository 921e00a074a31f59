#pragma once

#include "../tasks/process.hpp"

// Only the runtime of a language knows its goroutines or the frames of its interpreter. So in place
// of one stall, the thread is made to print them as for a fatal error, which ends the machine.
namespace partita::guest {

void await_dump(unsigned stall);
/// Call at each stall, after the thread's position has been sent. Returns whether the thread prints
/// in its place.
bool takes_dump(thread&);
/// Call before the thread continues. Returns whether it has been diverted just now.
bool begin_dump(thread&);
/// Call when the thread enters a system call.
void follow_dump(const thread&);
/// Call when an instruction of the thread faults. After it has printed, Python 3.13 crashes in its
/// clean-up if the thread lacks the interpreter's lock.
void end_dump_at_fault(const thread&);

}  // namespace partita::guest
