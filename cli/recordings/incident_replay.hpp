#pragma once

#include <string>
#include <utility>
#include <vector>

#include <cli/recordings/recording_replay.hpp>

/// `replay` and `why` for the files of `node --record`. All throw failure.
namespace partita::cli {

/// Returns the arguments of these commands if they are such files, and nothing if `target` is
/// something else and there are no `more`.
[[nodiscard]] std::vector<std::string> node_recordings_in(const std::string& target,
                                                          const std::vector<std::string>& more);

/// Like replay_recording().
[[nodiscard]] int replay_incident(const session&, const std::vector<std::string>& paths,
                                  const recording_replay_options&);

/// Like recorded_subject().
[[nodiscard]] std::pair<why_subject, int> incident_subject(const session&,
                                                           const std::vector<std::string>& paths,
                                                           const isolation_options&);

}  // namespace partita::cli
