#pragma once

#include <protocol/machine_records.hpp>

#include "process.hpp"

// Runs the node's threads one at a time, in the order in which they became runnable.
namespace partita::guest {

/// Null between two threads.
thread* current_thread();

/// Makes a waiting thread runnable. No effect in another phase.
void wake(thread&);
/// Lets the current thread wait for its waiters and the deadline of its call.
void suspend(thread&);
/// Removes the waiters and the alarm of an earlier wait.
void clear_wait(thread&);
/// Takes the thread off the run queue, in the phase `stopped` or `exited`.
void park(thread&, thread::phase);
/// Makes a stopped thread runnable.
void unpark(thread&);

/// Keeps the thread from continuing for this much longer. A call that has begun is completed.
void hold(thread&, long time);
/// Lets the current thread wait if it is held. Returns whether it is.
bool wait_if_held(thread&);

/// Lets the other runnable threads run before the current one continues in the program.
void yield();
/// Counts a trap of the current thread, and yields at the end of its slice.
void count_trap(bool uses_slice);
/// Makes the next runnable thread current. While there is none, the simulator runs.
void switch_thread();

/// Lets the worker do its next step in the middle of the current thread's turn. Requires: both
/// belong to one process, and the worker is waiting.
void run_worker(thread&);
/// Does the same for the first runnable worker of the current process. Returns false without one.
bool run_woken_worker();

/// Calls the function once before any thread continues. Unlike a record's receiver, it may ask()
/// and use the functions of system calls: it runs as a thread of root that never waits.
void run_as_root_soon(void (*work)());
/// Calls the function whenever all threads wait. It must not wake one.
void set_idle_check(void (*check)());

/// Lets the time of a clock read pass for the current thread.
void count_clock_read();
/// Makes the next clock read of the node take this much longer, in place of a computation.
void defer_work_time(long time);
/// Whether the next clock read will do so. It must then be a trap.
bool has_deferred_work_time();
/// Records that the current thread found nothing to do. A repeated empty poll has the weight 512.
void count_polling(long weight);
/// Pauses the thread if it polls in a loop, which would otherwise stop virtual time.
void pause_if_polling(thread&);
/// Pauses the current thread for at most this long. Activity of the node ends the pause.
void pause_for(thread&, long time);
/// Call when the thread runs again. Counts a pause as its processor time.
void end_pause(thread&);

// ---- real processes ----

/// Returns a carrier for a new address space. With `copies_memory` it is a copy of this real
/// process as it is after the current call; otherwise its memory is arbitrary.
std::shared_ptr<carrier> new_carrier(bool copies_memory);
/// Creates the copy that new_carrier() has promised, if there is one. In the copy, it returns when
/// one of its threads is current. Call while the stack owns nothing on the heap.
void complete_fork();
/// Whether its threads run in this real process.
bool is_carried_here(const process&);
/// Lets the carrier of the current thread run. Returns when this real process has the turn again.
/// Call while the stack owns nothing on the heap.
void pass_turn();
/// Whether the node has more real processes than this one.
bool has_other_carriers();
/// Forks each real process. The children have one copy of the heap, and return nothing. The child
/// of another process calls `prepare` when it first has the turn.
std::vector<protocol::forked_process> fork_all_carriers(void (*prepare)());

/// Begins the count of protocol::idle::wakeups again.
void forget_wakeups();

}  // namespace partita::guest
