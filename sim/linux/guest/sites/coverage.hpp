#pragma once

#include "../tasks/process.hpp"

// Reports the first entry of each point of code, by a breakpoint that is then removed. These
// breakpoints lie on top of those of sites, which read and write the bytes below them. So a site
// has the same visits with and without coverage.
namespace partita::guest {

using processor::breakpoint_byte;

void start_coverage();
/// Brings the current thread's memory up to date. Call before it continues.
void plant_coverage();
/// Call first for each real signal of the current thread. Returns true if the signal was due to
/// such a breakpoint, and the thread continues with the registers in the context.
bool handle_coverage(const siginfo_t&, ucontext_t&);

/// The current thread's code as it would be without coverage; -1 if it cannot be read.
int byte_at(long address);
void write_code(long address, std::uint8_t byte);

}  // namespace partita::guest
