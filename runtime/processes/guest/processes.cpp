// Threads, futexes and child processes.

#include <asm/prctl.h>
#include <linux/futex.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "kernel.hpp"

namespace partita::guest {
namespace {

constexpr std::size_t threads_max = 4096;
constexpr std::size_t processes_max = 256;

/// Wakes up to `count` waiters. Those after the current thread come first, so that none starves.
long wake(const void* word, int count, bool is_private) {
    auto& threads = state().threads;
    long total = 0;
    auto it = threads.upper_bound(this_thread().id);
    for (std::size_t left = threads.size(); left > 0 && total < count; --left, ++it) {
        if (it == threads.end()) it = threads.begin();
        thread& each = it->second;
        const bool is_own = each.owner == &this_process();
        if (each.futex == nullptr || (is_own ? each.futex != word : is_private)) continue;
        each.futex = nullptr;
        each.waits = false;
        // Another process may map the word at any address; a spurious wake-up is harmless.
        if (is_own) ++total;
    }
    return total;
}

long futex(const int* word, int operation, int value, const timespec* timeout, int*, int expected) {
    thread& self = this_thread();
    const int command = operation & FUTEX_CMD_MASK;
    const bool is_private = (operation & FUTEX_PRIVATE_FLAG) != 0;
    if (command == FUTEX_WAKE) return wake(word, std::max(value, 1), is_private);
    if (command == FUTEX_CMP_REQUEUE && *word != expected) return -EAGAIN;
    if (command == FUTEX_WAKE_BITSET || command == FUTEX_REQUEUE || command == FUTEX_CMP_REQUEUE)
        return wake(word, INT32_MAX, is_private);
    if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) return -ENOSYS;
    if (self.is_retry) return self.futex == nullptr ? 0 : wait_until(0, -ETIMEDOUT);
    if (*word != value) return -EAGAIN;
    self.futex = word;
    self.restartable = timeout == nullptr;
    const int clock = (operation & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    return wait_until(command == FUTEX_WAIT ? deadline_after(timeout) : deadline_at(clock, timeout),
                      -ETIMEDOUT);
}

/// A child process is a real one with a copy of the memory, even after vfork.
void start_process(thread& first, int* id_in_child) {
    const int id = first.id;
    first.owner = &state().processes.emplace(id, this_process()).first->second;
    first.owner->id = id;
    first.owner->parent = this_process().id;
    first.owner->timers.clear();
    first.owner->pending = 0;
    send({record_kind::forked});
    share_heap(true);
    const long child = fork_process(CLONE_FILES);
    if (child < 0) refuse("this machine cannot start another process");
    if (child != 0) return;
    if (id_in_child != nullptr) *id_in_child = id;
    begin_process(id);
}

long clone_thread(long flags, long stack, int* id_in_parent, int* id_in_child, long pointer) {
    const bool is_thread = (flags & CLONE_THREAD) != 0;
    if (!is_thread && (flags & (CLONE_VM | CLONE_VFORK)) == CLONE_VM)
        refuse("is not simulated for processes that share memory", SYS_clone);
    if ((flags & CLONE_PIDFD) != 0) return -EINVAL;
    if (state().threads.size() >= threads_max) refuse("it has more than 4,096 threads");
    if (state().processes.size() >= processes_max) refuse("it has more than 256 processes");
    const int id = ++state().last_id;
    const bool sets_id = (flags & CLONE_CHILD_SETTID) != 0;
    if ((flags & CLONE_PARENT_SETTID) != 0) *id_in_parent = id;
    // For a process this only checks the pointer, which must not fault in the child.
    if (sets_id) *as<volatile int*>(id_in_child) = is_thread ? id : *id_in_child;
    thread& child = state().threads.emplace(id, this_thread()).first->second;
    child.id = id;
    child.in_call = false;
    child.pending = 0;
    child.registers[REG_RAX] = 0;
    child.clear_on_exit = (flags & CLONE_CHILD_CLEARTID) != 0 ? id_in_child : nullptr;
    if (stack != 0) child.registers[REG_RSP] = stack;
    if ((flags & CLONE_SETTLS) != 0) child.thread_pointer = pointer;
    if (is_thread) {
        child.signal_stack = thread{}.signal_stack;
    } else {
        start_process(child, sets_id ? id_in_child : nullptr);
    }
    return id;
}

long exit_process(int code) {
    end_process((code & 0xff) << 8);
    return 0;
}

long exit_thread(int code) {
    thread& self = this_thread();
    self.exited = true;
    if (std::ranges::none_of(state().threads, [&](const auto& it) {
            return it.second.owner == self.owner && !it.second.exited;
        }))
        return exit_process(code);
    if (self.clear_on_exit == nullptr) return 0;
    *self.clear_on_exit = 0;
    return wake(self.clear_on_exit, 1, true);
}

long wait_for_child(int wanted_id, int* status, int options, rusage* usage) {
    bool has_child = false;
    for (auto& [key, child] : state().processes) {
        const int id = key;
        const int group = wanted_id == 0 ? this_process().group : -wanted_id;
        const bool matches = wanted_id == -1 || id == wanted_id || child.group == group;
        if (child.parent != this_process().id || !matches) continue;
        has_child = true;
        if (!child.status) continue;
        if (status != nullptr) *status = *child.status;
        if (usage != nullptr) *usage = {};
        if ((options & WNOWAIT) == 0) state().processes.erase(id);
        return id;
    }
    this_thread().restartable = true;
    return has_child ? watch_until((options & WNOHANG) != 0 ? 0 : never, 0) : -ECHILD;
}

process& process_of(int id) {
    if (id != 0 && !state().processes.contains(id)) fail_call(ESRCH);
    return id == 0 ? this_process() : state().processes[id];
}

void describe_exit(siginfo_t& details, int id, int status) {
    details.si_pid = id;
    details.si_code = WIFEXITED(status) ? CLD_EXITED : CLD_KILLED;
    details.si_status = WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status);
}

long wait_with_details(int kind, int id, siginfo_t* details, int options, rusage* usage) {
    int status = 0;
    const long child = wait_for_child(kind == P_ALL   ? -1
                                      : kind == P_PID ? id
                                                      : -id,
                                      &status, options, usage);
    if (child < 0 || details == nullptr) return std::min(child, 0L);
    *details = {};
    details->si_signo = child != 0 ? SIGCHLD : 0;
    describe_exit(*details, as<int>(child), status);
    return 0;
}

}  // namespace

