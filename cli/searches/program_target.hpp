#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include <cli/report/session.hpp>

namespace partita::cli {

/// The commands that take any program after `--`, and its variables in this option.
inline constexpr std::array program_commands{"run", "explore", "exhaust", "trace"};
inline constexpr std::string_view variable_flag = "--env";

/// Turns the words after `--`, and the variables of `--env`, into those that select the application
/// `program`. Throws failure.
[[nodiscard]] std::vector<std::string> with_program_target(const session&,
                                                           std::vector<std::string> words);

}  // namespace partita::cli
