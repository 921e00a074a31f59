// Finds the loop of a thread that has made no system call for some real time, by executing some of
// its instructions one at a time. Unless that ends the trial, the program cannot notice it.

#include <algorithm>
#include <optional>

#include <partita/text/hash.hpp>

#include <guest/base/user_memory.hpp>
#include <guest/host/link.hpp>
#include <guest/host/machine.hpp>
#include <guest/memory/address_space.hpp>
#include <guest/sites/breakpoints.hpp>
#include <guest/sites/coverage.hpp>
#include <guest/sites/loops.hpp>
#include <guest/sites/position.hpp>
#include <guest/tasks/scheduler.hpp>

#include "trap_flag.hpp"

namespace partita::guest {
namespace {

using protocol::loop_kind;

constexpr std::size_t short_probe_steps = 256;
constexpr std::size_t long_probe_steps = 4096;
/// A sequence counts as periodic if a probe contains it this often.
constexpr std::size_t periods_min = 3;

// In ticks without a trap. Probes are rare, because a step takes as long as 10,000 instructions.
constexpr long cycle_ticks = 2;
constexpr long counting_ticks = 5;
constexpr long long_probe_ticks = 10;
constexpr long probe_interval_ticks = 25;
/// A loop whose branches depend on its own work may be finite, so it gets this long to end.
constexpr long working_ticks = 50;
/// An additional long probe, so that one at `long_probe_ticks` can find the same loop again.
constexpr long early_probe_ticks = 7;

struct probe_step {
    std::array<greg_t, protocol::position_registers> registers{};
    std::uint64_t state = 0;
    /// The flags if it depends on them, and the floating-point and vector registers.
    std::uint64_t decision = 0;

