// The calls that create, replace, end and wait for threads and processes.

#include <limits.h>
#include <linux/futex.h>
#include <sched.h>

#include <algorithm>

#include "../files/descriptor_table.hpp"
#include "../files/event_files.hpp"
#include "../memory/address_space.hpp"
#include "../memory/loader.hpp"
#include "../memory/sanitizers.hpp"
#include "../sites/go_tests.hpp"
#include "../sites/visits.hpp"
#include "../tasks/children.hpp"
#include "../tasks/gaps.hpp"
#include "../tasks/lifecycle.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/signals.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

// ---- clone ----

process& copy_process(process& parent, unsigned long flags) {
    process& child = add_process();
    child.parent = has(flags, CLONE_PARENT) ? parent.parent : parent.id;
    if (process* const holder = find_process(child.parent)) holder->children.push_back(child.id);
    child.parent_thread = has(flags, CLONE_PARENT) ? parent.parent_thread : this_thread().id;
    child.group = parent.group;
    child.session = parent.session;
    child.name = parent.name;
    child.executable = parent.executable;
    child.credentials = parent.credentials;
    child.limits = parent.limits;
    child.actions = parent.actions;
    // Linux 5.10 accepts a number that is no signal, and then sends nothing.
    child.exit_signal = (flags & CSIGNAL) <= signal_max ? as<int>(flags & CSIGNAL) : 0;
    child.is_dumpable = parent.is_dumpable;
    child.oom_score_adjustment = parent.oom_score_adjustment;
    child.settings = parent.settings;
    child.persona = parent.persona;
    child.has_no_new_privileges = parent.has_no_new_privileges;
    const bool shares_memory = has(flags, CLONE_VM);
    child.carrier = shares_memory ? parent.carrier : new_carrier(true);
    child.memory = shares_memory ? parent.memory : std::make_shared<address_space>(*parent.memory);
    child.descriptors = has(flags, CLONE_FILES)
                            ? parent.descriptors
                            : std::make_shared<descriptor_table>(*parent.descriptors);
    child.files = has(flags, CLONE_FS) ? parent.files : copy_of(*parent.files);
    join_job(child, parent.job);
    return child;
}

thread& copy_thread(const thread& parent, process& owner) {
    thread& child = add_thread(owner);
    child.name = parent.name;
    child.registers = parent.registers;
    child.registers[processor::result_register] = 0;
    child.vector_registers = parent.vector_registers;
    child.thread_pointer = parent.thread_pointer;
    child.nice = parent.nice;
    child.policy = parent.policy;
    child.priority = parent.priority;
    if (has(parent.policy, SCHED_RESET_ON_FORK)) {
        // Only real-time policies have a priority.
        child.policy = parent.priority != 0 ? SCHED_OTHER : parent.policy & ~SCHED_RESET_ON_FORK;
        child.priority = 0;
        child.nice = std::max(parent.nice, 0);
    }
    child.io_priority = parent.io_priority;
    child.affinity = parent.affinity;
    child.mask = parent.mask;
    child.takes_shared_signals = true;
    return child;
}

long check_clone_flags(unsigned long flags) {
    constexpr unsigned long namespaces = CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS |
                                         CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET;
    if (has(flags, namespaces)) return -EPERM;  // as in a container
    if ((has(flags, CLONE_THREAD) && (!has(flags, CLONE_SIGHAND) || has(flags, CLONE_PIDFD))) ||
        (has(flags, CLONE_SIGHAND) && !has(flags, CLONE_VM)))
        return -EINVAL;
    if (has(flags, CLONE_THREAD) && !(has(flags, CLONE_FILES) && has(flags, CLONE_FS)))
        return missing("a thread with descriptors or a directory of its own", -EINVAL);
    if (has(flags, CLONE_SIGHAND) && !has(flags, CLONE_THREAD))
        return missing("a process that shares signal handlers", -EINVAL);
    if (has(flags, CLONE_PIDFD)) TRY(check_free_descriptors());
    const process& self = this_process();
    const bool is_exempt = self.credentials.user.real == 0 ||
                           self.credentials.can(CAP_SYS_RESOURCE) ||
                           self.credentials.can(CAP_SYS_ADMIN);
    return !is_exempt && thread_count() >= self.limits[RLIMIT_NPROC].rlim_cur ? -EAGAIN : 0;
}

