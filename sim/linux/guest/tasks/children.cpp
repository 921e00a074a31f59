#include "children.hpp"

#include <algorithm>
#include <array>

#include "../host/link.hpp"
#include "clock.hpp"
#include "lifecycle.hpp"
#include "signals.hpp"

namespace partita::guest {
namespace {

/// Reading the clock takes time too, so two waits count as apart only after this long.
constexpr long wait_gap_min = millisecond;

bool is_shell(std::string_view executable) {
    constexpr std::array<std::string_view, 7> shells{"ash", "bash", "busybox", "dash",
                                                     "ksh", "sh",   "zsh"};
    return std::ranges::count(shells, executable.substr(executable.rfind('/') + 1)) != 0;
}

bool is_child(const process& member) {
    return !member.status && !member.threads.empty() && member.threads.front()->number != 0 &&
           !is_first_of_job(member);
}

bool awaits_work(const thread* waiter) {
    const long number = waiter->call.number;
    const bool is_of_server = number == SYS_accept || number == SYS_accept4;
    if (waiter->call.is_retry && is_of_server) return true;
    return waiter->call.is_retry && now() - waiter->call.blocked_since >= wait_gap_min &&
           number != SYS_nanosleep && number != SYS_clock_nanosleep && number != SYS_wait4 &&
           number != SYS_waitid;
}

bool is_worker(const process& child) {
    return child.is_supervised &&
           (child.has_waited_again || std::ranges::any_of(child.threads, awaits_work));
}

void resume_children() {
    for (auto& [id, each] : all_processes()) {
        if (std::exchange(each.is_frozen_child, false) && !each.status)
            send_signal(each, signal_from_kernel(SIGCONT));
    }
}

}  // namespace

void note_fork(const process& parent, process& child) {
    child.is_supervised = !is_shell(parent.executable);
}

void disown_children(const process& parent) {
    for (const int id : parent.children) find_process(id)->is_supervised = false;
}

void note_wait(const thread& waiter) {
    process& owner = *waiter.owner;
    if (owner.first_wait == never) owner.first_wait = now();
    owner.has_waited_again = now() - owner.first_wait >= wait_gap_min;
}

void describe_children(protocol::idle& state) {
    for (const auto& [id, each] : all_processes()) {
        if (!is_child(each)) continue;
        state.has_children = 1;
        if (!is_worker(each)) continue;
        state.has_workers = 1;
        return;
    }
}

void signal_child(const protocol::signal_child& request, std::string_view name) {
    if (request.signal == SIGCONT) return resume_children();
    std::vector<process*> targets;  // by id, which is by age
    for (auto& [id, each] : all_processes()) {
        if (each.job != request.job || !is_child(each)) continue;
        if (name.empty() ? request.takes_any != 0 || is_worker(each) : each.name == name)
            targets.push_back(&each);
    }
    if (targets.empty()) return;
    process& target = request.rank == 0
                          ? **std::ranges::max_element(targets, {}, &process::last_turn)
                          : *targets[(request.rank - 1) % targets.size()];
    target.is_frozen_child = request.signal == SIGSTOP;
    send(protocol::child_signalled{target.id, request.signal}, target.name);
    send_signal(target, signal_from_kernel(request.signal));
}

}  // namespace partita::guest
