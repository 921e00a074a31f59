// The calls that send, mask and wait for signals.

#include <charconv>

#include "../files/descriptor_table.hpp"
#include "../files/event_files.hpp"
#include "../tasks/gaps.hpp"
#include "../tasks/lifecycle.hpp"
#include "../tasks/signals.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

long change_action(int signal, user<signal_action> action, user<signal_action> old_action,
                   std::size_t mask_size) {
    if (signal < 1 || signal > signal_max || mask_size != sizeof(signal_set)) return -EINVAL;
    const signal_action previous = this_process().actions[as<std::size_t>(signal)];
    if (!action.is_null()) {
        if (signal == SIGKILL || signal == SIGSTOP) return -EINVAL;
        set_action(this_process(), signal, TRY(action.read()));
    }
    return old_action.write_if_set(previous);
}

long change_mask(int mode, user<signal_set> mask, user<signal_set> old_mask, std::size_t size) {
    if (size != sizeof(signal_set)) return -EINVAL;
    const signal_set previous = this_thread().mask;
    if (!mask.is_null()) {
        const signal_set bits = TRY(mask.read());
        if (mode < SIG_BLOCK || mode > SIG_SETMASK) return -EINVAL;
        set_mask(mode == SIG_BLOCK     ? previous | bits
                 : mode == SIG_UNBLOCK ? previous & ~bits
                                       : bits);
    }
    return old_mask.write_if_set(previous);
}

long change_signal_stack(user<stack_t> stack, user<stack_t> old_stack) {
    constexpr std::size_t stack_bytes_min = 2048;
    constexpr int disarms = as<int>(1U << 31);  // SS_AUTODISARM
    thread& self = this_thread();
    stack_t previous = self.signal_stack;
    if (is_on_signal_stack(self)) previous.ss_flags = SS_ONSTACK;
    if (!stack.is_null()) {
        stack_t next = TRY(stack.read());
        if (previous.ss_flags == SS_ONSTACK) return -EPERM;
        const int mode = next.ss_flags & ~disarms;
        if (mode != 0 && mode != SS_DISABLE && mode != SS_ONSTACK) return -EINVAL;
        if (mode != SS_DISABLE && next.ss_size < stack_bytes_min) return -ENOMEM;
        if (has(next.ss_flags, disarms)) return missing("SS_AUTODISARM", -EINVAL);
        next.ss_flags = 0;
        self.signal_stack = mode == SS_DISABLE ? stack_t{nullptr, SS_DISABLE, 0} : next;
    }
    return old_stack.write_if_set(previous);
}

long wait_for_signal(user<signal_set> signals, user<siginfo_t> details, user<timespec> timeout,
                     std::size_t size) {
    if (size != sizeof(signal_set)) return -EINVAL;
    thread& self = this_thread();
    const signal_set wanted = TRY(signals.read()) & ~(signal_bit(SIGKILL) | signal_bit(SIGSTOP));
    const long time = timeout.is_null() ? never : TRY(nanoseconds(TRY(timeout.read())));
    if (const std::optional<siginfo_t> signal = take_signal(self, wanted)) {
        TRY(details.write_if_set(*signal));
        return signal->si_signo;
    }
    self.awaited = wanted;
    return wait_until(deadline_after(time), -EAGAIN, interruption::always_fails);
}

long check_sending(const process& target, int signal) {
    if (signal < 0 || signal > signal_max) return -EINVAL;
    const process& self = this_process();
    const identity& sender = self.credentials.user;
    const identity& receiver = target.credentials.user;
    const auto matches = [&](unsigned id) { return id == receiver.real || id == receiver.saved; };
    return self.credentials.can(CAP_KILL) || matches(sender.real) || matches(sender.effective) ||
                   (signal == SIGCONT && self.session == target.session)
               ? 0
               : -EPERM;
}

long signal_process(int id, const siginfo_t& details) {
    // The first process of a machine has no handlers here, so root's signals do nothing to it.
    process* target = find_process(id);
    if (id == init_id && target == nullptr)
        return this_process().credentials.can(CAP_KILL) ? 0 : -EPERM;
    if (const thread* const member = find_thread(id)) target = member->owner;
    if (target == nullptr) return -ESRCH;
    TRY(check_sending(*target, details.si_signo));
    return details.si_signo == 0 ? 0 : send_signal(*target, details);
}