/// After vfork, the parent waits until the child has released its memory. No handler may run in
/// the meantime, because the child uses the parent's stack.
long wait_for_vfork() {
    thread& self = this_thread();
    const int id = *static_cast<int*>(self.call.scratch.get());
    process* const child = find_process(id);
    if (child == nullptr || child->status || child->has_executed) return id;
    if (!self.mask_after_call) self.mask_after_call = self.mask;
    for (int signal = 1; signal <= signal_max; ++signal) {
        if (has_handler(*self.owner, signal)) self.mask |= signal_bit(signal);
    }
    return wait_for(child->own_changes);
}

long clone_task(unsigned long flags, long stack, user<int> id_in_parent, user<int> id_in_child,
                long thread_pointer) {
    thread& self = this_thread();
    if (self.call.is_retry) return wait_for_vfork();
    TRY(check_clone_flags(flags));
    process& owner = has(flags, CLONE_THREAD) ? *self.owner : copy_process(*self.owner, flags);
    if (&owner != self.owner) note_fork(*self.owner, owner);
    thread& child = copy_thread(self, owner);
    // This is the leak check of a sanitizer, which a fault must not affect.
    if (!has(flags, CLONE_UNTRACED)) number_thread(child);
    if (stack != 0) child.registers[processor::stack_register] = stack;
    if (has(flags, CLONE_SETTLS)) child.thread_pointer = thread_pointer;
    if (has(flags, CLONE_CHILD_SETTID)) child.set_at_start = id_in_child.address;
    if (has(flags, CLONE_CHILD_CLEARTID)) child.clear_at_exit = id_in_child.address;
    if (has(flags, CLONE_PARENT_SETTID)) (void)id_in_parent.write(child.id);
    if (has(flags, CLONE_PIDFD))
        (void)id_in_parent.write(
            as<int>(add_descriptor(std::make_shared<process_file>(owner), O_CLOEXEC)));
    if (!has(flags, CLONE_VM) || has(flags, CLONE_VFORK)) child.signal_stack = self.signal_stack;
    child.is_fresh_fork = !has(flags, CLONE_VM);
    wake(child);
    count_activity();
    if (!has(flags, CLONE_VFORK) || has(flags, CLONE_THREAD)) return child.id;
    self.call.scratch = std::make_shared<int>(child.id);
    return wait_for_vfork();
}

long unshare_state(int flags) {
    process& self = this_process();
    if (has(flags, ~(CLONE_FILES | CLONE_FS | CLONE_SYSVSEM))) return -EPERM;
    if (self.threads.size() > 1 && flags != 0)
        return missing("unshare with several threads", -EINVAL);
    if (has(flags, CLONE_FILES) && self.descriptors.use_count() > 1)
        self.descriptors = std::make_shared<descriptor_table>(*self.descriptors);
    if (has(flags, CLONE_FS)) self.files = copy_of(*self.files);
    if (has(flags, CLONE_SYSVSEM)) self.semaphore_undo.reset();
    return 0;
}

// ---- execve ----

/// Reads a list of strings that ends in a null pointer, and subtracts its size from `bytes_left`.
result<std::vector<std::string>> read_words(user<long> list, long& bytes_left) {
    constexpr std::size_t word_bytes_max = 32 * page_bytes;
    std::vector<std::string> words;
    while (!list.is_null()) {
        const long address = TRY((list + words.size()).read());
        if (address == 0) break;
        auto word = read_string({address}, word_bytes_max);
        if (!word.ok()) return word.error() == -ENAMETOOLONG ? -E2BIG : word.error();
        bytes_left -= std::ssize(*word) + 1 + long{sizeof address};
        if (bytes_left < 0) return -E2BIG;
        words.push_back(std::move(*word));
    }
    return words;
}

/// Resets what a process does not keep across execve, except for the memory itself.
void reset_for_program(process& owner) {
    if (owner.memory.use_count() > 1) owner.carrier = new_carrier(false);
    owner.memory = std::make_shared<address_space>();
    if (owner.descriptors.use_count() > 1)
        owner.descriptors = std::make_shared<descriptor_table>(*owner.descriptors);
    for (int number = 0; number < owner.descriptors->end(); ++number) {
        const descriptor_table::entry* const slot = owner.descriptors->find(number);
        if (slot != nullptr && slot->closes_on_exec) owner.descriptors->close(number);
    }
    std::erase_if(owner.timers, [](const auto& it) { return it.first >= 0; });
    for (signal_action& each : owner.actions) {
        if (each.handler != as<long>(SIG_IGN)) each = {};
    }
    owner.exit_signal = SIGCHLD;
    owner.has_executed = true;
    disown_children(owner);
    owner.own_changes.wake();
}

