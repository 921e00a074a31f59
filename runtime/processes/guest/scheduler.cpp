// Traps system calls and runs the node's threads one at a time. A thread is a set of saved
// registers; the signal handler switches threads by returning with another set.

#include <asm/prctl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/futex.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>

#include <utility>

#include "kernel.hpp"

// The only system call instruction that the filter allows.
extern "C" char real_call_end[], real_signal_return[];
asm(R"(
    .pushsection .text
    .globl real_call
real_call: mov %rdi, %rax; mov %rsi, %rdi; mov %rdx, %rsi; mov %rcx, %rdx
    mov %r8, %r10; mov %r9, %r8; mov 8(%rsp), %r9
1:  syscall
real_call_end: ret
real_signal_return: mov $15, %eax; jmp 1b
    .popsection
)");

namespace partita::guest {

std::array<call_handler, 512> handlers;

namespace {

constexpr long calls_max = 1'000'000;
constexpr long calls_per_slice = 64;
/// In thread::polling, a clock read counts 1.
constexpr long empty_poll_weight = 512;
constexpr long polling_max = 16 * empty_poll_weight;
constexpr long pause_max = 64 * millisecond;
/// Waits that end this soon pass without asking the simulator.
constexpr long short_wait = millisecond / 10;

alignas(64) char handler_stack[256 * 1024];
void* call_exit[5];
volatile bool is_in_kernel = false;
volatile bool is_in_call = false;
volatile int call_error = 0;
int own_id = 0;
long loaded_thread_pointer = 0;

void wait_for_turn() {
    for (;;) {
        const int running = __atomic_load_n(&state().running, __ATOMIC_ACQUIRE);
        if (running == own_id) return;
        real(SYS_futex, &state().running, FUTEX_WAIT, running);
    }
}

void switch_to(thread& next) {
    const bool has_exited = state().processes[own_id].status.has_value();
    state().current = &next;
    state().slice = 0;
    next.waits = false;
    if (next.owner->id == own_id) return;
    __atomic_store_n(&state().running, next.owner->id, __ATOMIC_RELEASE);
    real(SYS_futex, &state().running, FUTEX_WAKE, INT32_MAX);
    if (has_exited) real(SYS_exit_group, 0);
    wait_for_turn();
}

/// Selects the next thread that can run, in order of id. While there is none, the node is
/// quiescent and the simulator runs.
void switch_thread() {
    auto& threads = state().threads;
    const int previous = this_thread().id;
    std::erase_if(threads, [](const auto& it) { return it.second.exited; });
    for (;;) {
        long deadline = fire_timers();
        auto it = threads.upper_bound(previous);
        for (std::size_t left = threads.size(); left > 0; --left, ++it) {
            if (it == threads.end()) it = threads.begin();
            thread& next = it->second;
            if (!next.waits || next.deadline <= state().now) return switch_to(next);
            deadline = std::min(deadline, next.deadline);
        }
        if (deadline < state().now + short_wait &&
            deadline < state().simulator_time + millisecond) {
            state().now = deadline;
        } else {
            state().calls = 0;
            ask({record_kind::idle, deadline});
        }
    }
}

void finish_call(thread& self, long number, long result) {
    self.registers[REG_RAX] = result;
    self.in_call = false;
    self.futex = nullptr;
    self.awaited = 0;
    self.awaited_file.reset();
    if (!state().traces_calls) return;
    send({.kind = record_kind::call,
          .number = number,
          .value = result,
          .thread = as<std::uint32_t>(self.id),
          .digest = std::exchange(state().call_digest, 0)},
         std::exchange(state().call_path, {}));
}

void attempt_call(thread& self) {
    auto& registers = self.registers;
    const long number = registers[REG_RAX];
    const auto index = as<std::size_t>(number);
    if (index >= handlers.size() || handlers[index].invoke == nullptr)
        refuse("is not simulated", as<unsigned>(number));
    const long arguments[] = {registers[REG_RDI], registers[REG_RSI], registers[REG_RDX],
                              registers[REG_R10], registers[REG_R8],  registers[REG_R9]};
    is_in_call = true;
    const long result = handlers[index].invoke(handlers[index].function, arguments);
    is_in_call = false;
    if (result != blocked) return finish_call(self, number, result);
    const int signal = next_signal(self);
    if (signal == 0) {
        self.waits = self.is_retry = true;
        self.polling = 0;
        self.has_polled = false;
    } else if (self.restartable &&
               (self.owner->actions[as<std::size_t>(signal)].flags & SA_RESTART) != 0) {
        finish_call(self, number, -EINTR);
        registers[REG_RAX] = number;
        registers[REG_RIP] -= 2;
    } else {
        finish_call(self, number, -EINTR);
    }
}

/// Without a pause, a program that polls in a loop would stop virtual time.
void pause_if_polling(thread& self) {
    if (self.polling < polling_max) return;
    if (self.pause == pause_max)
        report_limit("polls without waiting, so it is paused for up to 64 ms at a time");
    self.polling -= std::exchange(self.has_polled, false) ? 2 * empty_poll_weight : polling_max;
    self.waits = self.watches = true;
    self.deadline = state().now + self.pause;
    self.pause = std::min(2 * self.pause, pause_max);
}

/// Returns when the current thread belongs to this process and can continue in the program.
[[gnu::noinline]] void run_threads() {
    if (__builtin_setjmp(call_exit) != 0 && call_error != 0)
        finish_call(this_thread(), this_thread().registers[REG_RAX], -call_error);
    for (;; switch_thread()) {
        thread& self = this_thread();
        if (self.in_call) attempt_call(self);
        if (!self.in_call) pause_if_polling(self);
        if (self.waits || self.exited) continue;
        if (const int signal = next_signal(self)) deliver_signal(self, take_signal(self, signal));
        if (self.mask_after_call) self.mask = *std::exchange(self.mask_after_call, {});
        if (!self.exited) return;
    }
}

/// Executes rdtsc and rdtscp, which fault, with one cycle per virtual nanosecond.
bool emulate_cycle_counter(thread& self, const siginfo_t& details) {
    if (details.si_signo != SIGSEGV || details.si_code != SI_KERNEL) return false;
    const auto* const code = as<const unsigned char*>(self.registers[REG_RIP]);
    if (code[0] != 0x0f) return false;
    const bool has_core = code[1] == 0x01 && code[2] == 0xf9;
    if (code[1] != 0x31 && !has_core) return false;
    const long cycles = read_clock(CLOCK_MONOTONIC);
    self.registers[REG_RAX] = cycles & 0xffffffff;
    self.registers[REG_RDX] = cycles >> 32;
    if (has_core) self.registers[REG_RCX] = 0;
    self.registers[REG_RIP] += has_core ? 3 : 2;
    return true;
}

void on_signal(int signal, siginfo_t* details, ucontext_t* context) {
    if (is_in_kernel && signal != SIGSEGV && signal != SIGBUS) refuse("the guest kernel failed");
    if (is_in_kernel) fail_call(EFAULT);
    is_in_kernel = true;
    thread& self = this_thread();
    char* const vectors = as<char*>(context->uc_mcontext.fpregs);
    const auto* const layout = as<const _fpx_sw_bytes*>(vectors + 464);
    self.vector_registers.assign(vectors,
                                 layout->magic1 == FP_XSTATE_MAGIC1 ? layout->extended_size : 512);
    std::copy_n(context->uc_mcontext.gregs, NGREG, self.registers.begin());
    if (signal == SIGSYS) {
        if (details->si_arch != AUDIT_ARCH_X86_64) refuse("it makes 32-bit system calls");
        self.in_call = true;
        self.is_retry = self.watches = self.restartable = false;
    } else if (!emulate_cycle_counter(self, *details)) {
        deliver_signal(self, *details);
    }
    if (++state().calls > calls_max) refuse("it made 1,000,000 system calls without waiting");
    // The search for libraries depends on the processor, so its calls do not count.
    const long number = self.registers[REG_RAX];
    if (number != SYS_openat && number != SYS_newfstatat) ++state().slice;
    if (state().slice >= calls_per_slice || state().calls % (1000 * calls_per_slice) == 0)
        switch_thread();
    run_threads();

    const thread& next = this_thread();
    std::copy_n(next.registers.begin(), REG_EFL + 1, context->uc_mcontext.gregs);
    std::ranges::copy(next.vector_registers, vectors);
    if (std::exchange(loaded_thread_pointer, next.thread_pointer) != next.thread_pointer)
        real(SYS_arch_prctl, ARCH_SET_FS, next.thread_pointer);
    is_in_kernel = false;
}

}  // namespace

[[gnu::noinline]] void fail_call(int error) {
    if (!is_in_call) refuse("its stack or instruction pointer is invalid");
    is_in_call = false;
    call_error = error;
    __builtin_longjmp(call_exit, 1);
}

void begin_process(int id) {
    own_id = id;
    wait_for_turn();
    fail_call(0);
}

long wait_until(long deadline, long timeout_result) {
    thread& self = this_thread();
    if (!self.is_retry) self.deadline = deadline;
    if (self.deadline > state().now) return blocked;
    if (!self.is_retry) count_empty_poll();
    return timeout_result;
}

long watch_until(long deadline, long timeout_result) {
    this_thread().watches = true;
    return wait_until(deadline, timeout_result);
}

void count_empty_poll() {
    this_thread().polling += empty_poll_weight;
    this_thread().has_polled = true;
}

void wake_watchers() {
    for (auto& [id, each] : state().threads) {
        if (each.watches) each.waits = false;
        each.polling = 0;
        each.pause = millisecond;
    }
}

void start_trapping() {
    own_id = state().running;
    const stack_t stack{handler_stack, 0, sizeof handler_stack};
    real(SYS_sigaltstack, &stack);
    constexpr unsigned long has_restorer = 0x04000000;
    const signal_action action{as<long>(&on_signal),
                               SA_SIGINFO | SA_ONSTACK | SA_NODEFER | has_restorer,
                               as<long>(real_signal_return)};
    for (const int signal : {SIGSYS, SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP})
        real(SYS_rt_sigaction, signal, &action, 0, sizeof action.mask);
    real(SYS_rt_sigprocmask, SIG_SETMASK, &action.mask, 0, sizeof action.mask);
    if (real(SYS_prctl, PR_SET_TSC, PR_TSC_SIGSEGV) < 0)
        report_limit("can read the real time with rdtsc on this machine");

    const auto address = as<std::uint64_t>(real_call_end);
    constexpr std::uint32_t pointer = offsetof(seccomp_data, instruction_pointer);
    sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, pointer),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, as<std::uint32_t>(address), 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, pointer + 4),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, as<std::uint32_t>(address >> 32), 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRAP)};
    const sock_fprog filter{std::size(code), code};
    if (real(SYS_prctl, PR_SET_NO_NEW_PRIVS, 1) < 0 ||
        real(SYS_prctl, PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) < 0)
        refuse("this system forbids seccomp filters");
}

}  // namespace partita::guest
