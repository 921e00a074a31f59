#pragma once

#include <string_view>

#include <protocol/thread_records.hpp>

#include "../tasks/process.hpp"

// Watches instructions with breakpoints, if the processor has single steps. To continue, a thread
// gets the instruction back for one step. Unless the thread stalls or is paused there, none of this
// is a trap for the scheduler, so a trial is the same with any set of breakpoints.
namespace partita::guest {

/// Handle records of the simulator.
void receive_code_points(std::string_view data);
void forget_code_points();

/// Adds the breakpoints that the current thread's memory lacks. Call before it continues.
void plant_breakpoints(thread&);

enum class trap_outcome {
    of_program,  ///< the signal is not due to a breakpoint
    continues,   ///< the thread continues with the registers in the context
    schedules,   ///< the same registers must be saved, and the scheduler must run
};
/// Call first for each real signal of the current thread.
trap_outcome handle_breakpoint(thread&, const siginfo_t&, ucontext_t&);
/// Call after the scheduler has put the thread's registers into the context.
void leave_breakpoint(thread&, register_word* registers);
/// Call after the registers of a `schedules` outcome have been saved.
void apply_breakpoint(thread&);

/// The instruction at this address of the current thread; all zero if it is not watched,
/// or spares the thread.
protocol::code_point code_point_at(long address);

}  // namespace partita::guest
