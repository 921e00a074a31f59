#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <cli/recordings/recording.hpp>
#include <cli/report/session.hpp>
#include <engine/explaining/diagnosis.hpp>

namespace partita::cli {

struct recording_replay_options {
    std::chrono::milliseconds watchdog{10'000};
    bool trace = false;
    bool json = false;
    bool no_color = false;
    bool runs_here = false;  ///< without a worker, for a debugger; only for replay_incident()
};

/// The last lines of a replay.
[[nodiscard]] std::string comparison_text(const std::vector<recording_difference>&,
                                          std::uint64_t events, std::size_t nodes);

/// Implements `partita replay FILE` for a recording: replays it in a worker and prints the result.
/// Returns the verdict's exit code, or 3 if the replay diverged. Throws failure.
[[nodiscard]] int replay_recording(const session&, const std::string& text,
                                   const std::string& source, const recording_replay_options&);

/// Returns the text of the file if it is a recording.
[[nodiscard]] std::optional<std::string> recording_in(const std::string& target);

/// Returns the recorded trial for `partita why`, and the exit code of its replay. Throws failure.
[[nodiscard]] std::pair<why_subject, int> recorded_subject(const session&, const std::string& text,
                                                           const std::string& source,
                                                           const isolation_options&);

}  // namespace partita::cli
