#pragma once

namespace partita::engine {

/// Says whether the search has a new failure. An `interruptions` object begins without one.
void note_failure_found(bool is_found);

/// For a program that a signal has ended before its report: 1 with a failure, and otherwise 4.
[[nodiscard]] int interrupted_exit_code();

}  // namespace partita::engine
