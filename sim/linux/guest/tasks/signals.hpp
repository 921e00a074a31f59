#pragma once

#include "process.hpp"

// The programs' signals. The real kernel never sees their handlers or masks.
namespace partita::guest {

/// Details with the current process as the sender.
siginfo_t signal_from_caller(int signal, int code = SI_USER);
/// Details without a sender.
siginfo_t signal_from_kernel(int signal);

/// Both return -EAGAIN if too many real-time signals are queued.
long send_signal(thread&, const siginfo_t&);
long send_signal(process&, const siginfo_t&);
/// Sends SIGPIPE, SIGXFSZ or another consequence of its call to the current thread.
void signal_caller(int signal);

/// Removes the first pending signal of the set, if there is one.
std::optional<siginfo_t> take_signal(thread&, signal_set);
/// Returns the signal on which the thread must act next, or 0. Discards ignored signals.
int next_signal(thread&);
/// Whether the signal runs a handler of the program.
bool has_handler(const process&, int signal);
/// Sets the action, and discards pending signals that it ignores.
void set_action(process&, int signal, const signal_action&);
/// Sets the mask of the current thread, and passes signals that it blocks on to other threads.
void set_mask(signal_set);
/// Sets the mask until the current call ends.
void mask_during_call(signal_set);

/// Enters the program's handler, or stops or ends the process.
void deliver_signal(thread&, const siginfo_t&);
/// The same for a fault of the thread, which cannot be blocked or ignored.
void deliver_fault(thread&, const siginfo_t&);
/// rt_sigreturn. Returns the restored result register.
long return_from_handler();
bool is_on_signal_stack(const thread&);

}  // namespace partita::guest
