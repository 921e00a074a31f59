// Moves the processor between the guest kernel and a program. A jump needs a register for its
// target, and a system call preserves all, so only the real rt_sigreturn can continue a thread.

#include <elf.h>
#include <sys/prctl.h>

#include <processor/guest.hpp>

#include "frames.hpp"

namespace partita::guest {
namespace {

// Each real process has its own.
alignas(64) constinit std::array<char, 512 << 10> kernel_stack_bytes{};
constinit signal_frame next_frame{};
constinit long capabilities = 0;
/// All but the condition_flags, as the real kernel has set them.
constinit long real_flags = 0;

[[noreturn]] void return_through(const signal_frame* frame) {
    asm volatile("mov sp, %0; b real_signal_return" : : "r"(frame) : "memory");
    __builtin_unreachable();
}

}  // namespace

std::span<char> kernel_stack() { return kernel_stack_bytes; }

void prepare_processor(const long* first_stack) {
    // The keys of pointer authentication differ between runs, and programs see the signatures.
    real(SYS_prctl, PR_PAC_SET_ENABLED_KEYS,
         PR_PAC_APIAKEY | PR_PAC_APIBKEY | PR_PAC_APDAKEY | PR_PAC_APDBKEY, 0);
    for (const auto& [name, bit] : processor::offered_features)
        capabilities |= real_auxiliary_value(first_stack, AT_HWCAP) & bit;
}

long offered_capabilities() { return capabilities; }

std::span<const char> first_vectors_in(const ucontext_t& context) {
    static constexpr std::array<char, vector_bytes> zeros{};
    real_flags = registers_in(context)[flags_register] & ~condition_flags;
    return zeros;
}

// Before it delivers the signal, Linux takes the first argument for the call's result. So -512 to
// -516, as for the `kill` of such a group, restart the call or become -EINTR.
void restore_call(thread& self, const siginfo_t& details) {
    self.registers[processor::instruction_register] = as<long>(details.si_call_addr);
    register_word& first = self.registers[processor::result_register];
    if (as<int>(first) == -EINTR) first = as<std::int16_t>(details.si_errno);
}

void add_processor_calls() {}

long direct_entry(void (*)()) { return 0; }

void continue_thread(thread& next, const register_word* registers) {
    ucontext_t& context = next_frame.context;
    context.uc_stack = {kernel_stack_bytes.data(), 0, kernel_stack_bytes.size()};
    write_registers(context, registers, next.vector_registers.bytes());
    registers_in(context)[flags_register] |= real_flags;
    asm volatile("msr tpidr_el0, %0" : : "r"(next.thread_pointer));
    return_through(&next_frame);
}

void continue_context(const ucontext_t& context) {
    return_through(as<const signal_frame*>(as<long>(&context) - long{sizeof(siginfo_t)}));
}

}  // namespace partita::guest