/// As in a container, the node's program ends with its first process.
void end_process(int status) {
    auto& processes = state().processes;
    process& self = this_process();
    self.descriptors.clear();
    self.timers.clear();
    const bool is_first = self.id == processes.begin()->first;
    for (auto& [id, each] : state().threads) {
        if (is_first || each.owner == &self) each.awaited_file.reset();
    }
    if (is_first) {
        for (auto& [id, each] : processes) each.descriptors.clear();
        ask({record_kind::exit, status});
    }
    std::erase_if(processes, [&](const auto& it) {
        const auto parent = processes.find(it.second.parent);
        return it.second.status && (parent == processes.end() ||
                                    parent->second.actions[SIGCHLD].handler == as<long>(SIG_IGN));
    });
    self.status = status;
    for (auto& [id, each] : state().threads) each.exited |= each.owner == &self;
    if (processes.contains(self.parent))
        describe_exit(raise_in(processes[self.parent], SIGCHLD), self.id, status);
    for (auto& [id, each] : processes) {
        if (each.parent == self.id) each.parent = 1;
    }
    wake_watchers();
}

void add_process_calls() {
    on(SYS_futex, futex);
    on(SYS_clone, clone_thread);
    on({SYS_fork, SYS_vfork}, [] { return clone_thread(0, 0, nullptr, nullptr, 0); });
    on(SYS_exit, exit_thread);
    on(SYS_exit_group, exit_process);
    on(SYS_wait4, wait_for_child);
    on(SYS_waitid, wait_with_details);
    on(SYS_getpid, [] { return this_process().id; });
    on(SYS_setsid, [] { return this_process().group = this_process().id; });
    on(SYS_getpgrp, [] { return this_process().group; });
    on(SYS_getpgid, [](int id) { return process_of(id).group; });
    on(SYS_setpgid, [](int id, int group) {
        process_of(id).group = group != 0 ? group : process_of(id).id;
        return 0;
    });
    on(SYS_getsid, [] { return state().processes.begin()->first; });
    on(SYS_getppid, [] { return this_process().parent; });
    on(SYS_gettid, [] { return this_thread().id; });
    on(SYS_set_tid_address, [](int* address) {
        this_thread().clear_on_exit = address;
        return this_thread().id;
    });
    on(SYS_sched_yield, [] {
        this_thread().waits = true;
        this_thread().deadline = 0;
        this_thread().polling += 16;
        return 0;
    });
    on(SYS_arch_prctl, [](int operation, long address) {
        if (operation == ARCH_SET_FS) this_thread().thread_pointer = address;
        if (operation == ARCH_GET_FS) *as<long*>(address) = this_thread().thread_pointer;
        return operation == ARCH_SET_FS || operation == ARCH_GET_FS ? 0 : -EINVAL;
    });
}

}  // namespace partita::guest
