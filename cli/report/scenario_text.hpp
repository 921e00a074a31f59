#pragma once

#include <partita/trials/scenario.hpp>

namespace partita::cli {

/// Prints the output of each block and any mismatch. Returns the exit code: holds if the output is
/// as expected, regardless of the verdict, else violated.
[[nodiscard]] int print_scenario(const scenario&, const outcome&);

}  // namespace partita::cli
