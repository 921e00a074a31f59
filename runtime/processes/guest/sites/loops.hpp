#pragma once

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
spin_outcome visit_loop(thread&, const protocol::code_point&, const ucontext_t&);
void pause_in_loop(thread&);

/// A hash of the general registers and the top of the stack.
std::uint64_t state_of(const ucontext_t&);
/// Whether anything could still change the memory that the thread reads.
bool may_be_released(const thread&);

// ---- finding a loop; see loop_probe.cpp ----

inline constexpr long tick_interval = 20 * millisecond;

/// Call for each real SIGPROF that has interrupted the program's own code.
void on_tick(ucontext_t&);
/// Call first for each other real signal. Returns true if it was only a step of the search.
bool handle_probe_step(const siginfo_t&, ucontext_t&);
/// Call for each system call that arrives without a signal.
void end_probe();

}  // namespace partita::guest
