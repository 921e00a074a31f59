#pragma once

// Describes what threads wait for, in the words of a report.
namespace partita::guest {

/// Sends a `thread_wait` record for each thread of the job. Changes nothing.
void report_waits(unsigned job);

}  // namespace partita::guest
