// Priorities, policies and processors. They are checked and stored, but threads run in turn.

#include <sched.h>

#include <algorithm>

#include "../base/heap.hpp"
#include "../host/machine.hpp"
#include "../tasks/lifecycle.hpp"
#include "../tasks/scheduler.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

constexpr int real_time_priority_max = 99;
constexpr int nice_min = -20;
constexpr int nice_max = 19;

/// Stands for the parent of each job, which has no real thread.
constinit shared_state<thread> init_thread;

result<thread*> thread_named(int id) {
    if (id < 0) return -EINVAL;
    if (id == init_id && find_thread(id) == nullptr) return &*init_thread;
    thread* const target = id == 0 ? &this_thread() : find_thread(id);
    if (target == nullptr) return -ESRCH;
    return target;
}

/// Fails unless the caller may change how the thread is scheduled.
long check_scheduling_owner(const thread& target) {
    const credentials& own = this_process().credentials;
    const identity ids = target.owner != nullptr ? target.owner->credentials.user : identity{};
    const bool is_own = own.user.effective == ids.real || own.user.effective == ids.effective;
    return is_own || own.can(CAP_SYS_NICE) ? 0 : -EPERM;
}

bool is_real_time(int policy) { return policy == SCHED_FIFO || policy == SCHED_RR; }

long priority_bound(int policy, int real_time_bound) {
    if (is_real_time(policy)) return real_time_bound;
    return policy == SCHED_OTHER || policy == SCHED_BATCH || policy == SCHED_IDLE ? 0 : -EINVAL;
}

long set_policy(int id, int policy, user<int> parameter) {
    if (parameter.is_null()) return -EINVAL;
    thread& target = *TRY(thread_named(id));
    const int priority = TRY(parameter.read());
    const int plain_policy = policy & ~SCHED_RESET_ON_FORK;
    if (priority < TRY(priority_bound(plain_policy, 1)) ||
        priority > TRY(priority_bound(plain_policy, real_time_priority_max)))
        return -EINVAL;
    if (is_real_time(plain_policy) && !this_process().credentials.can(CAP_SYS_NICE)) return -EPERM;
    TRY(check_scheduling_owner(target));
    target.policy = policy;
    target.priority = priority;
    return 0;
}

/// The threads that getpriority and setpriority select.
result<std::vector<thread*>> threads_selected(int which, int id) {
    if (which == PRIO_PROCESS && id < 0) return -ESRCH;
    if (which == PRIO_PROCESS) return std::vector{TRY(thread_named(id))};
    if (which != PRIO_PGRP && which != PRIO_USER) return -EINVAL;
    const auto key_of = [&](const process& it) {
        return which == PRIO_PGRP ? it.group : as<int>(it.credentials.user.real);
    };
    std::vector<thread*> threads;
    for (const auto& [own_id, each] : all_processes()) {
        if (key_of(each) == (id == 0 ? key_of(this_process()) : id))
            threads.insert(threads.end(), each.threads.begin(), each.threads.end());
    }
    if (threads.empty()) return -ESRCH;
    return threads;
}

long set_niceness(int which, int id, int nice) {
    nice = std::clamp(nice, nice_min, nice_max);
    for (thread* const each : TRY(threads_selected(which, id))) {
        TRY(check_scheduling_owner(*each));
        if (nice < each->nice && !this_process().credentials.can(CAP_SYS_NICE)) return -EACCES;
        each->nice = nice;
    }
    return 0;
}

long read_niceness(int which, int id) {
    int nice = nice_max;
    for (const thread* const each : TRY(threads_selected(which, id)))
        nice = std::min(nice, each->nice);
    return -nice_min - nice;  // the call returns no negative number
}

/// The kinds of targets of ioprio_set and ioprio_get are those of setpriority, plus 1.
long set_io_priority(int which, int id, int priority) {
    constexpr int class_shift = 13;
    constexpr int real_time_class = 1;
    constexpr int idle_class = 3;
    const int priority_class = priority >> class_shift;
    if (priority < 0 || priority_class > idle_class) return -EINVAL;
    if (priority_class == real_time_class && !this_process().credentials.can(CAP_SYS_ADMIN))
        return -EPERM;
    for (thread* const each : TRY(threads_selected(which - 1, id))) each->io_priority = priority;
    return 0;
}

}  // namespace

void add_scheduling_calls() {
    on(SYS_sched_yield, [] {
        constexpr long yield_weight = 16;
        count_polling(yield_weight);
        yield();
        return 0;
    });
    on(SYS_sched_getaffinity, [](int id, unsigned size, user<unsigned long> processors) -> long {
        if (size < sizeof(long) || size % sizeof(long) != 0) return -EINVAL;
        if (id < 0) return -ESRCH;
        TRY(processors.write(TRY(thread_named(id))->affinity & processor_mask()));
        return sizeof(long);
    });
    on(SYS_sched_setaffinity, [](int id, unsigned size, user<char> processors) -> long {
        if (id < 0) return -ESRCH;
        thread& target = *TRY(thread_named(id));
        TRY(check_scheduling_owner(target));
        unsigned long mask = 0;
        TRY(copy_from_user(&mask, processors.address, std::min<std::size_t>(size, sizeof mask)));
        if ((mask & processor_mask()) == 0) return -EINVAL;
        target.affinity = mask;
        return 0;
    });
    on(SYS_getcpu, [](user<unsigned> processor, user<unsigned> memory_node) -> long {
        TRY(processor.write_if_set(as<unsigned>(__builtin_ctzl(this_thread().affinity))));
        return memory_node.write_if_set(0);
    });
    on(SYS_sched_setscheduler, set_policy);
    on(SYS_sched_getscheduler, [](int id) -> long { return TRY(thread_named(id))->policy; });
    on(SYS_sched_setparam, [](int id, user<int> parameter) -> long {
        return set_policy(id, TRY(thread_named(id))->policy, parameter);
    });
    on(SYS_sched_getparam, [](int id, user<int> parameter) -> long {
        return parameter.is_null() ? -EINVAL : parameter.write(TRY(thread_named(id))->priority);
    });
    on(SYS_sched_get_priority_min, [](int policy) { return priority_bound(policy, 1); });
    on(SYS_sched_get_priority_max,
       [](int policy) { return priority_bound(policy, real_time_priority_max); });
    on(SYS_sched_rr_get_interval, [](int id, user<timespec> slice) -> long {
        constexpr long usual_slice = 4 * millisecond;
        constexpr long round_robin_slice = 100 * millisecond;
        const int policy = TRY(thread_named(id))->policy & ~SCHED_RESET_ON_FORK;
        if (policy == SCHED_FIFO) return slice.write({});
        return slice.write(to_timespec(policy == SCHED_RR ? round_robin_slice : usual_slice));
    });
    on(SYS_setpriority, set_niceness);
    on(SYS_getpriority, read_niceness);
    on(SYS_ioprio_set, set_io_priority);
    on(SYS_ioprio_get, [](int which, int id) -> long {
        return TRY(threads_selected(which - 1, id)).front()->io_priority;
    });
}

}  // namespace partita::guest
