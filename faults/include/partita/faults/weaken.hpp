#pragma once

#include <string>
#include <vector>

#include <partita/schedules/label_list.hpp>
#include <partita/schedules/schedule.hpp>

namespace partita {

/// Schedules in which one fault is one step weaker, most promising first, in the order
///
///     crash -> crash and restart -> partition -> one omission -> delay
///     kill -> stop
///
/// `lost` and `late` label the messages that faults dropped or delayed in the trial of `base`. One
/// lost message may replace an omission window, a partition or a crash; one late message may
/// replace a delay window. Each result is strictly weaker than `base`, so repeated weakening
/// terminates.
[[nodiscard]] std::vector<schedule> weaker(const schedule& base,
                                           const std::vector<std::string>& lost,
                                           const std::vector<std::string>& late = {});

/// For nodes that run programs: schedules with a kill in place of one crash, or a freeze in place
/// of one pause. `sites` are those of the trial of `base`. No result of weaker() turns a kill or a
/// freeze back, so alternating the two functions terminates.
[[nodiscard]] std::vector<schedule> milder_for_programs(const schedule& base,
                                                        const label_list& sites);

/// Whether a step or a deviation can crash a node.
[[nodiscard]] bool has_crash(const schedule&);

/// Returns up to two schedules with kills in place of all crashes: at the same sites, and just
/// before those of sends. Returns none if a step crashes nodes that it does not name.
[[nodiscard]] std::vector<schedule> with_kills_for_crashes(const schedule& base,
                                                           const label_list& sites);

}  // namespace partita
