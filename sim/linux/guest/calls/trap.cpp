// Every system call arrives here, through the signal handler or from a stub (see call_stubs.hpp). A
// thread is a set of saved registers, and a switch of threads continues with another set.

#include "trap.hpp"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>

#include <processor/guest.hpp>

#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "../memory/address_space.hpp"
#include "../memory/loader.hpp"
#include "../memory/memory_use.hpp"
#include "../proc/waits.hpp"
#include "../sites/body.hpp"
#include "../sites/breakpoints.hpp"
#include "../sites/coverage.hpp"
#include "../sites/debugger.hpp"
#include "../sites/loops.hpp"
#include "../sites/stack_dump.hpp"
#include "../sites/uncontrolled.hpp"
#include "../sites/visits.hpp"
#include "../tasks/crash_points.hpp"
#include "../tasks/gaps.hpp"
#include "../tasks/interval_timer.hpp"
#include "../tasks/lifecycle.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/signals.hpp"
#include "../tree/file_uses.hpp"
#include "change_calls.hpp"
#include "dispatch.hpp"

extern "C" char real_call_end[], real_signal_return[];

namespace partita::guest {
namespace {

using processor::call_register;
using processor::instruction_register;

constinit volatile bool is_in_kernel = false;

// ---- one call ----

/// The registers of rt_sigreturn are not those of a call.
void visit_call(thread& self, long number, bool is_return) {
    if (watching().is_active && number != SYS_rt_sigreturn && !self.next_image &&
        self.state != thread::phase::exited && find_row(row_family::call, number) != nullptr)
        visit_point(self, protocol::call_point(number, is_return));
}

void finish_call(thread& self, long number, long outcome) {
    self.registers[processor::result_register] = outcome;
    call_state& call = self.call;
    if (machine().traces_calls) {
        send(protocol::call_ended{number, outcome, as<std::uint32_t>(self.id), call.digest,
                                  self.number, std::exchange(machine().clock_reads, 0)},
             call.path);
        call.path.clear();
        call.digest = 0;
    }
    tree::end_uses_of_call();
    // Not `call = {}`, which would free the memory of the list after every call.
    call.is_active = call.is_retry = call.is_date = call.is_ended_by_stop = false;
    call.deadline = never;
    self.awaited = 0;
    call.progress = 0;
    call.scratch.reset();
    call.descriptors.clear();
    // The mask of ppoll and its relatives applies to a handler only if that interrupts the call.
    if (self.mask_after_call && outcome != -EINTR)
        set_mask(*std::exchange(self.mask_after_call, {}));
    visit_call(self, number, true);
}

/// Ends a blocked call so that a handler can run.
void interrupt_call(thread& self, long number, int signal) {
    if (self.call.progress > 0) return finish_call(self, number, self.call.progress);
    const bool restarts = self.call.on_signal == interruption::restarts &&
                          has(self.owner->actions[as<std::size_t>(signal)].flags, SA_RESTART);
    finish_call(self, number, -EINTR);
    if (!restarts) return;
    // The result has replaced one of these.
    self.registers[call_register] = number;
    self.registers[processor::argument_registers.front()] = self.call.arguments.front();
    self.registers[instruction_register] -= processor::call_instruction_bytes;
}

void attempt_call(thread& self) {
    const long number = self.call.number;
    clear_wait(self);
    if (self.call.is_ended_by_stop)
        return finish_call(self, number, self.call.progress > 0 ? self.call.progress : -EINTR);
    const long outcome = dispatch(self.call);
    // The result of rt_sigreturn is any value of the interrupted code.
    if (outcome != blocked || number == SYS_rt_sigreturn) {
        self.waiters.clear();
        if (outcome >= 0) mark_system_v_call(number);
        return finish_call(self, number, outcome);
    }
    const int signal = next_signal(self);
    if (signal == 0) {
        suspend(self);
        if (number == SYS_futex) check_mutex_cycle(self);
        return;
    }
    clear_wait(self);
    if (has_handler(*self.owner, signal)) return interrupt_call(self, number, signal);
    // If the signal only stops the process, stop_process() decides whether the call continues.
    self.call.is_retry = true;
    deliver_signal(self, *take_signal(self, signal_bit(signal)));
}

// ---- one thread ----

/// What a thread must do in its own memory before its first instruction.
void prepare_first_run(thread& self) {
    if (self.next_image) load_program(self);
    if (std::exchange(self.is_fresh_fork, false)) self.owner->memory->apply_fork_advice();
    if (self.set_at_start != 0) (void)user<int>{std::exchange(self.set_at_start, 0)}.write(self.id);
}

/// Does the next thing for the current thread, which is runnable and carried here. Returns true if
/// nothing is left to do, so that it can continue in the program.
bool advance(thread& self) {
    process& owner = *self.owner;
    end_pause(self);
    if (has(self.pending.set, signal_bit(SIGKILL))) {
        exit_process(SIGKILL);
    } else if (owner.is_stopped || self.tracer != 0) {
        park(self, thread::phase::stopped);
    } else if (run_woken_worker() || begin_dump(self) || wait_if_held(self)) {
        return false;
    } else if (self.stop.bytes != 0) {
        return true;  // no signal interrupts an instruction
    } else if (self.call.is_active && has_unvisited_states() && changes_without_site(self)) {
        mark_change(protocol::point_reason::before_change);
    } else if (self.call.is_active) {
        attempt_call(self);
        complete_fork();  // may return in the child, so nothing follows
    } else if (self.next_image || self.is_fresh_fork || self.set_at_start != 0) {
        prepare_first_run(self);
    } else if (!std::exchange(self.has_started, true)) {
        visit_point(self, protocol::start_point);
    } else if (const int signal = next_signal(self)) {
        deliver_signal(self, *take_signal(self, signal_bit(signal)));
    } else if (self.mask_after_call) {
        set_mask(*std::exchange(self.mask_after_call, {}));
    } else if (std::exchange(self.yields_after_call, false)) {
        yield();
    } else {
        for (const auto& [id, each] : owner.timers) each->check_processor_time();
        if (next_signal(self) != 0) return false;
        pause_if_polling(self);
        return self.state == thread::phase::runnable;
    }
    return false;
}

/// Returns when the current thread can continue in the program, in this real process.
void run_threads() {
    for (;;) {
        thread* const self = current_thread();
        if (self == nullptr || self->state != thread::phase::runnable || is_crash_point_due()) {
            switch_thread();
        } else if (!is_carried_here(*self->owner)) {
            pass_turn();
        } else if (self->work != nullptr) {
            self->work->advance();
        } else if (advance(*self)) {
            return;
        }
    }
}

// ---- the signal handler ----

void end_spin(thread& self) {
    // The site of its loop may lie inside a lock. The waiter that it wakes must run before it takes
    // that lock again.
    self.yields_after_call = self.spin.since != never && self.registers[call_register] == SYS_futex;
    leave_loop(self);
}

void count_entry(const thread& self) {
    // The search for libraries depends on the processor, so its calls do not count.
    const long number = self.registers[call_register];
    count_trap(number != SYS_openat && number != SYS_newfstatat);
}

void begin_call(thread& self) {
    self.call.number = self.registers[call_register];
    for (std::size_t index = 0; index < self.call.arguments.size(); ++index)
        self.call.arguments[index] = self.registers[processor::argument_registers[index]];
    self.call.is_active = true;
    if (self.call.number != SYS_futex) self.contention = {};
    if (machine().memory_bytes_max != 0) check_memory_use(self);
    check_body(self);
    follow_dump(self);
    visit_call(self, self.call.number, false);
}

/// A tick has come while the guest kernel was running, as most do in a loop of slow calls.
constinit volatile bool has_missed_tick = false;

[[noreturn]] void continue_program() {
    run_threads();
    if (has_missed_tick) {
        has_missed_tick = false;
        if (is_halt_requested()) halt_with_waits();
    }
    thread& next = this_thread();
    control_new_code();
    plant_coverage();
    plant_breakpoints(next);
    auto registers = next.registers;
    if (next.stop.address != 0) leave_breakpoint(next, registers.data());
    if (machine().is_debugged)
        leave_for_debugger(next, registers.data(), next.vector_registers.bytes().data(), true);
    is_in_kernel = false;
    continue_thread(next, registers.data());
}

[[noreturn]] void on_direct_call() {
    is_in_kernel = true;
    thread& self = this_thread();
    end_probe();
    end_spin(self);
    begin_call(self);
    count_entry(self);
    continue_program();
}

void enter_kernel(thread& self, const siginfo_t& details, const ucontext_t& context) {
    save_registers(self, context);
    end_spin(self);
    if (details.si_signo == SIGSYS) {
        restore_call(self, details);
        if (details.si_arch != processor::call_architecture)
            reach_limit("unsupported program: it makes 32-bit system calls");
        address_space& memory = *self.owner->memory;
        // A debugger must see the program's own instructions.
        if (!machine().is_debugged)
            memory.stubs.count_trap(
                memory, self.registers[instruction_register] - processor::call_instruction_bytes,
                self.registers[call_register], direct_entry(on_direct_call));
        begin_call(self);
    } else if (!emulate_counter(self, details)) {
        end_dump_at_fault(self);
        deliver_fault(self, details);
    }
    count_entry(self);
}

void recover_from_fault(ucontext_t& context) {
    register_word& instruction = registers_in(context)[instruction_register];
    if (const long recovery = recovery_address(instruction)) {
        instruction = recovery;
        return;
    }
    reach_limit("defect of Partita: the guest kernel faulted at offset " +
                std::to_string(instruction - kernel_address));
}

/// Returns false if the thread continues at once, with the registers in the context.
bool needs_scheduler(thread& self, const siginfo_t& details, ucontext_t& context) {
    if (handle_coverage(details, context) || handle_probe_step(details, context) ||
        handle_uncontrolled(details, context))
        return false;
    const trap_outcome outcome = handle_breakpoint(self, details, context);
    if (outcome == trap_outcome::of_program) {
        enter_kernel(self, details, context);
    } else if (outcome == trap_outcome::schedules) {
        save_registers(self, context);
        apply_breakpoint(self);
    }
    return outcome != trap_outcome::continues;
}

void on_signal(int signal, siginfo_t* details, ucontext_t* context) {
    // The guest kernel's addresses include the vDSO, and the entry and return of this handler.
    if (signal == SIGPROF &&
        (is_in_kernel || registers_in(*context)[instruction_register] >= kernel_address)) {
        has_missed_tick = true;
        return;
    }
    if (is_in_kernel) return recover_from_fault(*context);
    is_in_kernel = true;
    thread* const self = current_thread();
    if (self == nullptr) set_first_vector_registers(first_vectors_in(*context));
    if (signal == SIGPROF && self != nullptr && is_halt_requested()) {
        save_registers(*self, *context);
        halt_with_waits();
    }
    const bool is_debugged = machine().is_debugged && self != nullptr;
    if (is_debugged && take_debugger_signal(*self, *details, *context)) {
        // The program has not noticed it.
    } else if (signal == SIGPROF) {
        on_tick(*context);
    } else if (self == nullptr || needs_scheduler(*self, *details, *context)) {
        continue_program();
    }
    if (is_debugged)
        leave_for_debugger(*self, registers_in(*context), vectors_in(*context).data(), false);
    is_in_kernel = false;
    continue_context(*context);
}

void install_handler() {
    const stack_t stack{kernel_stack().data(), 0, kernel_stack().size()};
    real(SYS_sigaltstack, &stack);
    constexpr unsigned long has_restorer = 0x04000000;
    const signal_action action{as<long>(&on_signal),
                               SA_SIGINFO | SA_ONSTACK | SA_NODEFER | SA_RESTART | has_restorer,
                               as<long>(real_signal_return)};
    for (const int signal : {SIGSYS, SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGPROF})
        real(SYS_rt_sigaction, signal, &action, 0, sizeof action.mask);
    real(SYS_rt_sigprocmask, SIG_SETMASK, &action.mask, 0, sizeof action.mask);
}

/// Allows the one system call instruction in real_call(), and traps all others.
void install_filter() {
    constexpr int word_bits = 32;
    constexpr std::uint32_t low_word = offsetof(seccomp_data, instruction_pointer);
    constexpr std::uint32_t high_word = low_word + sizeof(std::uint32_t);
    const auto address = as<std::uint64_t>(real_call_end);
    sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, low_word),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, as<std::uint32_t>(address), 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, high_word),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, as<std::uint32_t>(address >> word_bits), 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        // The signal gets the low bits of the first argument, for restore_call().
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args)),
        BPF_STMT(BPF_ALU | BPF_AND | BPF_K, SECCOMP_RET_DATA),
        BPF_STMT(BPF_ALU | BPF_OR | BPF_K, SECCOMP_RET_TRAP), BPF_STMT(BPF_RET | BPF_A, 0)};
    const sock_fprog filter{std::size(code), code};
    if (real(SYS_prctl, PR_SET_NO_NEW_PRIVS, 1) < 0 ||
        real(SYS_prctl, PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) < 0)
        reach_limit("unsupported program: this system forbids seccomp filters");
}

}  // namespace

void start_trapping() {
    install_handler();
    if (real(SYS_prctl, PR_SET_TSC, PR_TSC_SIGSEGV) < 0)
        report_harmless("counter", "can read the real time from the processor on this computer");
    // With huge pages, the real machine would decide which pages count as touched.
    if (machine().memory_bytes_max != 0) real(SYS_prctl, PR_SET_THP_DISABLE, 1, 0, 0, 0);
    start_ticks(tick_interval);
    install_filter();
    // This call has no thread. The handler returns into the first program instead.
    for (;;) processor::system_call(SYS_getpid);
}

}  // namespace partita::guest
