#pragma once

#include <cstdint>
#include <string_view>

#include "address_space.hpp"

// Changes the code of the current thread's program. Both functions end the trial if the computer
// does not allow that.
namespace partita::guest {

/// Requires: the bytes lie in one page, which has this protection. A page that is writable stays
/// so: it has a breakpoint, or the program has asked for that.
void write_code_bytes(long address, std::string_view bytes, int protection);
/// The whole range then stays writable in the real process, which saves two real calls for each
/// further change.
void write_changing_code(long address, std::uint8_t byte);

}  // namespace partita::guest
