#pragma once

#include <string>

#include <cli/options/trial_options.hpp>

namespace partita::cli {

/// Searches a program with a planted race, and replays the failure. Returns a sentence about that.
/// Throws failure, with the cause, if this computer cannot do it.
[[nodiscard]] std::string check_with_planted_race(const session&, const worker_options&);

}  // namespace partita::cli
