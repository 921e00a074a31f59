#include "signals.hpp"

#include <algorithm>
#include <bit>

#include <processor/guest.hpp>

#include "lifecycle.hpp"
#include "scheduler.hpp"

namespace partita::guest {
namespace {

constexpr long default_handler = 0;
constexpr long ignoring_handler = 1;
constexpr int first_real_time_signal = 32;
constexpr signal_set unblockable = signal_bit(SIGKILL) | signal_bit(SIGSTOP);
constexpr signal_set ignored_by_default =
    signal_bit(SIGCHLD) | signal_bit(SIGURG) | signal_bit(SIGWINCH) | signal_bit(SIGCONT);
constexpr signal_set stopping =
    signal_bit(SIGSTOP) | signal_bit(SIGTSTP) | signal_bit(SIGTTIN) | signal_bit(SIGTTOU);

const signal_action& action_of(const process& owner, int signal) {
    return owner.actions[as<std::size_t>(signal)];
}

/// Process 1 gets only the signals for which it has a handler; see pid_namespaces(7).
bool is_ignored(const process& owner, int signal) {
    const long handler = action_of(owner, signal).handler;
    const signal_set harmless = owner.id == init_id ? ~unblockable : ignored_by_default;
    return handler == ignoring_handler ||
           (handler == default_handler && has(harmless, signal_bit(signal)));
}

/// Only a sender outside the container can kill or stop its process 1.
bool is_immune(const process& target, const siginfo_t& details) {
    return target.id == init_id && details.si_pid != 0 &&
           has(unblockable, signal_bit(details.si_signo));
}

void discard(pending_signals& pending, signal_set signals) {
    if (!has(pending.set, signals)) return;
    pending.set &= ~signals;
    std::erase_if(pending.queue,
                  [&](const siginfo_t& it) { return has(signals, signal_bit(it.si_signo)); });
}

void discard_everywhere(process& owner, signal_set signals) {
    discard(owner.pending, signals);
    for (thread* const each : owner.threads) discard(each->pending, signals);
}

int lowest_signal(signal_set signals) {
    return has(signals, signal_bit(SIGKILL)) ? SIGKILL : std::countr_zero(signals) + 1;
}

bool wants(const thread& target, signal_set signals) {
    return has(signals, ~target.mask | target.awaited);
}

/// Selects a thread for each pending signal of the process, the oldest that accepts it.
void choose_receivers(process& owner, signal_set signals) {
    for (thread* const each : owner.threads) {
        if (signals == 0) return;
        if (!wants(*each, signals)) continue;
        signals &= each->mask & ~each->awaited;
        each->takes_shared_signals = true;
        wake(*each);
    }
}

/// Applies what a signal does as soon as it is sent, and queues it. `receiver` is the thread whose
/// mask decides whether an ignored signal is dropped.
long enqueue(pending_signals& pending, const thread& receiver, const siginfo_t& details) {
    process& owner = *receiver.owner;
    const int signal = details.si_signo;
    const signal_set bit = signal_bit(signal);
    if (has(stopping, bit)) discard_everywhere(owner, signal_bit(SIGCONT));
    if (signal == SIGCONT) {
        discard_everywhere(owner, stopping);
        continue_process(owner);
    }
    if (signal == SIGABRT && owner.id == init_id && details.si_pid == init_id)
        owner.has_ignored_abort = true;
    if (is_ignored(owner, signal) && !has(receiver.mask | receiver.awaited, bit)) return 0;
    if (has(pending.set, bit) && signal < first_real_time_signal) return 0;
    if (signal >= first_real_time_signal &&
        pending.queue.size() >= owner.limits[RLIMIT_SIGPENDING].rlim_cur)
        return -EAGAIN;
    pending.set |= bit;
    pending.queue.push_back(details);
    owner.signal_arrivals.wake();
    return 0;
}

/// No thread may run the program any further, so each gets the signal.
long kill_process(process& target, const siginfo_t& details) {
    target.is_stopped = false;
    for (thread* const each : target.threads) {
        enqueue(each->pending, *each, details);
        unpark(*each);
        wake(*each);
    }
    return 0;
}

long push_frame(thread& self, const signal_action& action, const siginfo_t& details) {
    long top = self.registers[processor::stack_register] - processor::red_zone_bytes;
    signal_context context{self.signal_stack, self.mask_after_call.value_or(self.mask)};
    if (is_on_signal_stack(self)) {
        context.stack.ss_flags = SS_ONSTACK;
    } else if (has(action.flags, SA_ONSTACK) && self.signal_stack.ss_size != 0) {
        top = as<long>(self.signal_stack.ss_sp) + as<long>(self.signal_stack.ss_size);
    }
    return push_signal_frame(self, top, action, details, context);
}

}  // namespace

siginfo_t signal_from_kernel(int signal) {
    siginfo_t details{};
    details.si_signo = signal;
    details.si_code = SI_KERNEL;
    return details;
}

siginfo_t signal_from_caller(int signal, int code) {
    siginfo_t details = signal_from_kernel(signal);
    details.si_code = code;
    details.si_pid = this_process().id;
    details.si_uid = this_process().credentials.user.real;
    return details;
}

long send_signal(thread& target, const siginfo_t& details) {
    if (is_immune(*target.owner, details)) return 0;
    if (details.si_signo == SIGKILL) return kill_process(*target.owner, details);
    TRY(enqueue(target.pending, target, details));
    if (wants(target, target.pending.set)) wake(target);
    return 0;
}

long send_signal(process& target, const siginfo_t& details) {
    if (target.threads.empty() || is_immune(target, details)) return 0;
    if (details.si_signo == SIGKILL) return kill_process(target, details);
    if (details.si_signo == SIGSTOP) {
        discard_everywhere(target, signal_bit(SIGCONT));
        if (!target.is_stopped) stop_process(target, SIGSTOP);
        return 0;
    }
    TRY(enqueue(target.pending, *target.threads.front(), details));
    choose_receivers(target, target.pending.set & signal_bit(details.si_signo));
    return 0;
}

void signal_caller(int signal) { send_signal(this_thread(), signal_from_caller(signal)); }

std::optional<siginfo_t> take_signal(thread& self, signal_set signals) {
    pending_signals& pending = has(self.pending.set, signals) ? self.pending : self.owner->pending;
    if (!has(pending.set, signals)) return std::nullopt;
    const int signal = lowest_signal(pending.set & signals);
    GUEST_ASSERT(signal <= signal_max);
    const auto is_match = [&](const siginfo_t& it) { return it.si_signo == signal; };
    const auto first = std::ranges::find_if(pending.queue, is_match);
    const siginfo_t details = *first;
    pending.queue.erase(first);
    if (std::ranges::none_of(pending.queue, is_match)) pending.set &= ~signal_bit(signal);
    return details;
}

int next_signal(thread& self) {
    for (;;) {
        const signal_set shared = self.takes_shared_signals ? self.owner->pending.set : 0;
        const signal_set ready = (self.pending.set | shared) & ~self.mask;
        if (ready == 0) {
            self.takes_shared_signals = false;
            return 0;
        }
        const int signal = lowest_signal(ready);
        if (!is_ignored(*self.owner, signal)) return signal;
        take_signal(self, signal_bit(signal));
    }
}

bool has_handler(const process& owner, int signal) {
    const long handler = action_of(owner, signal).handler;
    return handler != default_handler && handler != ignoring_handler;
}

void set_action(process& owner, int signal, const signal_action& action) {
    owner.actions[as<std::size_t>(signal)] = action;
    owner.actions[as<std::size_t>(signal)].mask &= ~unblockable;
    if (is_ignored(owner, signal)) discard_everywhere(owner, signal_bit(signal));
}

void set_mask(signal_set mask) {
    thread& self = this_thread();
    const signal_set newly_blocked = mask & ~self.mask;
    self.mask = mask & ~unblockable;
    // A handler that recovers unblocks its signal, by its return or by a jump.
    if (self.handled_fault != 0 && !has(mask, signal_bit(self.handled_fault)))
        self.handled_fault = 0;
    if (self.takes_shared_signals)
        choose_receivers(*self.owner, self.owner->pending.set & newly_blocked);
    self.takes_shared_signals = true;
}

void mask_during_call(signal_set mask) {
    thread& self = this_thread();
    if (self.call.is_retry) return;
    self.mask_after_call = self.mask;
    set_mask(mask);
}

void deliver_signal(thread& self, const siginfo_t& details) {
    process& owner = *self.owner;
    const int signal = details.si_signo;
    if (!has_handler(owner, signal)) {
        if (!has(stopping, signal_bit(signal))) return exit_process(signal);
        if (signal == SIGSTOP || !is_orphaned(owner.group)) stop_process(owner, signal);
        return;
    }
    const signal_action action = action_of(owner, signal);
    if (push_frame(self, action, details) < 0) {
        if (signal == SIGSEGV) return exit_process(SIGSEGV);
        return deliver_fault(self, signal_from_kernel(SIGSEGV));
    }
    self.mask_after_call.reset();
    set_mask(self.mask | action.mask | (has(action.flags, SA_NODEFER) ? 0 : signal_bit(signal)));
    if (has(action.flags, SA_RESETHAND))
        owner.actions[as<std::size_t>(signal)].handler = default_handler;
}

void deliver_fault(thread& self, const siginfo_t& details) {
    const int signal = details.si_signo;
    // abort() falls back on an instruction that traps. Only the simulator sees this status, and it
    // must not take the deliberate end for a memory error.
    if (self.owner->has_ignored_abort && (details.si_code == SI_KERNEL || signal == SIGTRAP))
        return exit_process(SIGABRT);
    if (!has_handler(*self.owner, signal) || has(self.mask, signal_bit(signal)))
        return exit_process(signal);
    // The delivery resets this unless it blocks the signal; a jump would go unnoticed otherwise.
    if (signal == SIGSEGV || signal == SIGBUS) self.handled_fault = signal;
    deliver_signal(self, details);
}

long return_from_handler() {
    thread& self = this_thread();
    if (auto mask = pop_signal_frame(self); mask.ok()) {
        set_mask(*mask);
    } else {
        exit_process(SIGSEGV);
    }
    return self.registers[processor::result_register];
}

bool is_on_signal_stack(const thread& self) {
    return as<std::size_t>(self.registers[processor::stack_register] -
                           as<long>(self.signal_stack.ss_sp)) < self.signal_stack.ss_size;
}

}  // namespace partita::guest
