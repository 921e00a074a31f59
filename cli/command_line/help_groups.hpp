#pragma once

#include <cli/report/session.hpp>

namespace partita::cli {

/// False for a program with only its own actors.
[[nodiscard]] bool tests_programs(const CLI::App& root);

/// Sorts the commands, and the options of commands that have many, into groups for `--help`.
void group_help(CLI::App& root);
/// Hides all but the everyday commands and options, for `-h`.
void shorten_help(CLI::App& root);

}  // namespace partita::cli
