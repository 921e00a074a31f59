#pragma once

#include <partita/runtime/describe.hpp>

namespace partita {

/// A note, if system calls are traced: a program has read a clock since the last call has ended.
/// Most reads are no system calls.
struct clock_read {};
PARTITA_MESSAGE(clock_read)

}  // namespace partita
