#pragma once

#include <string>
#include <vector>

#include <cli/report/session.hpp>
#include <models/replaying/replaying.hpp>

namespace partita::cli {

/// Replays the schedules through the command line of another build, which must also use
/// run_program. Returns the results in order. Throws failure if that is not possible, and
/// interrupted after a signal.
[[nodiscard]] std::vector<replayed> replay_in(const session&, const std::string& program,
                                              const std::vector<stored_schedule>&);

}  // namespace partita::cli