    [[nodiscard]] long address() const { return registers[REG_RIP]; }
};

/// Each real process has its own.
struct probe_state {
    long silent_ticks = 0;
    std::size_t steps_max = 0;  ///< 0: no probe is running
    std::size_t steps = 0;
    std::size_t string_steps = 0;
    bool has_pause = false;  ///< the instruction that marks a spin loop
    long working_site = 0;   ///< of the previous long probe
};
constinit probe_state probe;
constinit std::array<probe_step, long_probe_steps> probe_steps{};

/// Returns the shortest period of the steps by this key, or 0.
std::size_t period_by(const auto& key) {
    for (std::size_t period = 1; period * periods_min <= probe.steps; ++period) {
        std::size_t index = period;
        while (index < probe.steps && key(probe_steps[index]) == key(probe_steps[index - period]))
            ++index;
        if (index == probe.steps) return period;
    }
    return 0;
}

/// A comparison with a register that advances by a multiple of 16 can set the same flags each time.
bool has_wide_stride(std::size_t period) {
    constexpr long stride = 16;
    for (std::size_t index = 0; index < protocol::position_registers; ++index) {
        const long change = probe_steps[period].registers[index] - probe_steps[0].registers[index];
        if (change != 0 && change % stride == 0) return true;
    }
    return false;
}

/// Chooses an instruction of the loop, independently of where the probe began. In a periodic loop
/// it is one that runs least often; otherwise one that runs about most often.
const probe_step& choose_site() {
    const std::size_t period = period_by([](const probe_step& it) { return it.address(); });
    const std::span steps(probe_steps.data(), period != 0 ? period : probe.steps);
    std::map<long, long> counts;
    long most = 0;
    for (const probe_step& each : steps) most = std::max(most, ++counts[each.address()]);
    const auto site =
        period != 0 ? std::ranges::min_element(counts, {}, [](const auto& it) { return it.second; })
                    : std::ranges::find_if(
                          counts, [&](const auto& it) { return 3 * it.second > 2 * most; });
    return *std::ranges::find(steps, site->first, &probe_step::address);
}

bool is_overdue() { return probe.silent_ticks * tick_interval >= machine().hang_time; }

/// Generated code counts its rounds until another thread has compiled it, so a busy wait looks like
/// work there. A pause also lets that thread run, so such a loop gets less time to end by itself.
bool may_await_compiler(long address) {
    const thread& self = this_thread();
    const address_space& memory = *self.owner->memory;
    const auto range = memory.find(address);
    return range != memory.ranges().end() && !range->second.source &&
           std::ranges::any_of(self.owner->threads, [&](const thread* other) {
               return other != &self && other->state == thread::phase::runnable;
           });
}

/// Returns the kind of site that a loop needs whose branches depend on its own work. Returns
/// nothing if the loop gets more time, or if no site would help.
std::optional<loop_kind> site_for_work(const protocol::code_point& point, long address,
                                       bool can_pause) {
    const bool is_new = point.loop_level == 0 || point.loop == loop_kind::awaits_stall;
    // It then gets the same site as otherwise, so only a finite loop has another trace.
    const bool is_patient = is_new && machine().is_patient;
    const bool is_long =
        is_patient ? is_overdue()
                   : probe.silent_ticks >=
                         (is_new && may_await_compiler(address) ? long_probe_ticks : working_ticks);
    if (!is_new && point.loop == loop_kind::waits)
        return is_overdue() && can_pause ? std::optional(loop_kind::waits) : std::nullopt;
    if (point.loop == loop_kind::outlasts)
        return is_long && can_pause ? std::optional(loop_kind::outlasts) : std::nullopt;
    // Such a loop probably waits for that thread. Its instructions may also serve ordinary work,
    // as in a runtime, and the other kinds would slow that down until the trial fails.
    if (is_new && machine().has_work_time && has_held_sibling(this_thread()) &&
        ((is_long && can_pause) || is_overdue()))
        return loop_kind::awaits_stall;
    if (!is_overdue() || (is_patient && can_pause))
        return is_new && is_long && can_pause ? std::optional(loop_kind::works) : std::nullopt;
    // Only clock reads and pauses count as processor time. A program that has measured how long
    // the loop takes has seen no time pass, and may have asked for too many rounds.
    if (point.loop != loop_kind::timed && this_process().processor_time > 0 &&
        this_thread().number != 0)
        return loop_kind::timed;
    return can_pause ? std::optional(loop_kind::outlasts) : std::nullopt;
}

void judge_probe() {
    const std::size_t period =
        period_by([](const probe_step& it) { return std::pair(it.address(), it.decision); });
    const bool is_cycle = period != 0 && period_by([](const auto& it) { return it.state; }) != 0;
    const bool is_waiting =
        is_cycle || (probe.silent_ticks >= counting_ticks &&
                     (probe.has_pause || (period != 0 && !has_wide_stride(period))));
    const probe_step& site = choose_site();
    const protocol::code_point point = code_point_at(site.address());
    const thread& self = this_thread();
    // Without a site in this loop, no other loop has had a turn since the thread entered it.
    const bool can_help = self.number != 0 && point.loop_level < protocol::loop_levels &&
                          may_be_released(self, point.loop_level == 0);
    const bool is_same_loop = probe.steps == long_probe_steps &&
                              std::exchange(probe.working_site, site.address()) == site.address();
    if (is_waiting) {
        // A loop that counts may be finite, so only the watchdog makes it a hang.
        if (!is_overdue() && !can_help && !(is_cycle && probe.silent_ticks >= working_ticks))
            return;
        report_loop(site.registers,
                    {.counts = !is_cycle, .is_hang = !can_help, .is_waiting = is_cycle});
    }
    const auto kind = site_for_work(point, site.address(), can_help && is_same_loop);
    if (!kind && !is_overdue()) return;
    report_loop(site.registers,
                {.counts = 1, .is_hang = !kind, .site = kind.value_or(loop_kind::waits)});
}

/// Conditional jumps, `setcc` and `cmovcc`.
bool reads_flags(std::span<const std::uint8_t> code) {
    if ((code[0] & 0xf0) == 0x40) code = code.subspan(1);  // a REX prefix
    const int family = code[1] & 0xf0;
    return (code[0] & 0xf0) == 0x70 ||
           (code[0] == 0x0f && (family == 0x80 || family == 0x90 || family == 0x40));
}

std::uint64_t with_float_registers(std::uint64_t hash, const _libc_fpstate& registers) {
    for (const _libc_xmmreg& each : registers._xmm) {
        for (const std::uint32_t part : each.element) hash = mix_bits(hash ^ part);
    }
    for (const _libc_fpxreg& each : registers._st) {
        for (const unsigned short part : each.significand) hash = mix_bits(hash ^ part);
    }
    return hash;
}

/// Returns false for an instruction that would notice the step, or needs too many.
bool record_step(const ucontext_t& context) {
    constexpr long arithmetic_flags = 0x8d5;
    constexpr std::size_t string_steps_per_step = 16;
    const greg_t* const registers = context.uc_mcontext.gregs;
    std::array<std::uint8_t, 3> code{};
    if (notices_step(registers[REG_RIP]) ||
        copy_from_user(code.data(), registers[REG_RIP], code.size()) != 0)
        return false;
    code[0] = as<std::uint8_t>(byte_at(registers[REG_RIP]));
    const bool has_repeat_prefix = code[0] == 0xf2 || code[0] == 0xf3;
    const std::uint8_t operation = code[(code[1] & 0xf0) == 0x40 ? 2 : 1];
    // A string instruction takes a step for each element, and cannot be a site.
    if (has_repeat_prefix && operation >= 0xa4 && operation <= 0xaf)
        return ++probe.string_steps < string_steps_per_step * probe.steps_max;
    probe.has_pause = probe.has_pause || (code[0] == 0xf3 && code[1] == 0x90);
    probe_step& step = probe_steps[probe.steps++];
    std::copy_n(registers, step.registers.size(), step.registers.begin());
    step.state = state_of(context);
    step.decision = with_float_registers(
        reads_flags(code) ? as<std::uint64_t>(registers[REG_EFL] & arithmetic_flags) : 0,
        *context.uc_mcontext.fpregs);
    return true;
}

void continue_probe(ucontext_t& context) {
    greg_t* const registers = context.uc_mcontext.gregs;
    const bool has_step = record_step(context);
    if (has_step && probe.steps < probe.steps_max) {
        registers[REG_EFL] |= trap_flag;
        return;
    }
    registers[REG_EFL] &= ~trap_flag;
    probe.steps_max = 0;
    constexpr std::size_t steps_min = 64;
    if (has_step || (probe.string_steps > probe.steps && probe.steps >= steps_min)) {
        judge_probe();
    } else if (is_overdue()) {
        report_loop({registers, protocol::position_registers}, {.is_hang = 1});
    }
}

}  // namespace

bool notices_step(long address) {
    std::array<std::uint8_t, 2> code{};
    if (address >= kernel_address || this_process().memory->stubs.contains(address) ||
        copy_from_user(code.data(), address, code.size()) != 0)
        return true;
    code[0] = as<std::uint8_t>(byte_at(address));
    const bool is_system_call = code[0] == 0x0f && code[1] == 0x05;
    const bool pushes_flags = code[0] == 0x9c;
    return is_system_call || pushes_flags;
}

void on_tick(ucontext_t& context) {
    const long silent_ticks = ++probe.silent_ticks;
    if (silent_ticks >= cycle_ticks) report_computing();
    const bool is_short = silent_ticks == cycle_ticks || silent_ticks == counting_ticks;
    const bool is_long = silent_ticks == long_probe_ticks ||
                         silent_ticks % probe_interval_ticks == 0 || is_overdue() ||
                         (silent_ticks == early_probe_ticks &&
                          may_await_compiler(context.uc_mcontext.gregs[REG_RIP]));
    if ((!is_short && !is_long) || has(context.uc_mcontext.gregs[REG_EFL], trap_flag)) return;
    probe.steps_max = is_long ? long_probe_steps : short_probe_steps;
    probe.steps = probe.string_steps = 0;
    probe.has_pause = false;
    continue_probe(context);
}

bool handle_probe_step(const siginfo_t& details, ucontext_t& context) {
    if (probe.steps_max != 0) {
        if (details.si_signo == SIGTRAP && details.si_code == TRAP_TRACE) {
            continue_probe(context);
            return true;
        }
        probe.steps_max = 0;
        context.uc_mcontext.gregs[REG_EFL] &= ~trap_flag;
    }
    end_probe();
    return false;
}

void end_probe() {
    probe.silent_ticks = 0;
    probe.working_site = 0;
}

}  // namespace partita::guest
