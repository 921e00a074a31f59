#pragma once

// What the simulator and the guest kernel know about the processor for which they are built. Each
// folder here has the same names, and implements guest.hpp and simulator.hpp.

#if defined(__x86_64__)
#include "x86_64/facts.hpp"
#elif defined(__aarch64__)
#include "arm64/facts.hpp"
#else
#error "unchanged programs run only on x86-64 and arm64"
#endif

#include <array>

namespace partita::processor {

/// The general registers of a thread, in the order of a signal frame.
using register_set = std::array<register_word, saved_registers>;

/// Whether Linux has the system call on this processor. The others have negative numbers.
constexpr bool has_call(long number) { return number >= 0; }

/// Names a wait for the events of one descriptor.
inline constexpr long poll_call = has_call(SYS_poll) ? SYS_poll : SYS_ppoll;

}  // namespace partita::processor