long signal_processes(int target, int signal) {
    const siginfo_t details = signal_from_caller(signal);
    if (target > 0) return signal_process(target, details);
    const process& self = this_process();
    const long group = target == 0 ? self.group : -long{target};
    long outcome = -ESRCH;
    for (const auto& [id, each] : all_processes()) {
        if (target == -1 ? id == self.id || id == init_id : each.group != group) continue;
        const long status = signal_process(id, details);
        if (outcome != 0) outcome = status;
    }
    return outcome;
}

/// `process_id` 0 accepts a thread of any process.
long signal_thread(int process_id, int id, const siginfo_t& details) {
    if (id <= 0 || process_id < 0) return -EINVAL;
    thread* const target = find_thread(id);
    if (target == nullptr || (process_id != 0 && target->owner->id != process_id)) return -ESRCH;
    TRY(check_sending(*target->owner, details.si_signo));
    return details.si_signo == 0 ? 0 : send_signal(*target, details);
}

/// Reads the details of sigqueue. Only for itself may a program claim the codes of the kernel.
result<siginfo_t> read_details(user<siginfo_t> source, int signal, int receiver) {
    siginfo_t details = TRY(source.read());
    details.si_signo = signal;
    if ((details.si_code >= 0 || details.si_code == SI_TKILL) && receiver != this_thread().id)
        return -EPERM;
    return details;
}

/// The process of a pidfd, or of a descriptor of /proc/PID.
long process_id_of(description& target) {
    if (const process_file* const file = as_kind<process_file>(target)) return file->id;
    constexpr std::string_view prefix = "/proc/";
    const std::string path = target.link_text();
    const char* const end = path.data() + path.size();
    int id = 0;
    const bool is_process = path.starts_with(prefix) &&
                            std::from_chars(path.data() + prefix.size(), end, id).ptr == end;
    return is_process && id > 0 ? id : -EBADF;
}

}  // namespace

void add_signal_calls() {
    on(SYS_rt_sigaction, change_action);
    on(SYS_rt_sigprocmask, change_mask);
    on(SYS_rt_sigreturn, return_from_handler);
    on(SYS_rt_sigtimedwait, wait_for_signal);
    on(SYS_sigaltstack, change_signal_stack);
    on(SYS_rt_sigpending, [](user<signal_set> signals) {
        const thread& self = this_thread();
        return signals.write((self.pending.set | self.owner->pending.set) & self.mask);
    });
    on(SYS_rt_sigsuspend, [](user<signal_set> mask, std::size_t size) -> long {
        if (size != sizeof(signal_set)) return -EINVAL;
        mask_during_call(TRY(mask.read()));
        return wait_until(never, 0);
    });
    on(SYS_pause, [] { return wait_until(never, 0); });
    on(SYS_kill, signal_processes);
    on(SYS_tkill, [](int id, int signal) {
        return signal_thread(0, id, signal_from_caller(signal, SI_TKILL));
    });
    on(SYS_tgkill, [](int process_id, int id, int signal) {
        return process_id == 0
                   ? -EINVAL
                   : signal_thread(process_id, id, signal_from_caller(signal, SI_TKILL));
    });
    on(SYS_rt_sigqueueinfo, [](int id, int signal, user<siginfo_t> details) -> long {
        return signal_process(id, TRY(read_details(details, signal, id)));
    });
    on(SYS_rt_tgsigqueueinfo,
       [](int process_id, int id, int signal, user<siginfo_t> details) -> long {
           return signal_thread(process_id, id, TRY(read_details(details, signal, id)));
       });
    on(SYS_pidfd_send_signal,
       [](int number, int signal, user<siginfo_t> details, int flags) -> long {
           if (flags != 0) return -EINVAL;
           const int id = as<int>(TRY(process_id_of(*TRY(description_of(number)))));
           return signal_process(id, details.is_null() ? signal_from_caller(signal)
                                                       : TRY(read_details(details, signal, id)));
       });
}

}  // namespace partita::guest
