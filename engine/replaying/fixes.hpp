#pragma once

#include <functional>
#include <optional>
#include <span>
#include <utility>

#include <engine/replaying/catalog.hpp>
#include <partita/schedules/replay.hpp>

/// Whether a counterexample that no longer fails has been fixed. A bad fix often changes only the
/// message of the failure, or the moment at which a fault does harm.
namespace partita::engine {

/// Whether another counterexample has this failure, and still reproduces.
using entry_test = std::function<bool(const violation&)>;

/// Replaces the replay with the first neighbour that violates the stored property and has no entry.
/// Counts the other neighbours as excused. Requires: the replay does not fail.
void judge_neighbours(const violation& stored,
                      std::span<const std::pair<schedule, trial_report>> other_failures,
                      const entry_test&, replay_outcome&, excuse_counts&);

/// The same for each failure of the whole test. If that holds, so does a stale replay: the fix has
/// removed the operation at which it crashed.
void judge_whole_test(const violation& stored, const whole_test&, const entry_test&,
                      replay_outcome&, excuse_counts&);

}  // namespace partita::engine
