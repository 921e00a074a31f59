#pragma once

// Computing takes no virtual time, so a stress test that works until a timer fires would do far
// more work than on Linux. With machine_settings::has_work_time, a long stretch of work therefore
// takes time. It is measured in events, which every run counts alike: system calls, clock reads and
// rounds of loops.
namespace partita::guest {

/// Counts the events, and returns the time that they take. That is 0 for a short stretch of work.
long time_of_work(long events);
/// Call when all threads have waited for this long. A long wait ends the stretch.
void count_rest(long time);
/// While the body of a test is awaited, work takes no time: a runner's start is no stress test.
void suspend_work_time(bool is_suspended);

}  // namespace partita::guest
