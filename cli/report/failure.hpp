#pragma once

#include <engine/searching/verdict.hpp>
#include <engine/wording/failure.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/workers/interruptions.hpp>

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

/// The exit code of every command that searches. A failure counts also after a signal.
[[nodiscard]] inline int exit_code_of(const conclusion& end) {
    if (end.is_nondeterministic) return exit_code::nondeterministic;
    const bool is_cut = interruptions::came() != 0 && end.verdict == verdict::holds;
    return is_cut ? exit_code::inconclusive : exit_code_of(end.verdict);
}

}  // namespace partita::cli