long execute_at(int directory, user<char> path, user<long> arguments, user<long> environment,
                int flags) {
    long bytes_left = 2 << 20;  // a quarter of the usual stack
    program_request request{directory, TRY(read_string(path, PATH_MAX)), flags,
                            TRY(read_words(arguments, bytes_left)),
                            TRY(read_words(environment, bytes_left))};
    if (request.arguments.empty()) request.arguments.emplace_back();
    thread& self = this_thread();
    self.next_image = TRY(prepare_program(std::move(request)));
    become_only_thread();
    reset_for_program(*self.owner);
    self.signal_stack = {nullptr, SS_DISABLE, 0};
    self.takes_shared_signals = true;
    return 0;
}

// ---- wait ----

rusage usage_of(const process& child) {
    rusage usage{};
    usage.ru_utime = to_timeval(child.processor_time + child.children_time);
    return usage;
}

struct child_change {
    siginfo_t details{};  ///< `si_pid` is 0 if no child has changed
    int status = 0;
    rusage usage{};
};

/// `wanted` is as for wait4, and `options` as for waitid.
result<child_change> wait_for_change(int wanted, int options) {
    process& self = this_process();
    const int group = wanted == 0 ? self.group : -wanted;
    bool has_child = false;
    for (const int id : self.children) {
        process& child = *find_process(id);
        if (wanted != -1 && id != wanted && child.group != group) continue;
        if (!has(options, __WALL) && has(options, __WCLONE) == (child.exit_signal == SIGCHLD))
            continue;
        has_child = true;
        const std::optional<int> status = child.status ? child.status : child.unreported;
        if (!status || !has(options, child.status                  ? WEXITED
                                     : *status == continued_status ? WCONTINUED
                                                                   : WSTOPPED))
            continue;
        const child_change change{describe_change(child, *status), *status, usage_of(child)};
        if (has(options, WNOWAIT)) return change;
        child.unreported.reset();
        if (!child.status) return change;
        self.children_time += child.processor_time + child.children_time;
        remove_process(child);
        return change;
    }
    if (!has_child) return -ECHILD;
    if (!has(options, WNOHANG)) return wait_for(self.child_changes);
    wait_until(0, 0);  // an empty poll
    return child_change{};
}

constexpr int common_wait_options =
    WNOHANG | WSTOPPED | WCONTINUED | __WALL | as<int>(__WCLONE) | __WNOTHREAD;

long wait_for_child(int wanted, user<int> status, int options, user<rusage> usage) {
    if (has(options, ~common_wait_options)) return -EINVAL;
    if (wanted == INT_MIN) return -ESRCH;  // it has no negation
    if (const thread* const traced = wanted > 0 ? find_thread(wanted) : nullptr;
        traced != nullptr && traced->tracer == this_process().id) {
        TRY(status.write_if_set(W_STOPCODE(SIGSTOP)));
        return wanted;
    }
    const child_change change = TRY(wait_for_change(wanted, options | WEXITED));
    if (change.details.si_pid == 0) return 0;
    TRY(status.write_if_set(change.status));
    TRY(usage.write_if_set(change.usage));
    return change.details.si_pid;
}

long wait_with_details(int kind, int id, user<siginfo_t> details, int options, user<rusage> usage) {
    constexpr int by_descriptor = 3;  // P_PIDFD
    if (has(options, ~(common_wait_options | WEXITED | WNOWAIT)) ||
        !has(options, WEXITED | WSTOPPED | WCONTINUED) || kind < P_ALL || kind > by_descriptor ||
        (kind != P_ALL && id < (kind == P_PID ? 1 : 0)))
        return -EINVAL;
    bool fails_at_once = false;
    if (kind == by_descriptor) {
        const process_file& file = *TRY(description_of<process_file>(id, -EBADF));
        id = file.id;
        fails_at_once = has(file.flags, O_NONBLOCK) && !has(options, WNOHANG);
    }
    if (fails_at_once) options |= WNOHANG;
    const child_change change = TRY(wait_for_change(kind == P_ALL    ? -1
                                                    : kind == P_PGID ? -id
                                                                     : id,
                                                    options));
    if (fails_at_once && change.details.si_pid == 0) return -EAGAIN;
    TRY(usage.write_if_set(change.usage));
    return details.write_if_set(change.details);
}

