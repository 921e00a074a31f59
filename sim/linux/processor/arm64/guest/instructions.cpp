// The instructions that the guest kernel executes for a program, and those that it plants.

#include <guest/base/user_memory.hpp>
#include <guest/host/machine.hpp>
#include <guest/tasks/scheduler.hpp>
#include <guest/tasks/signals.hpp>
#include <processor/guest.hpp>

#include "frames.hpp"

namespace partita::guest {
namespace {

using processor::system_register;

/// The instruction that has caused the real signal, as it was in its file. From Linux 6.12 on, a
/// read of the counter that has not been replaced causes SIGSEGV.
std::uint32_t faulting_instruction(const siginfo_t& details, const register_word* registers) {
    constexpr int highest_byte_shift = 24;
    if (details.si_signo != SIGILL && (details.si_signo != SIGSEGV || details.si_code != SI_KERNEL))
        return 0;
    auto word = user<std::uint32_t>{registers[processor::instruction_register]}.read();
    if (!word.ok()) return 0;
    if (*word >> highest_byte_shift != processor::controlled_byte) return *word;
    return *word | std::uint32_t{processor::uncontrolled_byte} << highest_byte_shift;
}

void complete_read(std::uint32_t instruction, register_word* registers, long value) {
    constexpr std::uint32_t zero_register = 31;
    if (const std::uint32_t target = instruction & zero_register; target != zero_register)
        registers[target] = value;
    registers[processor::instruction_register] += processor::instruction_bytes;
}

}  // namespace

bool emulate_counter(thread& self, const siginfo_t& details) {
    const std::uint32_t instruction = faulting_instruction(details, self.registers.data());
    const system_register source = processor::system_register_in(instruction);
    const bool is_read = source == system_register::counter || source == system_register::frequency;
    if (has_lost_vectors() && (is_read || has_handler(*self.owner, details.si_signo)))
        reach_limit("unsupported program: " + self.owner->name +
                    " uses SVE or SME, whose registers Partita cannot keep across a fault");
    if (!is_read) return false;
    count_clock_read();
    complete_read(instruction, self.registers.data(),
                  source == system_register::counter ? now() : second);
    return true;
}

bool emulate_uncontrolled(const siginfo_t& details, ucontext_t& context) {
    register_word* const registers = registers_in(context);
    const std::uint32_t instruction = faulting_instruction(details, registers);
    if (processor::system_register_in(instruction) != system_register::random) return false;
    complete_read(instruction, registers, as<long>(next_hardware_random()));
    registers[flags_register] &= ~condition_flags;  // it has succeeded
    return true;
}

void adapt_library(std::string_view, std::string_view, int) {}

void flush_code(long address) {
    asm volatile("dc cvau, %0; dsb ish; ic ivau, %0; dsb ish; isb" : : "r"(address) : "memory");
}

long breakpoint_address(const siginfo_t& details, const ucontext_t& context) {
    return details.si_signo == SIGILL ? registers_in(context)[processor::instruction_register] : 0;
}

}  // namespace partita::guest
