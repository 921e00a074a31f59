#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace partita {

/// A row of the table of everything that a program can ask of the simulated Linux.
struct call_support {
    std::string_view subject;  ///< `Sockets`
    std::string_view name;     ///< `openat`, `fcntl F_SETLK`, `socket option SO_LINGER`
    std::string_view level;    ///< `complete`, `partial`, `ignored` or `refused`
    std::string_view note;     ///< what is missing, or why that is harmless
    std::string error;         ///< of a refused row: `ENOSYS`
    /// Whether using it never makes a verdict inconclusive.
    bool is_harmless = true;
};

/// In the order of the table. Empty on a machine that cannot run programs.
[[nodiscard]] std::vector<call_support> supported_calls();

/// `x86-64` or `arm64`.
[[nodiscard]] std::string_view processor_name();
/// With which `__builtin_trap()` ends a process here, such as `SIGILL`.
[[nodiscard]] std::string trap_signal_name();
/// Whether threads can stall at instructions, loops can be paused, and programs can be debugged.
[[nodiscard]] bool has_single_steps();

/// An executable with a race. It exits with 1 only after a stall at an instruction, or without
/// single steps at a system call.
[[nodiscard]] std::string_view planted_race();

}  // namespace partita
