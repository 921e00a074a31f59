#pragma once

#include <optional>
#include <string>
#include <vector>

#include <cli/report/session.hpp>
#include <engine/replaying/replaying.hpp>

namespace partita::cli {

/// Replays the schedules through the command line of another build, which must also use
/// run_program. `command` has the words that start it, and `options` are further words for its
/// `regress`. `search_path` replaces its PATH. Returns the results in order. Throws failure if that
/// is not possible, and interrupted after a signal.
[[nodiscard]] std::vector<replayed> replay_in(const session&,
                                              const std::vector<std::string>& command,
                                              const std::vector<stored_schedule>&,
                                              const std::vector<std::string>& options = {},
                                              const std::optional<std::string>& search_path = {});

struct other_trial {
    partita::verdict verdict = partita::verdict::inconclusive;
    std::optional<partita::violation> violation;
    std::string trace_hash;    ///< hexadecimal
    bool has_met_all = false;  ///< the sites of its deviations
};

/// The same for `run`, which repairs nothing. Returns nothing if the program refuses the schedule.
[[nodiscard]] std::optional<other_trial> run_in(std::vector<std::string> command,
                                                const std::string& text,
                                                const std::vector<std::string>& options,
                                                const std::optional<std::string>& search_path);

}  // namespace partita::cli
