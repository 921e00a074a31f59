#pragma once

#include <signal.h>

#include <span>

#include "../guest/base/result.hpp"
#include "../guest/tasks/process.hpp"

// What the guest kernel needs of a processor. Its folder `guest` also has the functions of
// memory/call_stubs.hpp, sites/breakpoints.hpp and the second part of sites/loops.hpp, and the
// assembly code below base/.
namespace partita::guest {

// ---- between the guest kernel and a program ----

/// The stack of the guest kernel. Nothing on it survives a return to the program.
std::span<char> kernel_stack();

/// Call once. `first_stack` is the stack pointer with which the real process began.
void prepare_processor(const long* first_stack);
/// AT_HWCAP for programs; 0 if they get none.
long offered_capabilities();

/// Those of a real signal. They apply when the thread continues with the context.
register_word* registers_in(ucontext_t&);
const register_word* registers_in(const ucontext_t&);
std::span<char> vectors_in(const ucontext_t&);
/// With which each program starts. The context is that of the first real signal.
std::span<const char> first_vectors_in(const ucontext_t&);
void save_registers(thread&, const ucontext_t&);
/// For a real SIGSYS: undoes what Linux has done to the saved registers since the call.
void restore_call(thread&, const siginfo_t&);

/// Returns the address for call_stubs. The code there saves the registers in the thread that last
/// went to continue_thread(), and calls `handler`.
long direct_entry(void (*handler)());

/// Continues in the program, with the thread's vector registers and thread pointer.
[[noreturn]] void continue_thread(thread&, const register_word* registers);
/// Does the same as a return from the real signal handler.
[[noreturn]] void continue_context(const ucontext_t&);

// ---- the signal handlers of programs ----

/// What a handler finds in its context, apart from the registers.
struct signal_context {
    stack_t stack{};
    signal_set mask = 0;
};
/// Saves the thread's state below `top`, and makes it continue in the handler.
long push_signal_frame(thread&, long top, const signal_action&, const siginfo_t&,
                       const signal_context&);
/// Restores the state from the frame at the thread's stack pointer, and returns its mask.
result<signal_set> pop_signal_frame(thread&);

// ---- instructions ----

/// If the real signal is due to a read of the processor's counter, executes that with the saved
/// registers and one cycle per virtual nanosecond, and returns true.
bool emulate_counter(thread&, const siginfo_t&);
/// The same for the other instructions of sites/uncontrolled.hpp, with the context's registers.
bool emulate_uncontrolled(const siginfo_t&, ucontext_t&);
/// Call when a program has mapped the code of a file, with this protection.
void adapt_library(std::string_view path, std::string_view code, int protection);
/// Call after a change of the instruction at this address.
void flush_code(long address);

/// The instruction whose breakpoint may have caused the real signal, or 0.
long breakpoint_address(const siginfo_t&, const ucontext_t&);
/// Whether a real SIGTRAP follows the next instruction.
bool has_single_step(const register_word*);
void begin_single_step(register_word*);
/// Removes all signs of a step, at the next real signal.
void end_single_step(const siginfo_t&, register_word*);

/// Registers the system calls that only this processor has.
void add_processor_calls();

}  // namespace partita::guest
