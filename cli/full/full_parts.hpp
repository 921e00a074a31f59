#pragma once

#include <cli/commands/command_line.hpp>

namespace partita::cli {

/// The parts of run_program, for a program that adds its own.
[[nodiscard]] optional_parts full_parts();

}  // namespace partita::cli
