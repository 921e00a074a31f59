#pragma once

#include <models/wording/failure.hpp>
#include <partita/schedules/trial.hpp>

namespace partita::cli {

/// Exit codes of the sub-commands.
enum exit_code : int {
    holds = 0,
    violated = 1,
    bad_input = 2,
    nondeterministic = 3,
    inconclusive = 4
};

/// The exit code that a verdict gives.
[[nodiscard]] inline int exit_code_of(verdict value) {
    if (value == verdict::holds) return exit_code::holds;
    return value == verdict::violated ? exit_code::violated : exit_code::inconclusive;
}

}  // namespace partita::cli
