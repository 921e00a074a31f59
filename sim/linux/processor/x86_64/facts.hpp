#pragma once

#include <elf.h>
#include <linux/audit.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/ucontext.h>

#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace partita::processor {

inline constexpr std::string_view name = "x86-64";
inline constexpr std::string_view linux_name = "x86_64";  ///< of `uname -m`
inline constexpr std::string_view image_name = "amd64";   ///< of Docker and Debian

/// Stalls at instructions, the sites of loops and the debugger need single steps.
inline constexpr bool has_single_steps = true;
inline constexpr bool has_sanitizers = true;
/// /proc/PID/smaps. Programs here do without it, and stored schedules depend on that.
inline constexpr bool has_mapping_sizes = false;

// ---- registers ----

using register_word = greg_t;
inline constexpr std::size_t saved_registers = NGREG;
/// The first ones: all but the flags and the details of a fault.
inline constexpr std::size_t position_registers = REG_RIP + 1;
inline constexpr std::size_t instruction_register = REG_RIP;
inline constexpr std::size_t stack_register = REG_RSP;
inline constexpr std::size_t frame_register = REG_RBP;
/// Holds the return address of a call. Without one, that is on the stack.
inline constexpr std::optional<std::size_t> link_register;
/// That a function may use below the stack pointer.
inline constexpr long red_zone_bytes = 128;

/// How `user_regs_struct` begins, its size, and PTRACE_GETREGS, which older sanitizers use.
inline constexpr std::array<std::size_t, 20> traced_registers{
    REG_R15, REG_R14, REG_R13, REG_R12, REG_RBP, REG_RBX, REG_R11, REG_R10,    REG_R9,  REG_R8,
    REG_RAX, REG_RCX, REG_RDX, REG_RSI, REG_RDI, REG_RAX, REG_RIP, REG_CSGSFS, REG_EFL, REG_RSP};
inline constexpr std::size_t traced_register_bytes = 27 * sizeof(register_word);
inline constexpr long trace_registers_request = 12;

inline constexpr unsigned dwarf_frame_register = 6;
inline constexpr unsigned dwarf_stack_register = 7;
inline constexpr unsigned dwarf_return_register = 16;

// ---- system calls ----

inline constexpr std::uint32_t call_architecture = AUDIT_ARCH_X86_64;
inline constexpr long call_instruction_bytes = 2;
inline constexpr std::size_t call_register = REG_RAX;
inline constexpr std::size_t result_register = REG_RAX;
/// The first also has the first argument of a function.
inline constexpr std::array<std::size_t, 6> argument_registers{REG_RDI, REG_RSI, REG_RDX,
                                                               REG_R10, REG_R8,  REG_R9};
/// Whether the thread pointer is the last argument of `clone`, or the one before it.
inline constexpr bool is_thread_pointer_last = true;
/// O_LARGEFILE, which the C library defines as 0.
inline constexpr int large_file_flag = 0100000;
inline constexpr int low_address_flag = MAP_32BIT;

/// Makes a system call as a program does, so in a trial it reaches the guest kernel.
inline long system_call(long number, long first = 0, long second = 0, long third = 0) {
    asm volatile("syscall"
                 : "+a"(number)
                 : "D"(first), "S"(second), "d"(third)
                 : "rcx", "r11", "memory");
    return number;
}

// ---- code ----

inline constexpr Elf64_Half elf_machine = EM_X86_64;
inline constexpr std::array<std::uint32_t, 2> import_relocations{R_X86_64_JUMP_SLOT,
                                                                 R_X86_64_GLOB_DAT};
inline constexpr std::string_view vdso_prefix = "__vdso_";

/// Of `__builtin_trap()`.
inline constexpr int trap_signal = SIGILL;

/// Makes any instruction trap if it is at this offset: `int3`.
inline constexpr std::uint8_t breakpoint_byte = 0xcc;
inline constexpr long breakpoint_offset = 0;

/// Turns an instruction whose result depends on the computer into an undefined one with the same
/// operands: `rdrand`, `rdseed` and `rdpid` become `ud1`. Its first byte remains for breakpoints.
inline constexpr std::uint8_t uncontrolled_byte = 0xc7;
inline constexpr std::uint8_t controlled_byte = 0xb9;

/// The last line of each processor in /proc/cpuinfo.
inline constexpr std::string_view feature_line =
    "flags\t\t: fpu tsc cx8 cmov mmx fxsr sse sse2 syscall lm constant_tsc";

}  // namespace partita::processor
