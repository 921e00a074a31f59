#pragma once

#include <cstdint>
#include <span>

// The vector registers in the layout of `fxsave` or `xsave`, as a real signal frame has them.
namespace partita::guest {

/// The parts that xsave must save, or 0 if the processor has only fxsave.
std::uint64_t vector_features(const char* state);
/// A handler starts with the usual rounding, masked exceptions and an empty x87 stack.
void reset_vectors_for_handler(std::span<char> bytes);
/// Reads the state from a signal frame of the program, and clears what the processor would refuse
/// to load.
long read_vectors_of_frame(std::span<char> bytes, long address);

}  // namespace partita::guest
