#pragma once

#include <asm/hwcap.h>
#include <elf.h>
#include <linux/audit.h>
#include <sys/syscall.h>

#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "missing_calls.hpp"

/// x86_64/facts.hpp explains the names that both have.
namespace partita::processor {

inline constexpr std::string_view name = "arm64";
inline constexpr std::string_view linux_name = "aarch64";
inline constexpr std::string_view image_name = "arm64";

/// Only a tracer can step through a process here.
inline constexpr bool has_single_steps = false;
inline constexpr bool has_sanitizers = false;
/// Servers read it to rule out a defect of early kernels, and do not start otherwise.
inline constexpr bool has_mapping_sizes = true;

// ---- registers: x0 to x30, the stack pointer, the instruction pointer and the flags ----

using register_word = long long;
inline constexpr std::size_t saved_registers = 34;
inline constexpr std::size_t position_registers = 33;
inline constexpr std::size_t instruction_register = 32;
inline constexpr std::size_t stack_register = 31;
inline constexpr std::size_t frame_register = 29;
inline constexpr std::optional<std::size_t> link_register = 30;
inline constexpr long red_zone_bytes = 0;

/// Only the leak check of a sanitizer would need these.
inline constexpr std::array<std::size_t, 0> traced_registers{};
inline constexpr std::size_t traced_register_bytes = 0;
inline constexpr long trace_registers_request = -1;

inline constexpr unsigned dwarf_frame_register = 29;
inline constexpr unsigned dwarf_stack_register = 31;
inline constexpr unsigned dwarf_return_register = 30;

// ---- system calls ----

inline constexpr std::uint32_t call_architecture = AUDIT_ARCH_AARCH64;
inline constexpr long call_instruction_bytes = 4;
inline constexpr std::size_t call_register = 8;
inline constexpr std::size_t result_register = 0;
inline constexpr std::array<std::size_t, 6> argument_registers{0, 1, 2, 3, 4, 5};
inline constexpr bool is_thread_pointer_last = false;
inline constexpr int large_file_flag = 0400000;
inline constexpr int low_address_flag = 0;

inline long system_call(long number, long first = 0, long second = 0, long third = 0) {
    long result = 0;
    asm volatile("mov x8, %1; mov x0, %2; mov x1, %3; mov x2, %4; svc #0; mov %0, x0"
                 : "=r"(result)
                 : "r"(number), "r"(first), "r"(second), "r"(third)
                 : "x0", "x1", "x2", "x8", "memory");
    return result;
}

// ---- code ----

inline constexpr Elf64_Half elf_machine = EM_AARCH64;
inline constexpr std::array<std::uint32_t, 2> import_relocations{R_AARCH64_JUMP_SLOT,
                                                                 R_AARCH64_GLOB_DAT};
inline constexpr std::string_view vdso_prefix = "__kernel_";

/// Of `__builtin_trap()`.
inline constexpr int trap_signal = SIGTRAP;

/// No instruction has a highest byte of 0.
inline constexpr std::uint8_t breakpoint_byte = 0;
inline constexpr long breakpoint_offset = 3;

/// The highest byte of the instructions that read a system_register.
inline constexpr std::uint8_t uncontrolled_byte = 0xd5;
inline constexpr std::uint8_t controlled_byte = 0;

inline constexpr std::string_view feature_line = "Features\t: fp asimd";

// ---- only for this folder ----

inline constexpr long instruction_bytes = 4;

/// Those whose value depends on the computer.
enum class system_register : std::uint8_t { none, counter, frequency, random };

/// The one that an instruction `mrs` reads. Its lowest five bits select the target.
constexpr system_register system_register_in(std::uint32_t instruction) {
    switch (instruction & ~0x1fU) {
        case 0xd53be040:  // CNTVCT_EL0
        case 0xd53be0c0:  // CNTVCTSS_EL0
            return system_register::counter;
        case 0xd53be000:  // CNTFRQ_EL0
            return system_register::frequency;
        case 0xd53b2400:  // RNDR
        case 0xd53b2420:  // RNDRRS
            return system_register::random;
        default:
            return system_register::none;
    }
}

/// All that programs learn of AT_HWCAP. They then use no larger vector registers and read no
/// identity, and nearly all processors look alike.
inline constexpr std::array<std::pair<std::string_view, long>, 8> offered_features{
    {{"fp", HWCAP_FP},
     {"asimd", HWCAP_ASIMD},
     {"aes", HWCAP_AES},
     {"pmull", HWCAP_PMULL},
     {"sha1", HWCAP_SHA1},
     {"sha2", HWCAP_SHA2},
     {"crc32", HWCAP_CRC32},
     {"atomics", HWCAP_ATOMICS}}};

}  // namespace partita::processor
