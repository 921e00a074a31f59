#pragma once

#include "../tasks/process.hpp"

// Moves the processor between the guest kernel and a program, without the real kernel.
namespace partita::guest {

/// The stack of the guest kernel. Nothing on it survives a return to the program.
std::span<char> kernel_stack();

/// Call once. `first_stack` is the stack pointer with which the real process began.
void find_processor_features(const long* first_stack);

/// Returns the address for call_stubs. The code there saves the registers in the thread that last
/// went to continue_thread(), and calls `handler`.
long direct_entry(void (*handler)());

/// Continues in the program, with the thread's vector registers and thread pointer.
[[noreturn]] void continue_thread(thread&, const greg_t* registers);
/// Does the same as a return from the real signal handler.
[[noreturn]] void continue_context(const ucontext_t&);

}  // namespace partita::guest
