// Moves the processor between the guest kernel and a program, without the real kernel.

#include <asm/hwcap2.h>
#include <asm/prctl.h>
#include <elf.h>

#include <algorithm>

#include <guest/calls/dispatch.hpp>
#include <guest/tasks/gaps.hpp>
#include <processor/guest.hpp>

#include "vectors.hpp"

// The assembly code below uses these names. Each real process has its own variables.
extern "C" {
alignas(64) constinit std::array<char, 512 << 10> kernel_stack_bytes{};
constinit greg_t* entry_registers = nullptr;
constinit char* entry_vectors = nullptr;
constinit std::uint64_t entry_features = 0;
void (*entry_handler)() = nullptr;

void enter_directly();
[[noreturn]] void load_registers(const greg_t* registers, const char* vectors,
                                 std::uint64_t features);
}

static_assert(sizeof kernel_stack_bytes == 0x80000);
static_assert(REG_R8 == 0 && REG_RDI == 8 && REG_RSI == 9 && REG_RBP == 10 && REG_RBX == 11 &&
              REG_RDX == 12 && REG_RAX == 13 && REG_RCX == 14 && REG_RSP == 15 && REG_RIP == 16 &&
              REG_EFL == 17);

// Neither function touches the program's stack. A real SIGPROF may interrupt both, and is ignored.
asm(R"(
    .pushsection .bss
    .balign 8
program_stack:
    .quad 0
program_address:
    .quad 0

    .text
    .macro each_register move
    \move %r8, 0
    \move %r9, 8
    \move %r10, 16
    \move %r11, 24
    \move %r12, 32
    \move %r13, 40
    \move %r14, 48
    \move %r15, 56
    \move %rsi, 72
    \move %rbp, 80
    \move %rbx, 88
    \move %rdx, 96
    \move %rax, 104
    \move %rcx, 112
    .endm
    .macro store_at register, offset
    mov \register, \offset(%rdi)
    .endm
    .macro load_from register, offset
    mov \offset(%rdi), \register
    .endm

enter_directly:                         # rcx: the instruction after the call
    mov %rsp, program_stack(%rip)
    lea kernel_stack_bytes+0x80000(%rip), %rsp
    pushfq
    pop %r11                            # as the instruction `syscall` does
    cld
    push %rdi
    mov entry_registers(%rip), %rdi
    each_register store_at
    popq 64(%rdi)
    mov program_stack(%rip), %rax
    mov %rax, 120(%rdi)
    mov %rcx, 128(%rdi)
    mov %r11, 136(%rdi)
    mov entry_vectors(%rip), %rdi
    mov entry_features(%rip), %eax
    mov entry_features+4(%rip), %edx
    test %eax, %eax
    jz 1f
    xsave64 (%rdi)
    call *entry_handler(%rip)
1:  fxsave64 (%rdi)
    call *entry_handler(%rip)

load_registers:                         # rdi: registers, rsi: vectors, rdx: features
    mov %edx, %eax
    shr $32, %rdx
    test %eax, %eax
    jz 1f
    xrstor64 (%rsi)
    jmp 2f
1:  fxrstor64 (%rsi)
2:  mov 136(%rdi), %rdx
    and $0x40dd5, %edx                  # the flags that a program may set
    test $0x100, %edx                   # the trap flag must not apply to the code here
    jnz 3f
    mov 120(%rdi), %rax
    mov %rax, program_stack(%rip)
    mov 128(%rdi), %rax
    mov %rax, program_address(%rip)
    push %rdx
    each_register load_from
    mov 64(%rdi), %rdi
    popfq
    mov program_stack(%rip), %rsp
    jmp *program_address(%rip)
3:  mov %ss, %eax                       # slower, but sets all at once
    push %rax
    pushq 120(%rdi)
    push %rdx
    mov %cs, %eax
    push %rax
    pushq 128(%rdi)
    each_register load_from
    mov 64(%rdi), %rdi
    iretq
    .popsection
)");

namespace partita::guest {
namespace {

constinit bool can_write_thread_pointer = false;
constinit long loaded_thread_pointer = 0;

void load_thread_pointer(long address) {
    if (std::exchange(loaded_thread_pointer, address) == address) return;
    // The instruction faults on an address that no program can have.
    if (can_write_thread_pointer && address >= 0 && address < kernel_address) {
        asm volatile("wrfsbase %0" : : "r"(address));
    } else {
        real(SYS_arch_prctl, ARCH_SET_FS, address);
    }
}

long control_architecture(int operation, long address) {
    if (operation == ARCH_GET_FS) return user<long>{address}.write(this_thread().thread_pointer);
    if (operation == ARCH_SET_GS || operation == ARCH_GET_GS)
        return missing("the GS base", -EINVAL);
    if (operation != ARCH_SET_FS) return -EINVAL;
    if (address < 0 || address >= kernel_address) return -EPERM;
    this_thread().thread_pointer = address;
    return 0;
}

}  // namespace

std::span<char> kernel_stack() { return kernel_stack_bytes; }

void prepare_processor(const long* first_stack) {
    can_write_thread_pointer = has(real_auxiliary_value(first_stack, AT_HWCAP2), HWCAP2_FSGSBASE);
}

long offered_capabilities() { return 0; }

register_word* registers_in(ucontext_t& context) { return context.uc_mcontext.gregs; }
const register_word* registers_in(const ucontext_t& context) { return context.uc_mcontext.gregs; }
std::span<const char> first_vectors_in(const ucontext_t& context) { return vectors_in(context); }

void save_registers(thread& self, const ucontext_t& context) {
    self.vector_registers.assign(vectors_in(context));
    std::ranges::copy(context.uc_mcontext.gregs, self.registers.begin());
}

void restore_call(thread&, const siginfo_t&) {}

void add_processor_calls() { on(SYS_arch_prctl, control_architecture); }

long direct_entry(void (*handler)()) {
    entry_handler = handler;
    return as<long>(&enter_directly);
}

void continue_thread(thread& next, const greg_t* registers) {
    entry_registers = next.registers.data();
    entry_vectors = next.vector_registers.bytes().data();
    entry_features = vector_features(entry_vectors);
    load_thread_pointer(next.thread_pointer);
    load_registers(registers, entry_vectors, entry_features);
}

void continue_context(const ucontext_t& context) {
    const char* const vectors = as<const char*>(context.uc_mcontext.fpregs);
    load_registers(context.uc_mcontext.gregs, vectors, vector_features(vectors));
}

}  // namespace partita::guest
