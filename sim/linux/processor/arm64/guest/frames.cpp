#include "frames.hpp"

#include <algorithm>
#include <cstring>

#include <guest/base/user_memory.hpp>
#include <processor/guest.hpp>

extern "C" char handler_return[];

namespace partita::guest {
namespace {

constexpr long stack_alignment = 16;
constexpr std::size_t link_register = *processor::link_register;

_aarch64_ctx* first_record_in(const ucontext_t& context) {
    return as<_aarch64_ctx*>(context.uc_mcontext.__reserved);
}

constinit bool had_large_vectors = false;

bool has_large_vectors(const ucontext_t& context) {
    // Without registers, their records have only a header.
    for (const _aarch64_ctx* record = first_record_in(context); record->size != 0;
         record = as<const _aarch64_ctx*>(as<long>(record) + record->size)) {
        if (record->magic == EXTRA_MAGIC ||
            ((record->magic == SVE_MAGIC || record->magic == ZA_MAGIC) &&
             record->size > sizeof(sve_context)))
            return true;
    }
    return false;
}

}  // namespace

// The stack pointer, the instruction pointer and the flags follow the other registers.
register_word* registers_in(ucontext_t& context) {
    return as<register_word*>(as<char*>(&context.uc_mcontext) + offsetof(mcontext_t, regs));
}
const register_word* registers_in(const ucontext_t& context) {
    return registers_in(const_cast<ucontext_t&>(context));
}

std::span<char> vectors_in(const ucontext_t& context) {
    return {as<char*>(first_record_in(context) + 1), vector_bytes};
}

void write_registers(ucontext_t& context, const register_word* registers,
                     std::span<const char> vectors) {
    std::copy_n(registers, processor::saved_registers, registers_in(context));
    *first_record_in(context) = {FPSIMD_MAGIC, sizeof(fpsimd_context)};
    char* const end = std::ranges::copy(vectors, vectors_in(context).data()).out;
    std::fill_n(end, sizeof(_aarch64_ctx), '\0');
}

void read_registers(thread& self, const ucontext_t& context) {
    std::copy_n(registers_in(context), self.registers.size(), self.registers.begin());
    self.registers[flags_register] &= condition_flags;
    self.vector_registers.assign(vectors_in(context));
}

void save_registers(thread& self, const ucontext_t& context) {
    read_registers(self, context);
    had_large_vectors = has_large_vectors(context);
    // A program sets it without a system call.
    asm volatile("mrs %0, tpidr_el0" : "=r"(self.thread_pointer));
}

bool has_lost_vectors() { return had_large_vectors; }

long push_signal_frame(thread& self, long top, const signal_action& action,
                       const siginfo_t& details, const signal_context& context) {
    constexpr unsigned long has_restorer = 0x04000000;
    processor::register_set& registers = self.registers;
    // It continues the chain of frame pointers.
    const std::array record{registers[processor::frame_register], registers[link_register]};
    const long record_address = (top - long{sizeof record}) & -stack_alignment;
    const long address = record_address - long{sizeof(signal_frame)};

    signal_frame frame{details, {}};
    frame.context.uc_stack = context.stack;
    std::memcpy(&frame.context.uc_sigmask, &context.mask, sizeof context.mask);
    if (details.si_signo == SIGSEGV || details.si_signo == SIGBUS)
        frame.context.uc_mcontext.fault_address = as<unsigned long>(details.si_addr);
    write_registers(frame.context, registers.data(), self.vector_registers.bytes());
    TRY(copy_to_user(record_address, record.data(), sizeof record));
    TRY(user<signal_frame>{address}.write(frame));

    registers[0] = details.si_signo;
    registers[1] = address + long{offsetof(signal_frame, details)};
    registers[2] = address + long{offsetof(signal_frame, context)};
    registers[processor::frame_register] = record_address;
    registers[link_register] =
        has(action.flags, has_restorer) ? action.restorer : as<long>(handler_return);
    registers[processor::stack_register] = address;
    registers[processor::instruction_register] = action.handler;
    return 0;
}

result<signal_set> pop_signal_frame(thread& self) {
    const long address = self.registers[processor::stack_register];
    if (address % stack_alignment != 0) return -EFAULT;
    signal_frame frame;
    TRY(copy_from_user(&frame, address, sizeof frame));
    if (first_record_in(frame.context)->magic != FPSIMD_MAGIC) return -EINVAL;
    read_registers(self, frame.context);
    signal_set mask = 0;
    std::memcpy(&mask, &frame.context.uc_sigmask, sizeof mask);
    return {std::in_place, mask};
}

}  // namespace partita::guest
