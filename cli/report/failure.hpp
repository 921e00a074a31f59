#pragma once

#include <partita/text/failure.hpp>

namespace partita::cli {

/// Exit codes of the sub-commands.
enum exit_code : int {
    holds = 0,
    violated = 1,
    bad_input = 2,
    nondeterministic = 3,
    inconclusive = 4
};

/// The top level prints a failure as one line and exits with `bad_input`.
using partita::detail::failure;
using partita::detail::value_or_throw;

}  // namespace partita::cli
