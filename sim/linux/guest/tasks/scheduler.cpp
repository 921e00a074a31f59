#include "scheduler.hpp"

#include <algorithm>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "children.hpp"
#include "crash_points.hpp"
#include "gaps.hpp"
#include "work_time.hpp"

namespace partita::guest {
namespace {

constexpr long traps_per_slice = 64;
/// A node that is this busy lets time pass, as if each call had taken a microsecond.
constexpr long busy_traps = 50'000;
constexpr long busy_traps_max = 100 * busy_traps;
/// After its first break, a node is probably in a busy wait. This many changes of files then earn
/// the next one: each takes about 25 microseconds, on Linux and in the simulator.
constexpr long busy_disk_changes = 2048;

// A clock read has the weight 1.
constexpr long empty_poll_weight = 512;
constexpr long polling_weight_max = 16 * empty_poll_weight;
constexpr long pause_max = 64 * millisecond;
/// Work may read the clock for each of its items, and an event loop polls between them. So the
/// pauses of what may be work grow only after this many.
constexpr long short_work_pauses = 96;

struct scheduler_state {
    std::vector<void (*)()> root_work;
    void (*idle_check)() = [] {};
    thread* current = nullptr;
    std::deque<thread*> runnable;  ///< without the current thread
    long slice = 0;                ///< traps since the last switch
    long traps = 0;                ///< since all threads last waited
    long traps_at_last_break = 0;
    long disk_changes = 0;  ///< since the last break
    long deferred_work_time = 0;
    bool is_clock_ahead = false;    ///< of the simulator, by the time of some work
    bool is_pause_of_work = false;  ///< the next wait of all threads is no rest
    std::uint64_t unreported_calls = 0;
    std::uint32_t unreported_wakeups = 0;
    std::uint64_t turns = 0;
    std::uint64_t activity = 0;
    wait_queue paused_threads;
};
constinit shared_state<scheduler_state> scheduler;

void charge(thread& target, long time) {
    target.processor_time += time;
    target.owner->processor_time += time;
}

/// Returns the thread's polling state, which activity of the node resets.
polling_state& polling_of(thread& target) {
    polling_state& polling = target.polling;
    if (std::exchange(polling.activity, scheduler->activity) != scheduler->activity) {
        polling.weight = polling.clock_reads = polling.work_pauses = 0;
        polling.pause = millisecond;
        polling.cycle = {};
    }
    return polling;
}

/// A sweep over many idle sockets or children is not a loop that polls, so only a call that comes
/// round again has the full weight.
void count_empty_poll(thread& self) {
    polling_state& polling = polling_of(self);
    polling_state::cycle_search& cycle = polling.cycle;
    const std::pair<long, long> call{self.call.number, self.call.arguments[0]};
    polling.has_polled = true;
    polling.weight += call == cycle.marked_call ? empty_poll_weight : 1;
    if (call == cycle.marked_call) {
        cycle.steps = 0;
    } else if (++cycle.steps > cycle.steps_max) {
        cycle = {call, 0, 2 * cycle.steps};
    }
}

void let_simulator_run(long deadline) {
    protocol::idle state{deadline, std::exchange(scheduler->unreported_calls, 0),
                         std::exchange(scheduler->unreported_wakeups, 0)};
    describe_children(state);
    state.uses_chance = machine().uses_chance;
    state.longest_timer = take_longest_timer();
    ask(state);
}

/// The simulator learns of that time at a later switch.
void spend_work(long events) {
    const long time = time_of_work(events);
    if (time == 0) return;
    spend_time(time);
    if (scheduler->current != nullptr) charge(*scheduler->current, time);
    constexpr long lead_max = 10 * millisecond;
    if (clock_lead() >= lead_max) scheduler->is_clock_ahead = true;
}

void stop_at_crash_point() {
    while (is_crash_point_due()) {
        send_crash_point();
        let_simulator_run(never);
    }
}

/// Without this, threads that keep each other busy would stop virtual time.
void take_break_if_busy() {
    scheduler_state& state = *scheduler;
    if (std::exchange(state.is_clock_ahead, false)) let_simulator_run(now());
    const bool keeps_disk_busy =
        state.traps_at_last_break != 0 && state.disk_changes >= busy_disk_changes;
    if (state.traps - state.traps_at_last_break < busy_traps && !keeps_disk_busy) return;
    if (state.traps >= busy_traps_max)
        reach_limit("call limit: a node made 5,000,000 system calls without waiting");
    state.traps_at_last_break = state.traps;
    state.disk_changes = 0;
    let_simulator_run(now() + busy_traps * microsecond);
}

/// Requires: no thread is current.
void run_root_work() {
    while (!scheduler->root_work.empty()) {
        const auto root = std::make_unique<process>();
        root->credentials = login_credentials(0, 0);
        root->limits.fill({RLIM_INFINITY, RLIM_INFINITY});
        const auto worker = std::make_unique<thread>();
        worker->owner = root.get();
        scheduler->current = worker.get();
        for (const auto work : std::exchange(scheduler->root_work, {})) work();
        scheduler->current = nullptr;
    }
}

}  // namespace

thread* current_thread() { return scheduler->current; }

void run_as_root_soon(void (*work)()) {
    if (std::ranges::count(scheduler->root_work, work) == 0) scheduler->root_work.push_back(work);
}

void set_idle_check(void (*check)()) { scheduler->idle_check = check; }

void run_worker(thread& worker) {
    GUEST_ASSERT(worker.state == thread::phase::waiting && worker.owner == &this_process());
    worker.state = thread::phase::runnable;
    thread* const caller = std::exchange(scheduler->current, &worker);
    worker.work->advance();
    scheduler->current = caller;
    if (worker.state == thread::phase::runnable) scheduler->runnable.push_back(&worker);
}

bool run_woken_worker() {
    const process& owner = this_process();
    if (owner.operations.empty()) return false;
    const auto it = std::ranges::find_if(scheduler->runnable, [&](const thread* each) {
        return each->work != nullptr && each->owner == &owner;
    });
    if (it == scheduler->runnable.end()) return false;
    thread& worker = **it;
    scheduler->runnable.erase(it);
    worker.state = thread::phase::waiting;
    run_worker(worker);
    return true;
}

thread& this_thread() {
    GUEST_ASSERT(scheduler->current != nullptr);
    return *scheduler->current;
}

// ---- waiting ----

void thread_waiter::on_wake(unsigned reported) {
    if (!has(reported, events)) return;
    wake(target);
    // Thousands of workers may wait for one queue, which each of them wakes again as it ends.
    if (target.work != nullptr) leave();
}

void thread_alarm::on_expiry() { wake(target); }

void watch(wait_queue& queue, unsigned events) {
    thread& self = this_thread();
    queue.add(self.waiters.emplace_back(self, events));
}

long wait_until(long deadline, long timeout_result, interruption on_signal) {
    call_state& call = this_thread().call;
    if (!call.is_retry) call.deadline = deadline;
    call.on_signal = on_signal;
    if (call.deadline > (call.is_date ? wall_time() : now())) return blocked;
    if (!call.is_retry) count_empty_poll(this_thread());
    return timeout_result;
}

long wait_until_date(long date, long timeout_result) {
    this_thread().call.is_date = true;
    return wait_until(date, timeout_result);
}

long wait_for(wait_queue& queue) {
    watch(queue);
    return wait_until(never, 0, interruption::restarts);
}

void wake(thread& target) {
    if (target.state != thread::phase::waiting) return;
    target.state = thread::phase::runnable;
    if (&target == scheduler->current) return;
    scheduler->runnable.push_back(&target);
    if (scheduler->current != nullptr && target.number != 0 && target.work == nullptr)
        ++scheduler->unreported_wakeups;
}

void forget_wakeups() { scheduler->unreported_wakeups = 0; }

void suspend(thread& self) {
    self.state = thread::phase::waiting;
    self.has_waited = true;
    note_wait(self);
    if (!std::exchange(self.call.is_retry, true)) self.call.blocked_since = now();
    self.polling.weight = self.polling.clock_reads = self.polling.work_pauses = 0;
    self.polling.has_polled = false;
    self.polling.cycle = {};
    self.alarm.set(self.call.deadline, self.call.is_date);
}

void clear_wait(thread& target) {
    target.waiters.clear();
    target.alarm.cancel();
}

void park(thread& target, thread::phase state) {
    if (target.state == thread::phase::runnable && &target != scheduler->current)
        std::erase(scheduler->runnable, &target);
    target.state = state;
    clear_wait(target);
}

void unpark(thread& target) {
    if (target.state != thread::phase::stopped) return;
    target.state = thread::phase::waiting;
    wake(target);
}

void hold(thread& target, long time) {
    target.held_until = std::max(target.held_until, now()) + time;
}

bool wait_if_held(thread& self) {
    if (self.held_until <= now()) return false;
    self.state = thread::phase::waiting;
    self.alarm.set(self.held_until);
    return true;
}

// ---- switching ----

void yield() {
    thread& self = this_thread();
    self.state = thread::phase::waiting;
    self.alarm.set(0);
}

void count_trap(bool uses_slice) {
    scheduler_state& state = *scheduler;
    ++state.traps;
    if (uses_slice) {
        ++state.slice;
        ++state.unreported_calls;
        spend_work(1);
    }
    if (state.slice >= traps_per_slice || state.traps % busy_traps == 0) switch_thread();
}

void switch_thread() {
    scheduler_state& state = *scheduler;
    thread* const previous = std::exchange(state.current, nullptr);
    const bool can_continue = previous != nullptr && previous->state == thread::phase::runnable;
    // A crash point does not end the thread's turn.
    const bool keeps_turn = can_continue && is_crash_point_due() && state.slice < traps_per_slice;
    if (can_continue)
        state.runnable.insert(keeps_turn ? state.runnable.begin() : state.runnable.end(), previous);
    free_removed();
    stop_at_crash_point();
    take_break_if_busy();
    run_root_work();
    for (long deadline = fire_timers(); state.runnable.empty(); deadline = fire_timers()) {
        state.idle_check();
        if (skip_to(deadline)) continue;
        state.traps = state.traps_at_last_break = 0;
        const long rest_begin = now();
        let_simulator_run(deadline);
        if (!std::exchange(state.is_pause_of_work, false)) count_rest(now() - rest_begin);
        run_root_work();
    }
    state.current = state.runnable.front();
    state.runnable.pop_front();
    state.current->owner->last_turn = ++state.turns;
    if (!keeps_turn) state.slice = 0;
}

// ---- loops that poll ----

void count_activity() {
    ++scheduler->activity;
    scheduler->paused_threads.wake();
}

void count_own_progress() {
    if (scheduler->current == nullptr) return;
    polling_state& polling = scheduler->current->polling;
    polling.weight = polling.clock_reads = polling.work_pauses = 0;
}

void count_disk_change() {
    ++scheduler->disk_changes;
    mark_disk_operation();
}

void count_polling(long weight) { polling_of(this_thread()).weight += weight; }

void count_clock_read() {
    const long work_time = std::exchange(scheduler->deferred_work_time, 0);
    thread& self = this_thread();
    charge(self, spend_clock_read(work_time));
    spend_work(1);
    count_polling(1);
    ++self.polling.clock_reads;
    ++machine().clock_reads;
    if (work_time == 0) return;
    scheduler->is_clock_ahead = true;
    scheduler->slice = traps_per_slice;
}

void defer_work_time(long time) { scheduler->deferred_work_time = time; }

bool has_deferred_work_time() { return scheduler->deferred_work_time != 0; }

void pause_if_polling(thread& self) {
    polling_state& polling = polling_of(self);
    if (polling.weight < polling_weight_max) return;
    const bool reads_clock = 2 * std::exchange(polling.clock_reads, 0) > polling_weight_max;
    // On a machine with peers, a loop of empty polls usually waits for one of them.
    const bool may_work = reads_clock || (polling.has_polled && machine().hosts.size() <= 1);
    if (may_work) ++polling.work_pauses;
    const long work_pause = (polling.work_pauses - short_work_pauses) * millisecond;
    const long time = may_work ? std::clamp(work_pause, millisecond, pause_max) : polling.pause;
    if (may_work ? time > millisecond : time == pause_max)
        report_harmless("polling",
                        "polls without waiting, so it is paused for up to 64 ms at a time");
    // After a pause, a loop that waits gets two more empty polls, and other loops start afresh.
    const bool waits = std::exchange(polling.has_polled, false) && (reads_clock || !may_work);
    polling.weight -= waits ? 2 * empty_poll_weight : polling_weight_max;
    pause_for(self, time);
    if (!may_work) polling.pause = std::min(2 * polling.pause, pause_max);
}

void pause_for(thread& self, long time) {
    self.polling.paused_since = now();
    scheduler->is_pause_of_work = true;
    watch(scheduler->paused_threads);
    self.state = thread::phase::waiting;
    self.alarm.set(now() + time);
}

void end_pause(thread& self) {
    if (self.polling.paused_since == never) return;
    charge(self, now() - std::exchange(self.polling.paused_since, never));
    clear_wait(self);
}

}  // namespace partita::guest
