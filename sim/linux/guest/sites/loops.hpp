#pragma once

#include <span>

#include <protocol/thread_records.hpp>

#include "../tasks/process.hpp"

// Loops without system calls. A real timer finds one, which ends the trial. The trial then runs
// again with a site in the loop, at which the thread is paused; that part needs no real time.
namespace partita::guest {

// ---- at the site of a loop ----

enum class spin_outcome {
    continues,
    pauses,  ///< call pause_in_loop() once the registers are saved
    rests,   ///< the loop may be finite, so the site is ignored until the next trap
};
/// Whether the site pauses only threads with higher numbers.
bool spares(const protocol::code_point&, const thread&);
spin_outcome visit_loop(thread&, const protocol::code_point&, const ucontext_t&);
void pause_in_loop(thread&);
/// Call before the thread continues without the scheduler or from a site. Returns whether its next
/// instruction must be a single step. `has_stepped`: its last one was.
bool trace_turn(thread&, long address, bool has_stepped);
/// Call for each system call or fault of the thread.
void leave_loop(thread&);
/// Records that a thread may have changed memory, so that each loop needs another turn.
void count_memory_change();

/// A hash of the general registers and the top of the stack.
std::uint64_t state_of(const ucontext_t&);
/// Whether anything could still change the memory that the thread reads. `has_changed_memory`:
/// the thread may have done so itself, without count_memory_change().
bool may_be_released(const thread&, bool has_changed_memory);
/// Whether a stall or a slow disk holds up another thread of its process.
bool has_held_sibling(const thread&);
/// Ends the trial. `registers` are those of the current thread in its loop.
[[noreturn]] void report_loop(std::span<const register_word> registers, protocol::loop_found);

// ---- finding a loop, which each processor does in its own way ----

inline constexpr long tick_interval = 20 * millisecond;

/// Whether the program would notice a single step over the instruction, or it is not its own.
bool notices_step(long address);

/// Call for each real SIGPROF that has interrupted the program's own code.
void on_tick(ucontext_t&);
/// Call first for each other real signal. Returns true if it was only a step of the search.
bool handle_probe_step(const siginfo_t&, ucontext_t&);
/// Call for each system call that arrives without a signal.
void end_probe();

}  // namespace partita::guest
