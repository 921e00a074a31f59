#pragma once

#include <cstddef>
#include <vector>

#include "reductions.hpp"

namespace partita::detail {

[[nodiscard]] schedule with_joined_waits(schedule);

/// Ties each deviation to the step in which it has acted, so that it keeps its meaning without the
/// earlier steps. The report is that of the schedule, with wanted::sites.
[[nodiscard]] schedule with_windows(const application&, schedule, const trial_report&);

/// The schedule without these steps and their time. A fault that lasts beyond them still begins,
/// and one that has begun before them still ends.
[[nodiscard]] schedule without_steps(const application&, const schedule&, std::size_t begin,
                                     std::size_t end);

/// The schedule without these fault steps, counted from 0, and their ends. All else keeps its time.
[[nodiscard]] schedule without_faults(const application&, const schedule&, std::size_t begin,
                                      std::size_t end);

/// Moves the commands between that step and the next wait before both waits, or after both. Empty
/// unless the step is a wait, and only commands lie between the two.
[[nodiscard]] std::vector<schedule> with_gathered_commands(const schedule&, std::size_t wait);

/// The first pass for a long trial. Each of its successes makes all later candidates cheaper.
/// Returns false if the result needs its windows, so that no other pass may follow.
[[nodiscard]] bool shorten_trial(shrink_state&);

}  // namespace partita::detail
