#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <partita/trials/run.hpp>

#include <cli/cluster/recording.hpp>
#include <cli/report/session.hpp>
#include <cli/why/diagnosis.hpp>

namespace partita::cli {

/// The first difference between a recording and its simulated replay.
struct recording_difference {
    std::string where;     ///< `n2, event 7`, `response 1`, `verdict`
    std::string recorded;  ///< "(nothing)" if absent
    std::string replayed;
};
PARTITA_MESSAGE(recording_difference, where, recorded, replayed)

struct compared_recordings {
    std::uint64_t events = 0;  ///< number of recorded events compared
    std::vector<recording_difference> differences;
};

/// Compares each node's send, deliver, fire and note events by label and content, then the
/// responses and the verdict. Reports the first difference in each.
[[nodiscard]] compared_recordings compare(const recording& recorded, const recording& replayed);

/// Simulates a recorded trial in this process. Arrivals, losses, commands and faults happen as
/// recorded. Requires: check_schedule passed.
[[nodiscard]] outcome run_again(const application&, const recording&);

struct recording_replay_options {
    std::chrono::milliseconds watchdog{10'000};
    bool trace = false;
    bool json = false;
    bool no_color = false;
};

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
