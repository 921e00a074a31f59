#pragma once

#include <signal.h>

#include <string>

#include <partita/workers/cli_names.hpp>

namespace partita::engine {

/// While this object exists, the first SIGINT or SIGTERM is only recorded, so that the program can
/// report its results and clean up. A second signal ends the program, unless it repeats the first
/// within a second or two. A process_runner starts no trials after a signal. If the object still
/// exists after five seconds of processor time, or after a minute, the program ends with
/// exit_code(). Only one object may exist at a time.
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

    /// Why a command has stopped without a signal.
    struct obstacle {
        std::string cause;
        std::string trial;  ///< its schedule; may be empty
    };
    /// Ends the work because the computer cannot run a trial. If this process has an object, that
    /// acts as a signal and throws interrupted, so the results so far are reported. Otherwise, as
    /// in a task, it throws std::runtime_error.
    [[noreturn]] static void stop_for(const std::string& cause, const std::string& trial);
    /// The first that has acted as a signal. Its cause is empty if there was none.
    [[nodiscard]] static const obstacle& first_obstacle();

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
