#pragma once

#include <sys/syscall.h>
#include <sys/ucontext.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <string_view>

// What the tests need of each processor.

/// Makes exactly this system call; the C library often substitutes another.
#define SYS(name, ...) syscall(SYS_##name __VA_OPT__(, ) __VA_ARGS__)

#ifdef __x86_64__

#include <asm/prctl.h>

/// The same for a call that newer processors lack. They use the function of that name instead.
#define OLD_SYS(name, ...) SYS(name, __VA_ARGS__)

namespace conformance {

inline constexpr std::string_view machine_name = "x86_64";
inline constexpr bool resets_rounding_for_handler = true;
/// The system call getpid, and a return.
inline constexpr std::array<std::uint8_t, 8> code_of_getpid{0xb8, 0x27, 0, 0, 0, 0x0f, 0x05, 0xc3};

inline std::uint64_t read_counter() { return __builtin_ia32_rdtsc(); }
inline void hit_breakpoint() { asm volatile("int3"); }

/// Returns what a handler passes to skip_illegal_instruction().
inline long execute_illegal_instruction() {
    long result = 0;
    asm volatile("ud2" : "+a"(result));
    return result;
}
inline void skip_illegal_instruction(ucontext_t& context, long result) {
    context.uc_mcontext.gregs[REG_RIP] += 2;
    context.uc_mcontext.gregs[REG_RAX] = result;
}

/// Returns the sum of what the call has changed in registers, the carry flag and the red zone.
inline std::uint64_t changes_of_call(long number, std::uint64_t value) {
    std::uint64_t changes = 0;
    asm volatile(R"(
        sub $128, %%rsp
        mov %[value], -8(%%rsp)
        mov %[value], -128(%%rsp)
        .irp name, rdi, rsi, rdx, r8, r9, r10, r12
        mov %[value], %%\name
        .endr
        movq %[value], %%xmm0
        movq %[value], %%xmm15
        stc
        syscall
        setnc %b[changes]
        jmp 1f
        .byte 0x0f, 0x1f, 0x84, 0, 0, 0, 0, 0
    1:  movq %%xmm0, %%rax
        movq %%xmm15, %%rcx
        .irp place, %%rax, %%rcx, %%rdi, %%rsi, %%rdx, %%r8, %%r9, %%r10, %%r12
        xor %[value], \place
        or \place, %[changes]
        .endr
        .irp offset, -8, -128
        mov \offset(%%rsp), %%rax
        xor %[value], %%rax
        or %%rax, %[changes]
        .endr
        add $128, %%rsp)"
                 : [changes] "+&r"(changes), "+a"(number)
                 : [value] "r"(value)
                 : "rcx", "rdi", "rsi", "rdx", "r8", "r9", "r10", "r11", "r12", "xmm0", "xmm15",
                   "memory", "cc");
    return changes;
}

}  // namespace conformance

#else

#define OLD_SYS(name, ...) ::name(__VA_ARGS__)

namespace conformance {

inline constexpr std::string_view machine_name = "aarch64";
inline constexpr bool resets_rounding_for_handler = false;
inline constexpr std::array<std::uint32_t, 3> code_of_getpid{0xd2801588, 0xd4000001, 0xd65f03c0};

inline std::uint64_t read_counter() {
    std::uint64_t count = 0;
    asm volatile("isb; mrs %0, cntvct_el0" : "=r"(count));
    return count;
}
inline void hit_breakpoint() { asm volatile("brk #0"); }

inline long execute_illegal_instruction() {
    long result = 0;
    asm volatile("udf #0; mov %0, x0" : "=r"(result) : : "x0");
    return result;
}
inline void skip_illegal_instruction(ucontext_t& context, long result) {
    context.uc_mcontext.pc += 4;
    context.uc_mcontext.regs[0] = static_cast<std::uint64_t>(result);
}

inline std::uint64_t changes_of_call(long number, std::uint64_t value) {
    std::uint64_t changes = 0;
    asm volatile(R"(
        .irp name, x1, x2, x7, x9, x16, x17, x30
        mov \name, %[value]
        .endr
        fmov d0, %[value]
        fmov d31, %[value]
        mov x8, %[number]
        cmp x8, x8
        svc #0
        cset %[changes], ne
        fmov x0, d0
        fmov x8, d31
        .irp name, x0, x8, x1, x2, x7, x9, x16, x17, x30
        eor \name, \name, %[value]
        orr %[changes], %[changes], \name
        .endr)"
                 : [changes] "=&r"(changes)
                 : [value] "r"(value), [number] "r"(number)
                 : "x0", "x1", "x2", "x7", "x8", "x9", "x16", "x17", "x30", "v0", "v31", "memory",
                   "cc");
    return changes;
}

}  // namespace conformance

#endif
