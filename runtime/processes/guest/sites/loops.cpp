#include "loops.hpp"

#include <algorithm>

#include <partita/text/hash.hpp>

#include "../base/user_memory.hpp"
#include "../tasks/interval_timer.hpp"
#include "../tasks/scheduler.hpp"

namespace partita::guest {
namespace {

/// A site at the first level gives up after this long, or after this many visits without a cycle.
constexpr long first_patience = 2 * second;
constexpr long first_visits_max = 1024;
constexpr int bits_per_level = 5;

/// Returns whether the thread has been in this state before.
bool repeats_state(spin_state& spin, std::uint64_t state) {
    if (state == spin.marked_state) {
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
bool is_stuck(const thread& other) {
    if (other.spin.since != never) return now() - other.spin.since >= first_patience / 2;
    const long number = other.registers[REG_RAX];
    return other.state == thread::phase::waiting && other.call.is_retry &&
           other.call.deadline == never &&
           (number == SYS_futex || number == SYS_wait4 || number == SYS_waitid);
}

}  // namespace

std::uint64_t state_of(const ucontext_t& context) {
    // Code without optimisation keeps its variables there, partly below the stack pointer.
    constexpr long red_zone_bytes = 128;
    const greg_t* const registers = context.uc_mcontext.gregs;
    std::array<std::uint64_t, 48> stack{};
    (void)copy_from_user(stack.data(), registers[REG_RSP] - red_zone_bytes, sizeof stack);
    std::uint64_t hash = 0;
    for (std::size_t index = 0; index < protocol::position_registers; ++index)
        hash = mix_bits(hash ^ as<std::uint64_t>(registers[index]));
    for (const std::uint64_t word : stack) hash = mix_bits(hash ^ word);
    return hash;
}

bool may_be_released(const thread& self) {
    for (const auto& [id, owner] : all_processes()) {
        if (owner.job != self.owner->job) continue;
        if (has_timer(owner)) return true;
        for (const thread* const other : owner.threads) {
            if (other != &self && (other->held_until > now() || !is_stuck(*other))) return true;
        }
    }
    return false;
}

spin_outcome visit_loop(thread& self, const protocol::code_point& point,
                        const ucontext_t& context) {
    constexpr long first_visits = 256;
    constexpr long later_visits = 8;
    const int scale = bits_per_level * (point.loop_level - 1);
    spin_state& spin = self.spin;
    ++spin.visits;
    if (repeats_state(spin, state_of(context))) {
        // Another cycle than at the last pause shows that the thread has made progress.
        if (std::exchange(spin.paused_state, spin.marked_state) != spin.marked_state &&
            point.loop_counts == 0)
            spin.since = never;
    } else if (point.loop_counts == 0) {
        if (spin.visits < first_visits_max << scale) return spin_outcome::continues;
        spin = {};
        return spin_outcome::rests;
    } else if (spin.visits < (spin.since == never ? first_visits : later_visits)) {
        return spin_outcome::continues;
    }
    spin.visits = 0;
    if (spin.since == never) spin.since = now();
    if (now() - spin.since <= first_patience << scale && may_be_released(self))
        return spin_outcome::pauses;
    spin = {};
    return spin_outcome::rests;
}

/// The pause grows with the wait, so that a long wait is cheap and a short one is not much longer.
void pause_in_loop(thread& self) {
    constexpr long pause_min = 20 * microsecond;
    constexpr long pause_max = 64 * millisecond;
    constexpr long pauses_per_wait = 16;
    pause_for(self, std::clamp((now() - self.spin.since) / pauses_per_wait, pause_min, pause_max));
}

}  // namespace partita::guest
