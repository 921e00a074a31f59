#pragma once

#include <optional>
#include <string>
#include <vector>

#include <cli/report/session.hpp>
#include <engine/replaying/replaying.hpp>

namespace partita::cli {

struct other_options {
    std::vector<std::string> arguments{};
    std::optional<std::string> search_path{};  ///< in place of PATH
    /// Then the program is ended, and the caller gets `interrupted`.
    std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::time_point::max();
};

/// Replays the schedules through the command line of another build, which must also use
/// run_program. `command` has the words that start it. Returns the results in order. Throws failure
/// if that is not possible, and interrupted after a signal.
[[nodiscard]] std::vector<replayed> replay_in(const session&,
                                              const std::vector<std::string>& command,
                                              const std::vector<stored_schedule>&,
                                              const other_options& options = {});

struct other_trial {
    partita::verdict verdict = partita::verdict::inconclusive;
    std::optional<partita::violation> violation;
    std::string trace_hash;    ///< hexadecimal
    bool has_met_all = false;  ///< the sites of its deviations
};

/// The same for `run`, which repairs nothing. Returns nothing if the program refuses the schedule.
[[nodiscard]] std::optional<other_trial> run_in(std::vector<std::string> command,
                                                const std::string& text,
                                                const other_options& options);

}  // namespace partita::cli
