#pragma once

#include <string>

namespace partita::cli {

/// Turns the argument of `--env` into `NAME=VALUE`. Throws failure.
[[nodiscard]] std::string assignment_for(const std::string& argument);

}  // namespace partita::cli
