#pragma once

#include <signal.h>

#include <span>

#include <guest/tasks/process.hpp>

// Signal frames, which have the same layout for the real kernel and for programs.
namespace partita::guest {

struct signal_frame {
    siginfo_t details;
    ucontext_t context;
};

inline constexpr std::size_t flags_register = 33;
/// The flags of comparisons. The others are settings of the real kernel.
inline constexpr long condition_flags = 0xf000'0000;
/// The part of an fpsimd_context after its header.
inline constexpr std::size_t vector_bytes = sizeof(fpsimd_context) - sizeof(_aarch64_ctx);

/// Writes the registers, and ends the list of records that follows them.
void write_registers(ucontext_t&, const register_word* registers, std::span<const char> vectors);
/// Requires: the first record is that of the vector registers, as Linux has it.
void read_registers(thread&, const ucontext_t&);
/// Whether the last real context had larger vector registers in use. A call may discard those.
bool has_lost_vectors();

}  // namespace partita::guest
