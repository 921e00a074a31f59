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

}  // namespace partita