// ---- groups and sessions ----

result<process*> process_named(int id) {
    process* const target = id == 0 ? &this_process() : find_process(id);
    if (target == nullptr) return -ESRCH;
    return target;
}

bool has_group(int group, int session) {
    return std::ranges::any_of(all_processes(), [&](const auto& it) {
        return it.second.group == group && it.second.session == session;
    });
}

long set_process_group(int id, int group) {
    if (group < 0) return -EINVAL;
    const process& self = this_process();
    process& target = *TRY(process_named(id));
    if (&target != &self && target.parent != self.id) return -ESRCH;
    if (target.session != self.session || target.session == target.id) return -EPERM;
    if (&target != &self && target.has_executed) return -EACCES;
    if (group != 0 && group != target.id && !has_group(group, self.session)) return -EPERM;
    target.group = group != 0 ? group : target.id;
    return 0;
}

long start_session() {
    process& self = this_process();
    if (has_group(self.id, self.session)) return -EPERM;
    self.group = self.session = self.id;
    return self.id;
}

int exit_status_of(int code) { return W_EXITCODE(code & UINT8_MAX, 0); }

void add_process_id_calls() {
    on(SYS_getpid, [] { return this_process().id; });
    on(SYS_getppid, [] { return this_process().parent; });
    on(SYS_gettid, [] { return this_thread().id; });
    on(SYS_getpgrp, [] { return this_process().group; });
    on(SYS_getpgid, [](int id) -> long { return TRY(process_named(id))->group; });
    on(SYS_getsid, [](int id) -> long { return TRY(process_named(id))->session; });
    on(SYS_setpgid, set_process_group);
    on(SYS_setsid, start_session);
    on(SYS_pidfd_open, [](int id, int flags) -> long {
        if (id <= 0 || has(flags, ~O_NONBLOCK)) return -EINVAL;
        return add_descriptor(std::make_shared<process_file>(*TRY(process_named(id))),
                              flags | O_CLOEXEC);
    });
}

}  // namespace

void add_process_calls() {
    add_process_id_calls();
    on(SYS_clone,
       [](unsigned long flags, long stack, user<int> id_in_parent, long one, long other) {
           if (!processor::is_thread_pointer_last) std::swap(one, other);
           return clone_task(flags, stack, id_in_parent, {one}, other);
       });
    on(SYS_fork, [] { return clone_task(SIGCHLD, 0, {}, {}, 0); });
    on(SYS_vfork, [] { return clone_task(CLONE_VM | CLONE_VFORK | SIGCHLD, 0, {}, {}, 0); });
    on(SYS_unshare, unshare_state);
    on(SYS_execveat, execute_at);
    on(SYS_execve, [](user<char> path, user<long> arguments, user<long> environment) {
        return execute_at(AT_FDCWD, path, arguments, environment, 0);
    });
    on(SYS_exit, [](int code) {
        exit_thread(exit_status_of(code));
        return 0;
    });
    on(SYS_exit_group, [](int code) {
        if (code == 0) check_go_leaks();
        exit_process(exit_status_of(code));
        return 0;
    });
    on(SYS_ptrace, trace_for_leak_check);
    on(SYS_wait4, wait_for_child);
    on(SYS_waitid, wait_with_details);
    on(SYS_set_tid_address, [](long address) {
        this_thread().clear_at_exit = address;
        return this_thread().id;
    });
    on(SYS_set_robust_list, [](long head, std::size_t size) {
        if (size != sizeof(robust_list_head)) return -EINVAL;
        this_thread().robust_list = head;
        return 0;
    });
    on(SYS_get_robust_list, [](int id, user<long> head, user<std::size_t> size) -> long {
        const thread* const target = id == 0 ? &this_thread() : find_thread(id);
        if (target == nullptr) return -ESRCH;
        TRY(size.write(sizeof(robust_list_head)));
        return head.write(target->robust_list);
    });
}

}  // namespace partita::guest
