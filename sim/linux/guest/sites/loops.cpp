#include "loops.hpp"

#include <algorithm>
#include <map>

#include <partita/text/hash.hpp>
#include <processor/guest.hpp>

#include "../base/heap.hpp"
#include "../base/user_memory.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../tasks/interval_timer.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/work_time.hpp"
#include "position.hpp"

namespace partita::guest {
namespace {

/// A site at the first level gives up after this long, or after this many visits without a cycle.
constexpr long first_patience = 2 * second;
constexpr long first_visits_max = 1024;
constexpr int bits_per_level = 5;
/// A loop that has waited for this long may be one that nothing ends.
constexpr long suspicious_wait = first_patience / 2;

struct loop_history {
    /// How often a thread has run other code than a round of the loop in which it waits.
    std::uint64_t memory_changes = 1;
    /// How often each site of the kind `works` has paused a thread, by its offset.
    std::map<std::uint32_t, long> work_pauses;
    long work_time = 0;  ///< that a site of the kind `timed` has last added
};
constinit shared_state<loop_history> loops_so_far;

/// Returns whether the thread has been in this state before.
bool repeats_state(spin_state& spin, std::uint64_t state) {
    // The search doubles its stride for each new state, and a thread that takes a spin lock in each
    // round has a new one each time. The first visits stay the same, for the ordinals of stalls.
    constexpr long restart_steps = 256;
    if (state == spin.marked_state) {
        if (spin.steps_max >= restart_steps) spin.steps_max = 2 * (spin.steps + 1);
        spin.steps = 0;
        return true;
    }
    if (++spin.steps > spin.steps_max) {
        spin.marked_state = state;
        spin.steps_max = 2 * std::exchange(spin.steps, 0);
    }
    return false;
}

/// Whether only another thread of its program can make it do anything new.
bool is_stuck(const thread& other, bool has_changed_memory) {
    if (other.spin.since != never) {
        return !has_changed_memory && other.spin.changes_seen == loops_so_far->memory_changes &&
               now() - other.spin.since >= suspicious_wait;
    }
    const long number = other.call.number;
    return other.state == thread::phase::waiting && other.call.is_retry &&
           other.call.deadline == never &&
           (number == SYS_futex || number == SYS_wait4 || number == SYS_waitid);
}

bool has_other_spinner(const thread& self) {
    return std::ranges::any_of(all_processes(), [&](const auto& it) {
        return std::ranges::any_of(it.second.threads, [&](const thread* other) {
            return other != &self && other->spin.since != never;
        });
    });
}

/// Ends a round of a traced turn, and returns whether another one follows. No thread runs between
/// the two rounds, so the second only waits. If the first took another path, the thread has left
/// its loop and come back, which its registers need not show.
bool needs_traced_round(spin_state& spin) {
    spin_state::traced_turn& turn = spin.turn;
    if (!turn.is_active) return false;
    turn.steps = 0;
    if (++turn.round < turn.paths.size()) return true;
    if ((turn.paths.front() & ~turn.paths.back()).any()) spin.since = never;
    turn = {.is_complete = true};
    return false;
}

/// Tells the simulator that the thread's time no longer is that of a fast computer.
void report_pause(thread& self, const ucontext_t& context, bool is_tentative) {
    // The thread's registers are saved again before they are next used.
    std::copy_n(registers_in(context), self.registers.size(), self.registers.begin());
    send_position(self);
    send(protocol::work_paused{self.number, is_tentative});
}

/// A calibration doubles its rounds until they take long enough, so the time doubles too.
void time_work(thread& self, const ucontext_t& context) {
    constexpr long work_time_min = 125 * millisecond;
    constexpr long work_time_max = 4 * second;
    if (has_deferred_work_time()) return;
    long& time = loops_so_far->work_time;
    if (time == 0) report_pause(self, context, false);
    time = std::clamp(2 * time, work_time_min, work_time_max);
    defer_work_time(time);
}

/// Call before each pause in a loop that may be finite. The patience is that of the site, because
/// the signals of a runtime such as Go's divide one loop into many.
void pause_work(thread& self, const protocol::code_point& point, const ucontext_t& context) {
    if (point.loop == protocol::loop_kind::outlasts) {
        if (!std::exchange(self.spin.is_pause_reported, true)) report_pause(self, context, false);
        return;
    }
    constexpr long pauses_max = 4096;  // four minutes for one thread that is not interrupted
    const long pauses = ++loops_so_far->work_pauses[point.offset];
    // Where work takes time anyway, such a pause is nothing that could excuse a failure.
    if (pauses == 1 && !machine().has_work_time) report_pause(self, context, true);
    if (pauses <= pauses_max && may_be_released(self, false)) return;
    report_loop({registers_in(context), protocol::position_registers},
                {.counts = 1, .site = protocol::loop_kind::unpaused});
}

}  // namespace

std::uint64_t state_of(const ucontext_t& context) {
    // Code without optimisation keeps its variables there, partly below the stack pointer.
    const register_word* const registers = registers_in(context);
    std::array<std::uint64_t, 48> stack{};
    (void)copy_from_user(stack.data(),
                         registers[processor::stack_register] - processor::red_zone_bytes,
                         sizeof stack);
    std::uint64_t hash = 0;
    for (std::size_t index = 0; index < protocol::position_registers; ++index)
        hash = mix_bits(hash ^ as<std::uint64_t>(registers[index]));
    for (const std::uint64_t word : stack) hash = mix_bits(hash ^ word);
    return hash;
}

bool may_be_released(const thread& self, bool has_changed_memory) {
    for (const auto& [id, owner] : all_processes()) {
        if (owner.job != self.owner->job) continue;
        if (has_timer(owner) || !owner.operations.empty()) return true;
        for (const thread* const other : owner.threads) {
            if (other == &self) continue;
            if (other->held_until > now() || !is_stuck(*other, has_changed_memory)) return true;
        }
    }
    return false;
}

bool has_held_sibling(const thread& self) {
    return std::ranges::any_of(self.owner->threads, [&](const thread* other) {
        return other != &self && other->held_until > now();
    });
}

bool spares(const protocol::code_point& point, const thread& visitor) {
    return visitor.number < point.loop_first_thread && point.loop != protocol::loop_kind::timed &&
           point.loop != protocol::loop_kind::unpaused;
}

spin_outcome visit_loop(thread& self, const protocol::code_point& point,
                        const ucontext_t& context) {
    constexpr long first_visits = 256;
    constexpr long later_visits = 8;
    const int scale = bits_per_level * (point.loop_level - 1);
    spin_state& spin = self.spin;
    if (spares(point, self)) return spin_outcome::rests;
    const bool awaits_stall = point.loop == protocol::loop_kind::awaits_stall;
    if (awaits_stall && !has_held_sibling(self)) return spin_outcome::rests;
    if (point.loop == protocol::loop_kind::timed) {
        time_work(self, context);
        return spin_outcome::rests;
    }
    ++spin.visits;
    if (needs_traced_round(spin)) return spin_outcome::continues;
    if (repeats_state(spin, state_of(context))) {
        // Another cycle than at the last pause shows that the thread has made progress.
        if (std::exchange(spin.paused_state, spin.marked_state) != spin.marked_state &&
            point.loop_counts == 0)
            spin.since = never;
    } else if (point.loop_counts == 0) {
        if (spin.visits < first_visits_max << scale) return spin_outcome::continues;
        spin = {};
        count_memory_change();
        return spin_outcome::rests;
    } else if (spin.visits < (spin.changes_seen == 0 ? first_visits : later_visits)) {
        return spin_outcome::continues;
    }
    spin.visits = 0;
    // Only a traced turn shows that the thread has not left its loop and come back.
    const bool is_traced = std::exchange(spin.turn.is_complete, false);
    if (spin.since == never || (!is_traced && point.loop == protocol::loop_kind::waits))
        count_memory_change();
    if (spin.since == never) spin.since = now();
    spin.changes_seen = loops_so_far->memory_changes;
    const bool has_patience = now() - spin.since <= first_patience << scale;
    if (awaits_stall || point.loop == protocol::loop_kind::works ||
        (has_patience && may_be_released(self, false))) {
        if (point.loop != protocol::loop_kind::waits) pause_work(self, point, context);
        spin.turn.is_active = point.loop == protocol::loop_kind::waits &&
                              now() - spin.since >= suspicious_wait && has_other_spinner(self);
        return spin_outcome::pauses;
    }
    if (!has_patience) count_memory_change();
    spin = {};
    return spin_outcome::rests;
}

bool trace_turn(thread& self, long address, bool has_stepped) {
    constexpr long round_steps_max = 256;
    spin_state::traced_turn& turn = self.spin.turn;
    if (!turn.is_active) return false;
    if (has_stepped) ++turn.steps;
    if (turn.steps >= round_steps_max) return false;
    turn.paths[turn.round].set(as<std::size_t>(address) % turn.address_classes);
    if (!notices_step(address)) return true;
    turn.steps = round_steps_max;
    return false;
}

/// `registers` may be those of an earlier step, but a loop's callers stay the same.
void report_loop(std::span<const register_word> registers, protocol::loop_found report) {
    thread& self = this_thread();
    std::ranges::copy(registers, self.registers.begin());
    report.thread = self.number;
    (void)copy_from_user(&report.first_bytes, registers[processor::instruction_register],
                         sizeof report.first_bytes);
    send_position(self);
    send(report);
    halt();
}

void leave_loop(thread& self) {
    if (self.spin.is_pause_reported) send(protocol::work_released{self.number});
    self.spin = {};
    count_memory_change();
}

void count_memory_change() { ++loops_so_far->memory_changes; }

/// The pause grows with the wait, so that a long wait is cheap and a short one is not much longer.
void pause_in_loop(thread& self) {
    constexpr long pause_min = 20 * microsecond;
    constexpr long sleep_max = 64 * millisecond;
    constexpr long pauses_per_wait = 16;
    constexpr long events_per_pause = 256;
    const long time =
        std::max((now() - self.spin.since) / pauses_per_wait, time_of_work(events_per_pause));
    pause_for(self, std::clamp(time, pause_min, sleep_max));
}

}  // namespace partita::guest
