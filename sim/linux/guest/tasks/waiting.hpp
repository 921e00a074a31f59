#pragma once

#include "clock.hpp"
#include "wait_queue.hpp"

// How a system call waits. It watches the queues that may end its wait, and returns the result of
// wait_until(). When the thread wakes, the call runs again from its start with the same arguments;
// thread::call keeps what it needs from earlier attempts. A wake-up may be spurious.
namespace partita::guest {

/// What happens to a blocked call when a signal handler runs.
enum class interruption {
    fails,         ///< it returns -EINTR
    restarts,      ///< the same, but with SA_RESTART the program repeats it
    always_fails,  ///< it returns -EINTR, even after a stop without a handler; see signal(7)
};

/// Wakes the current thread, if its call blocks, when the queue reports one of these events.
void watch(wait_queue&, unsigned events = all_events);

/// Returns `blocked`, or `timeout_result` once the deadline has passed. Only the deadline of the
/// call's first attempt counts. A deadline of 0 never blocks, and counts as an empty poll.
long wait_until(long deadline, long timeout_result, interruption = interruption::fails);

/// The same for a wall time, which follows changes of the date.
long wait_until_date(long date, long timeout_result);

/// watch() and wait_until() without a deadline, for a call that SA_RESTART restarts.
long wait_for(wait_queue&);

/// Records that the node has made progress, so that no thread counts as polling in a loop.
void count_activity();
/// The same for the current thread alone, for example after it has read or written a file.
void count_own_progress();
/// Records that the node has changed a durable file, which takes longer than most calls.
void count_disk_change();

}  // namespace partita::guest
