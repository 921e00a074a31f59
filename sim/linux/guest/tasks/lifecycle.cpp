#include "lifecycle.hpp"

#include <algorithm>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "children.hpp"
#include "gaps.hpp"
#include "scheduler.hpp"
#include "signals.hpp"

namespace partita::guest {
namespace {

struct job_state {
    int first = 0;
    unsigned processes = 0;  ///< that have not exited
    bool has_read_input = false;
    bool keeps_children = false;
    protocol::job_ended end;
    std::map<int, unsigned> companions;  ///< their own numbers, by process
};
constinit shared_state<std::map<unsigned, job_state>> jobs;
void (*exit_hook)(thread&) = nullptr;
void (*death_hook)(int status) = nullptr;

void end_thread(thread& target) {
    exit_hook(target);
    park(target, thread::phase::exited);
    // The current call, if there is one, may still use what it holds.
    if (&target != current_thread()) target.call = {};
    remove_thread(target);
}

void end_other_threads() {
    thread& self = this_thread();
    for (thread* const each : std::vector(self.owner->threads)) {
        if (each != &self) end_thread(*each);
    }
}

void abandon_operations(process& owner) {
    while (!owner.operations.empty()) owner.operations.front()->abandon();
}

void notify_parent(process& child, int status) {
    process* const parent = find_process(child.parent);
    if (parent == nullptr) return;
    siginfo_t details = describe_change(child, status);
    if (child.status) details.si_signo = child.exit_signal;
    const bool is_wanted = child.status || !has(parent->actions[SIGCHLD].flags, SA_NOCLDSTOP);
    if (is_wanted && details.si_signo != 0) send_signal(*parent, details);
    parent->child_changes.wake();
    count_activity();
}

/// Reports an exit, and removes the process if its parent will not wait for it.
void announce_exit(process& child) {
    notify_parent(child, *child.status);
    const process* const parent = find_process(child.parent);
    if (parent == nullptr || parent->actions[SIGCHLD].handler == as<long>(SIG_IGN) ||
        has(parent->actions[SIGCHLD].flags, SA_NOCLDWAIT))
        remove_process(child);
}

/// Whether the parent, such as a shell, could continue the child's process group.
bool controls_group_of(const process* parent, const process& child) {
    return parent != nullptr && parent->group != child.group && parent->session == child.session;
}

/// Stopped processes that no parent can continue would otherwise stay stopped.
void hang_up_if_orphaned(int group) {
    const auto is_stopped_member = [&](const auto& it) {
        return it.second.group == group && it.second.is_stopped;
    };
    if (!std::ranges::any_of(all_processes(), is_stopped_member) || !is_orphaned(group)) return;
    for (auto& [id, each] : all_processes()) {
        if (each.group != group) continue;
        for (const int signal : {SIGHUP, SIGCONT}) send_signal(each, signal_from_kernel(signal));
    }
}

void give_children_away(process& parent) {
    process* reaper = find_process(parent.parent);
    while (reaper != nullptr && !reaper->is_subreaper && reaper->id != init_id)
        reaper = find_process(reaper->parent);
    for (const int id : std::exchange(parent.children, {})) {
        process& child = *find_process(id);
        child.parent = reaper != nullptr ? reaper->id : outside_id();
        child.exit_signal = SIGCHLD;
        if (reaper != nullptr) reaper->children.push_back(id);
        if (controls_group_of(&parent, child)) hang_up_if_orphaned(child.group);
        if (child.status) {
            announce_exit(child);
        } else if (child.parent_death_signal != 0) {
            send_signal(child, signal_from_caller(child.parent_death_signal));
        }
    }
}

void leave_job(const process& member, int handled_fault) {
    job_state& job = (*jobs)[member.job];
    const int status = *member.status;
    --job.processes;
    if (member.id == job.first) {
        job.end = {.job = member.job,
                   .status = status,
                   .left_children = job.processes,
                   .handled_fault = handled_fault,
                   .has_read_input = job.has_read_input,
                   .children_run_on = job.keeps_children && job.processes != 0};
        if (job.end.children_run_on != 0) return send(job.end);
        signal_job(member.job, SIGKILL, true);
    } else if (const auto companion = job.companions.extract(member.id)) {
        send(protocol::job_ended{.job = companion.mapped(),
                                 .status = status,
                                 .handled_fault = handled_fault,
                                 .follows_job = job.end.job != 0});
    } else if (is_crash(status)) {
        send(protocol::process_crashed{member.id, WTERMSIG(status), handled_fault}, member.name);
    }
    if (job.processes != 0) return;
    job.end.has_read_input = job.has_read_input ? 1 : 0;
    if (job.end.children_run_on != 0) {
        send(protocol::job_emptied{member.job});
    } else {
        send(job.end);
    }
    jobs->erase(member.job);
}

}  // namespace

int outside_id() { return machine().container && !machine().container->has_init ? 0 : init_id; }

void set_exit_hook(void (*hook)(thread&)) { exit_hook = hook; }
void set_death_hook(void (*hook)(int status)) { death_hook = hook; }

void join_job(process& member, unsigned number) {
    job_state& job = (*jobs)[number];
    member.job = number;
    if (job.processes++ == 0) job.first = member.id;
}

void join_job_as_companion(process& member, unsigned job, unsigned own_number) {
    join_job(member, job);
    (*jobs)[job].companions.emplace(member.id, own_number);
}

void keep_children_of_job(unsigned number) { (*jobs)[number].keeps_children = true; }

bool is_job_running(unsigned number) {
    const auto job = jobs->find(number);
    return job != jobs->end() && job->second.end.job == 0;
}

bool is_first_of_job(const process& member) { return (*jobs)[member.job].first == member.id; }

bool is_main_of_job(const process& member) {
    return is_first_of_job(member) || (*jobs)[member.job].companions.contains(member.id);
}

void note_input_read(unsigned number) {
    if (const auto job = jobs->find(number); job != jobs->end()) job->second.has_read_input = true;
}

void signal_job(unsigned number, int signal, bool to_all) {
    const auto job = jobs->find(number);
    if (job == jobs->end()) return;
    if (signal != SIGSTOP && signal != SIGCONT) job->second.keeps_children = false;
    siginfo_t details = signal_from_kernel(signal);
    details.si_code = SI_USER;
    details.si_pid = outside_id();
    for (auto& [id, each] : all_processes()) {
        if (each.job == number && (to_all || is_main_of_job(each))) send_signal(each, details);
    }
}

void exit_thread(int status) {
    thread& self = this_thread();
    process& owner = *self.owner;
    if (self.id == owner.id) owner.first_thread_status = status;
    if (owner.threads.size() == 1) return exit_process(owner.first_thread_status);
    for (const int id : owner.children) {
        process& child = *find_process(id);
        if (child.parent_thread == self.id && child.parent_death_signal != 0)
            send_signal(child, signal_from_caller(child.parent_death_signal));
    }
    set_mask(~signal_set{0});  // passes the signals of the process on
    end_thread(self);
}

bool is_crash(int status) {
    constexpr std::array signals{SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, processor::trap_signal};
    return WIFSIGNALED(status) && std::ranges::count(signals, WTERMSIG(status)) != 0;
}

void exit_process(int status) {
    if (const unsigned flags = this_process().refused_ring_flags;
        flags != 0 && status != 0 && status != SIGKILL && status != SIGTERM)
        missing(row_family::call, SYS_io_uring_setup,
                "a ring with the newer flags " + std::to_string(flags) + ", such as SINGLE_ISSUER,",
                0);
    death_hook(status);
    thread& self = this_thread();
    process& owner = *self.owner;
    // Another process or a fault may kill it while a handler runs that would have recovered.
    const int handled_fault = WIFEXITED(status) || is_crash(status) ? self.handled_fault : 0;
    abandon_operations(owner);
    end_other_threads();
    end_thread(self);
    self.call.descriptors.clear();
    self.call.scratch.reset();
    self.next_image.reset();
    owner.status = status;
    owner.unreported.reset();
    owner.timers.clear();
    owner.memory.reset();
    owner.descriptors.reset();
    owner.files.reset();
    owner.semaphore_undo.reset();
    owner.carrier.reset();
    disown_children(owner);
    give_children_away(owner);
    if (controls_group_of(find_process(owner.parent), owner)) hang_up_if_orphaned(owner.group);
    owner.own_changes.wake();
    leave_job(owner, handled_fault);
    announce_exit(owner);
}

void become_only_thread() {
    thread& self = this_thread();
    abandon_operations(*self.owner);
    end_other_threads();
    exit_hook(self);
    if (self.id != self.owner->id) make_leader(self);
}

bool is_orphaned(int group) {
    return std::ranges::none_of(all_processes(), [&](const auto& it) {
        const process& member = it.second;
        return member.group == group && !member.status &&
               controls_group_of(find_process(member.parent), member);
    });
}

void stop_process(process& target, int signal) {
    // Each thread parks itself when it would next run.
    target.is_stopped = true;
    for (thread* const each : target.threads) {
        call_state& call = each->call;
        call.is_ended_by_stop =
            call.is_retry && (call.progress > 0 || call.on_signal == interruption::always_fails);
    }
    target.unreported = W_STOPCODE(signal);
    notify_parent(target, W_STOPCODE(signal));
}

void continue_process(process& target) {
    if (!std::exchange(target.is_stopped, false)) return;
    for (thread* const each : target.threads) {
        unpark(*each);
        if (each->call.is_ended_by_stop) wake(*each);
    }
    target.unreported = continued_status;
    notify_parent(target, continued_status);
}

siginfo_t describe_change(const process& child, int status) {
    siginfo_t details = signal_from_kernel(SIGCHLD);
    details.si_pid = child.id;
    details.si_uid = child.credentials.user.real;
    details.si_utime = child.processor_time / clock_tick;
    if (status == continued_status) {
        details.si_code = CLD_CONTINUED;
        details.si_status = SIGCONT;
    } else if (WIFSTOPPED(status)) {
        details.si_code = CLD_STOPPED;
        details.si_status = WSTOPSIG(status);
    } else {
        details.si_code = WIFEXITED(status) ? CLD_EXITED : CLD_KILLED;
        details.si_status = WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status);
    }
    return details;
}

}  // namespace partita::guest
