#pragma once

#include "reductions.hpp"

/// The passes of a shrink that know the model of an application.
namespace partita::detail {

/// Call first. Unless the failure needs a command that breaks its precondition, no candidate will
/// run such a one.
void enforce_preconditions(shrink_state&);
/// Shrinks the values of the user's generators as those do.
void shrink_draws(shrink_state&);
/// Removes what the smallest schedule no longer needs for its model.
void tidy_commands(shrink_state&);

}  // namespace partita::detail
