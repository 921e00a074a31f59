// The instructions that the guest kernel executes for a program, and those that it plants.

#include <guest/base/user_memory.hpp>
#include <guest/host/machine.hpp>
#include <guest/memory/code_changes.hpp>
#include <guest/tasks/scheduler.hpp>
#include <processor/guest.hpp>

#include "trap_flag.hpp"

namespace partita::guest {

bool emulate_counter(thread& self, const siginfo_t& details) {
    constexpr std::string_view rdtsc = "\x0f\x31";
    constexpr std::string_view rdtscp = "\x0f\x01\xf9";
    constexpr int register_bits = 32;
    if (details.si_signo != SIGSEGV || details.si_code != SI_KERNEL) return false;
    auto code = read_bytes({self.registers[REG_RIP]}, rdtscp.size());
    if (!code.ok() || (!code->starts_with(rdtsc) && *code != rdtscp)) return false;
    count_clock_read();
    self.registers[REG_RAX] = as<std::uint32_t>(now());
    self.registers[REG_RDX] = now() >> register_bits;
    if (*code == rdtscp) self.registers[REG_RCX] = 0;  // the processor
    self.registers[REG_RIP] += std::ssize(*code == rdtscp ? rdtscp : rdtsc);
    return true;
}

bool emulate_uncontrolled(const siginfo_t& details, ucontext_t& context) {
    // By their numbers in an instruction.
    constexpr std::array targets{REG_RAX, REG_RCX, REG_RDX, REG_RBX, REG_RSP, REG_RBP,
                                 REG_RSI, REG_RDI, REG_R8,  REG_R9,  REG_R10, REG_R11,
                                 REG_R12, REG_R13, REG_R14, REG_R15};
    constexpr long arithmetic_flags = 0x8d5;
    constexpr long carry_flag = 1;
    if (details.si_signo != SIGILL) return false;
    greg_t* const registers = context.uc_mcontext.gregs;
    long next = registers[REG_RIP];
    // Passes the next byte and returns it, if it has these bits.
    const auto take = [&](unsigned bits, unsigned mask = 0xff) -> unsigned {
        auto byte = user<std::uint8_t>{next}.read();
        if (!byte.ok() || (*byte & mask) != bits) return 0;
        ++next;
        return *byte;
    };
    const bool is_short = take(0x66) != 0;
    const bool reads_processor = take(0xf3) != 0;  // rdpid
    const unsigned rex = take(0x40, 0xf0);
    if (take(0x0f) == 0 || take(processor::controlled_byte) == 0) return false;
    const unsigned operand = take(0xf0, 0xf0);
    if (operand == 0) return false;
    greg_t& target = registers[targets[(rex & 1) << 3 | (operand & 7)]];
    registers[REG_RIP] = next;
    if (reads_processor) {
        target = 0;  // as for getcpu
        return true;
    }
    const auto random = as<greg_t>(next_hardware_random());
    const bool is_long = has(rex, 8);
    target = is_long    ? random
             : is_short ? (target & ~greg_t{UINT16_MAX}) | (random & UINT16_MAX)
                        : random & UINT32_MAX;
    registers[REG_EFL] = (registers[REG_EFL] & ~arithmetic_flags) | carry_flag;
    return true;
}

// std::random_device uses rdseed if the processor's vendor is Intel or AMD. Without these names in
// its library, it asks the kernel on every computer. Stored schedules have those calls.
void adapt_library(std::string_view path, std::string_view code, int protection) {
    if (path.find("/libstdc++.so.6") == path.npos) return;
    for (const char* vendor : {"Genu", "Auth"}) {
        for (auto index = code.find(vendor); index != code.npos;
             index = code.find(vendor, index + 1))
            write_code_bytes(as<long>(&code[index]), "-", protection);
    }
}

void flush_code(long) {}

long breakpoint_address(const siginfo_t& details, const ucontext_t& context) {
    const bool is_breakpoint = details.si_signo == SIGTRAP && details.si_code == SI_KERNEL;
    return is_breakpoint ? context.uc_mcontext.gregs[REG_RIP] - 1 : 0;
}

bool has_single_step(const register_word* registers) { return has(registers[REG_EFL], trap_flag); }

void begin_single_step(register_word* registers) { registers[REG_EFL] |= trap_flag; }

void end_single_step(const siginfo_t& details, register_word* registers) {
    registers[REG_EFL] &= ~trap_flag;
    // The instruction `syscall` has copied the flags.
    if (details.si_signo == SIGSYS) registers[REG_R11] &= ~trap_flag;
}

}  // namespace partita::guest
