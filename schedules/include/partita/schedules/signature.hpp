#pragma once

#include <string>

#include <partita/schedules/schedule.hpp>
#include <partita/schedules/trial.hpp>

namespace partita {

/// The causal skeleton of a schedule: its faults with nodes replaced by letters in order of first
/// appearance, ordinals and durations left out, sorted; `crash a at start; omit b -> a commit`. It
/// does not depend on node names or on the order of deviations or partition groups. Counterexamples
/// with the same application, skeleton, property and kind are one finding (like ClusterFuzz's crash
/// state).
[[nodiscard]] std::string skeleton(const schedule&);

/// Returns 16 hexadecimal digits that hash the application, its parameters (except nodes, latency
/// and seed), the property, the failure kind and the skeleton. Shrink the schedule first to
/// normalise it. Two bugs can have one signature: same_failure() tells them apart.
[[nodiscard]] std::string signature_of(const schedule&, const violation&);

}  // namespace partita
