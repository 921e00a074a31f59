// This processor has no single steps for a process itself. So no instruction has a site, and a loop
// without system calls cannot be paused. The simulator says so in its results.

#include <guest/host/link.hpp>
#include <guest/host/machine.hpp>
#include <guest/memory/call_stubs.hpp>
#include <guest/sites/breakpoints.hpp>
#include <guest/sites/loops.hpp>
#include <processor/guest.hpp>

namespace partita::guest {
namespace {

/// Since the last trap of this real process.
constinit long silent_ticks = 0;

}  // namespace

bool has_single_step(const register_word*) { return false; }
void begin_single_step(register_word*) {}
void end_single_step(const siginfo_t&, register_word*) {}

// ---- breakpoints ----

void receive_code_points(std::string_view) {}
void forget_code_points() {}
void plant_breakpoints(thread&) {}
trap_outcome handle_breakpoint(thread&, const siginfo_t&, ucontext_t&) {
    return trap_outcome::of_program;
}
void leave_breakpoint(thread&, register_word*) {}
void apply_breakpoint(thread&) {}
protocol::code_point code_point_at(long) { return {}; }

// ---- loops ----

bool notices_step(long) { return true; }

void on_tick(ucontext_t& context) {
    if (++silent_ticks > 1) report_computing();
    if (silent_ticks * tick_interval < machine().hang_time) return;
    const thread& self = this_thread();
    const bool needs_pause = self.number != 0 && may_be_released(self, true);
    report_loop({registers_in(context), protocol::position_registers}, {.is_hang = !needs_pause});
}

bool handle_probe_step(const siginfo_t&, ucontext_t&) {
    end_probe();
    return false;
}

void end_probe() { silent_ticks = 0; }

// ---- Every system call is a trap, because only the real kernel can return from one. ----

// NOLINTBEGIN(readability-convert-member-functions-to-static): other processors have a state
void call_stubs::count_trap(const address_space&, long, long, long) {}
void call_stubs::give_way(long, long) {}
void call_stubs::remove() {}
bool call_stubs::contains(long) const { return false; }
// NOLINTEND(readability-convert-member-functions-to-static)

}  // namespace partita::guest
