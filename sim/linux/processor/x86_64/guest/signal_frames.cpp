#include <algorithm>

#include <guest/base/user_memory.hpp>
#include <processor/guest.hpp>

#include "vectors.hpp"

namespace partita::guest {
namespace {

/// On the program's stack during its handler.
struct signal_frame {
    long return_address;
    /// The C library's ucontext_t is longer than that of the kernel, which ends with the mask.
    struct {
        unsigned long flags;
        long link;
        stack_t stack;
        mcontext_t machine;
        signal_set mask;
    } context;
    siginfo_t details;
};

}  // namespace

long push_signal_frame(thread& self, long top, const signal_action& action,
                       const siginfo_t& details, const signal_context& context) {
    constexpr long stack_alignment = 16;
    const std::span<char> state = self.vector_registers.bytes();
    const long vectors = (top - std::ssize(state)) & -vector_state::alignment;
    // As after a call instruction, the return address lies just below an aligned address.
    const long address = ((vectors - long{sizeof(signal_frame)}) & -stack_alignment) - 8;

    signal_frame frame{action.restorer, {}, details};
    frame.context.stack = context.stack;
    frame.context.machine.fpregs = as<fpregset_t>(vectors);
    frame.context.mask = context.mask;
    std::ranges::copy(self.registers, frame.context.machine.gregs);
    TRY(copy_to_user(vectors, state.data(), state.size()));
    TRY(user<signal_frame>{address}.write(frame));

    reset_vectors_for_handler(state);
    constexpr long direction_flag = 0x400;
    self.registers[REG_EFL] &= ~direction_flag;
    self.registers[REG_RIP] = action.handler;
    self.registers[REG_RSP] = address;
    self.registers[REG_RAX] = 0;
    self.registers[REG_RDI] = details.si_signo;
    self.registers[REG_RSI] = address + long{offsetof(signal_frame, details)};
    self.registers[REG_RDX] = address + long{offsetof(signal_frame, context)};
    return 0;
}

result<signal_set> pop_signal_frame(thread& self) {
    const auto context = TRY(user<decltype(signal_frame::context)>{self.registers[REG_RSP]}.read());
    if (context.machine.fpregs != nullptr)
        TRY(read_vectors_of_frame(self.vector_registers.bytes(), as<long>(context.machine.fpregs)));
    std::ranges::copy(context.machine.gregs, self.registers.begin());
    return {std::in_place, context.mask};
}

}  // namespace partita::guest
