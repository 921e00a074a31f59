#include "machine/cycle_counter.hpp"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <unistd.h>

#include <cstdint>
#include <ctime>

#include <partita/runtime/worker_process.hpp>

namespace partita::detail {
namespace {

struct sigaction previous_action {};

/// Returns false if the fault has another cause.
bool emulate_instruction(ucontext_t& context) {
    constexpr int register_bits = 32;
    greg_t* const registers = context.uc_mcontext.gregs;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): a register holds the address
    const auto* const code = reinterpret_cast<const std::uint8_t*>(registers[REG_RIP]);
    const bool is_rdtsc = code[0] == 0x0f && code[1] == 0x31;
    if (!is_rdtsc && (code[0] != 0x0f || code[1] != 0x01 || code[2] != 0xf9)) return false;
    unsigned processor = 0;
    prctl(PR_SET_TSC, PR_TSC_ENABLE);
    const std::uint64_t cycles =
        is_rdtsc ? __builtin_ia32_rdtsc() : __builtin_ia32_rdtscp(&processor);
    prctl(PR_SET_TSC, PR_TSC_SIGSEGV);
    registers[REG_RAX] = static_cast<std::uint32_t>(cycles);
    registers[REG_RDX] = static_cast<greg_t>(cycles >> register_bits);
    if (!is_rdtsc) registers[REG_RCX] = processor;
    registers[REG_RIP] += is_rdtsc ? 2 : 3;
    return true;
}

void on_fault(int signal, siginfo_t* details, void* context) {
    if (details->si_code == SI_KERNEL && emulate_instruction(*static_cast<ucontext_t*>(context)))
        return;
    // A fault happens again after the return, and a sent signal does not.
    prctl(PR_SET_TSC, PR_TSC_ENABLE);
    sigaction(signal, &previous_action, nullptr);
    if (details->si_code <= 0) raise(signal);
}

}  // namespace

forbidden_cycle_counter::forbidden_cycle_counter() {
    if (!is_worker_process) return;
    struct sigaction action {};
    action.sa_sigaction = on_fault;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    sigaction(SIGSEGV, &action, &previous_action);
    is_forbidden_ = prctl(PR_SET_TSC, PR_TSC_SIGSEGV) == 0;
    if (!is_forbidden_) sigaction(SIGSEGV, &previous_action, nullptr);
}

forbidden_cycle_counter::~forbidden_cycle_counter() {
    if (!is_forbidden_) return;
    prctl(PR_SET_TSC, PR_TSC_ENABLE);
    sigaction(SIGSEGV, &previous_action, nullptr);
}

std::chrono::nanoseconds real_time() {
    timespec time{};
    syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &time);
    return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace partita::detail
