#pragma once

namespace partita::detail {

/// If a fiber of the calling thread touches its guard, a line on standard error names the actor.
/// Each SIGSEGV then goes on to the handler that the program had before, or ends it.
void report_stack_overflows();

}  // namespace partita::detail
