#pragma once

#include <signal.h>

#include <partita/workers/cli_names.hpp>

namespace partita::engine {

/// While this object exists, the first SIGINT or SIGTERM is only recorded, so that the program can
/// report its results and clean up. A second signal ends the program, unless it repeats the first
/// within a second or two. A process_runner starts no trials after a signal. If the object still
/// exists four seconds later, the program ends with exit_code(). Only one object may exist at a
/// time.
class interruptions {
   public:
    interruptions();
    ~interruptions();
    interruptions(const interruptions&) = delete;
    interruptions& operator=(const interruptions&) = delete;

    /// Returns the recorded signal, or 0.
    [[nodiscard]] static int came();
    /// Whether the time for work after the signal has ended. All that is left must be abandoned.
    [[nodiscard]] static bool is_overdue();

    /// Records whether the search has a new failure. An object begins without one.
    static void note_failure(bool is_found);
    /// For a program that a signal has ended before its report: 1 with a failure, and otherwise 4.
    [[nodiscard]] static int exit_code();

    /// Ends the program with the recorded signal. Call it after all cleanup.
    [[noreturn]] static void obey();

   private:
    struct sigaction before_[2];
};

}  // namespace partita::engine
