// The program's signals. The real kernel never sees their handlers or masks.

#include <bit>
#include <utility>

#include "kernel.hpp"

namespace partita::guest {
namespace {

constexpr std::uint64_t bit_of(int signal) { return std::uint64_t{1} << ((signal - 1) & 63); }
constexpr long default_handler = 0;
constexpr long ignoring_handler = 1;
constexpr std::uint64_t harmless =
    bit_of(SIGCHLD) | bit_of(SIGURG) | bit_of(SIGWINCH) | bit_of(SIGCONT);

/// On the program's stack during its handler.
struct signal_frame {
    long return_address;
    ucontext_t context;
    siginfo_t details;
};

bool is_on_signal_stack(const thread& self) {
    return as<std::size_t>(self.registers[REG_RSP] - as<long>(self.signal_stack.ss_sp)) <
           self.signal_stack.ss_size;
}

/// Moves pending signals from the process to the thread.
void claim_signals(thread& self, std::uint64_t signals) {
    self.pending |= self.owner->pending & signals;
    self.owner->pending &= ~signals;
}

long return_from_handler() {
    thread& self = this_thread();
    const auto& context = *as<const ucontext_t*>(self.registers[REG_RSP]);
    std::copy_n(as<const char*>(context.uc_mcontext.fpregs), self.vector_registers.size(),
                self.vector_registers.data());
    std::copy_n(context.uc_mcontext.gregs, NGREG, self.registers.begin());
    self.mask = context.uc_sigmask.__val[0];
    return self.registers[REG_RAX];
}

long set_action(int signal, const signal_action* action, signal_action* old_action) {
    if (signal < 1 || signal > 64) return -EINVAL;
    if (action != nullptr && (signal == SIGKILL || signal == SIGSTOP)) return -EINVAL;
    signal_action& entry = this_process().actions[as<std::size_t>(signal)];
    const signal_action previous = entry;
    if (action != nullptr) entry = *action;
    if (old_action != nullptr) *old_action = previous;
    return 0;
}

long set_mask(int mode, const std::uint64_t* mask, std::uint64_t* old_mask) {
    const std::uint64_t previous = this_thread().mask;
    if (mask != nullptr) {
        const std::uint64_t bits = *mask;
        if (mode < SIG_BLOCK || mode > SIG_SETMASK) return -EINVAL;
        this_thread().mask = mode == SIG_BLOCK     ? previous | bits
                             : mode == SIG_UNBLOCK ? previous & ~bits
                                                   : bits;
    }
    if (old_mask != nullptr) *old_mask = previous;
    return 0;
}

long set_signal_stack(const stack_t* stack, stack_t* old_stack) {
    stack_t previous = this_thread().signal_stack;
    if (is_on_signal_stack(this_thread())) previous.ss_flags = SS_ONSTACK;
    if (stack != nullptr)
        this_thread().signal_stack = stack->ss_flags == SS_DISABLE ? thread{}.signal_stack : *stack;
    if (old_stack != nullptr) *old_stack = previous;
    return 0;
}

long wait_for_signal(const std::uint64_t* signals, siginfo_t* details, const timespec* timeout) {
    thread& self = this_thread();
    self.awaited = *signals;
    claim_signals(self, self.awaited);
    if ((self.pending & self.awaited) == 0) return wait_until(deadline_after(timeout), -EAGAIN);
    const int signal = std::countr_zero(self.pending & self.awaited) + 1;
    const siginfo_t result = take_signal(self, signal);
    if (details != nullptr) *details = result;
    return signal;
}

void check_signal(int signal) {
    if (signal < 0 || signal > 64) fail_call(EINVAL);
    if (signal == SIGSTOP) refuse("is not simulated with SIGSTOP", SYS_kill);
}

long signal_thread(int id, int signal) {
    check_signal(signal);
    if (!state().threads.contains(id)) return -ESRCH;
    if (signal != 0) raise_in(state().threads[id], signal);
    return 0;
}

long signal_processes(int target, int signal) {
    check_signal(signal);
    if (target == 0) target = -this_process().group;
    long result = -ESRCH;
    for (auto& [id, each] : state().processes) {
        if (target == -1 ? id == this_process().id : id != target && -each.group != target)
            continue;
        if (signal != 0) raise_in(each, signal).si_pid = this_process().id;
        result = 0;
    }
    return result;
}

}  // namespace

void raise_in(thread& target, int signal) {
    target.pending |= bit_of(signal);
    target.waits = false;
}

siginfo_t& raise_in(process& target, int signal) {
    const auto receiver = std::ranges::find_if(state().threads, [&](const auto& it) {
        const thread& each = it.second;
        return each.owner == &target && !each.exited &&
               ((~each.mask | bit_of(SIGKILL) | each.awaited) & bit_of(signal)) != 0;
    });
    if (receiver != state().threads.end()) {
        raise_in(receiver->second, signal);
    } else {
        target.pending |= bit_of(signal);
    }
    return target.signal_details[signal] = {};
}

siginfo_t take_signal(thread& self, int signal) {
    self.pending &= ~bit_of(signal);
    siginfo_t details{};
    details.si_code = SI_TKILL;
    details.si_pid = self.owner->id;
    if (const auto entry = self.owner->signal_details.extract(signal)) details = entry.mapped();
    details.si_signo = signal;
    return details;
}

void mask_during_call(const std::uint64_t* mask) {
    thread& self = this_thread();
    if (mask != nullptr && !self.is_retry) self.mask_after_call = std::exchange(self.mask, *mask);
}

int next_signal(thread& self) {
    self.mask &= ~bit_of(SIGKILL);
    claim_signals(self, ~self.mask);
    while ((self.pending & ~self.mask) != 0) {
        const int signal = std::countr_zero(self.pending & ~self.mask) + 1;
        const long handler = self.owner->actions[as<std::size_t>(signal)].handler;
        if (handler != ignoring_handler &&
            (handler != default_handler || (harmless & bit_of(signal)) == 0))
            return signal;
        self.pending &= ~bit_of(signal);
    }
    return 0;
}

void deliver_signal(thread& self, const siginfo_t& details) {
    const int signal = details.si_signo;
    signal_action& action = self.owner->actions[as<std::size_t>(signal)];
    if (action.handler == default_handler || action.handler == ignoring_handler ||
        (self.mask & bit_of(signal)) != 0)
        return end_process(signal);

    constexpr long red_zone = 128;
    long top = self.registers[REG_RSP] - red_zone;
    if ((action.flags & SA_ONSTACK) != 0 && self.signal_stack.ss_size != 0 &&
        !is_on_signal_stack(self))
        top = as<long>(self.signal_stack.ss_sp) + as<long>(self.signal_stack.ss_size);
    const long vectors = (top - std::ssize(self.vector_registers)) & -64;
    std::ranges::copy(self.vector_registers, as<char*>(vectors));
    auto& frame = *as<signal_frame*>(((vectors - long{sizeof(signal_frame)}) & -16) - 8);
    frame = {action.restorer, {}, details};
    frame.context.uc_stack = self.signal_stack;
    frame.context.uc_mcontext.fpregs = as<fpregset_t>(vectors);
    frame.context.uc_sigmask.__val[0] = std::exchange(self.mask_after_call, {}).value_or(self.mask);
    std::ranges::copy(self.registers, frame.context.uc_mcontext.gregs);

    self.mask |= action.mask | ((action.flags & SA_NODEFER) != 0 ? 0 : bit_of(signal));
    self.registers[REG_RIP] = action.handler;
    self.registers[REG_RSP] = as<long>(&frame);
    self.registers[REG_RDI] = signal;
    self.registers[REG_RSI] = as<long>(&frame.details);
    self.registers[REG_RDX] = as<long>(&frame.context);
    if ((action.flags & SA_RESETHAND) != 0) action = {};
}

void add_signal_calls() {
    on(SYS_rt_sigaction, set_action);
    on(SYS_rt_sigprocmask, set_mask);
    on(SYS_rt_sigreturn, return_from_handler);
    on(SYS_rt_sigtimedwait, wait_for_signal);
    on(SYS_sigaltstack, set_signal_stack);
    on(SYS_rt_sigpending, [](std::uint64_t* signals) {
        *signals = this_thread().pending | this_process().pending;
        return 0;
    });
    on(SYS_rt_sigsuspend, [](const std::uint64_t* mask) {
        mask_during_call(mask);
        return wait_until(never, 0);
    });
    on(SYS_pause, [] { return wait_until(never, 0); });
    on(SYS_kill, signal_processes);
    on(SYS_tkill, signal_thread);
    on(SYS_tgkill, [](int, int id, int signal) { return signal_thread(id, signal); });
}

}  // namespace partita::guest
