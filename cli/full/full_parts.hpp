#pragma once

#include <cli/command_line/command_line.hpp>

namespace partita::cli {

/// The parts of run_program, for a program that adds its own.
[[nodiscard]] optional_parts full_parts();

// The sub-commands about stock applications and studies.
void add_zoo(declaration&, session&);
void add_tables(declaration&, session&);
void add_overlay(declaration&, session&);

}  // namespace partita::cli
