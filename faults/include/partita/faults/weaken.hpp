#pragma once

#include <string>
#include <vector>

#include <partita/faults/plan.hpp>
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

/// For nodes that run programs: schedules with fault_row::milder in place of one fault, such as a
/// kill for a crash. `sites` are those of the trial of `base`. No result of weaker() turns a milder
/// kind back, so alternating the two functions terminates.
[[nodiscard]] std::vector<schedule> milder_for_programs(const schedule& base,
                                                        const label_list& sites);

/// The plan, which also allows the milder kinds of its kinds.
[[nodiscard]] fault_plan with_milder_kinds(fault_plan);

/// Whether a step or a deviation can crash a node.
[[nodiscard]] bool has_crash(const schedule&);

/// Returns up to two schedules with kills in place of all crashes: at the same sites, and just
/// before those of sends. Returns none if a step crashes nodes that it does not name.
[[nodiscard]] std::vector<schedule> with_kills_for_crashes(const schedule& base,
                                                           const label_list& sites);

}  // namespace partita
