#pragma once

#include "../tasks/process.hpp"

// Describes what threads wait for, in the words of a report.
namespace partita::guest {

/// Sends a `thread_wait` record for each thread of the job, and its goroutines. Changes nothing.
void report_waits(unsigned job);
/// Answers `halt_machine`.
[[noreturn]] void halt_with_waits();

/// Call when the current thread has blocked in futex. Reports a `mutex_cycle` if it has closed one.
void check_mutex_cycle(const thread&);

}  // namespace partita::guest
