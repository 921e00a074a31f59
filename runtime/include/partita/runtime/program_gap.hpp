#pragma once

#include <string>

#include <partita/runtime/describe.hpp>

namespace partita {

/// A note: a program needed something that is not simulated, and got an error or an incomplete
/// answer. A later failure may be due to it. Noted once per incarnation, program and call.
struct program_gap {
    std::string program;  ///< the name of the process, such as `postgres`
    std::string call;     ///< a row of the table of calls, such as `mount` or `ioctl TIOCGPTN`
    std::string text;     ///< what is missing
};
PARTITA_MESSAGE(program_gap, program, call, text)

}  // namespace partita
