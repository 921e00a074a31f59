#pragma once

#include <optional>
#include <string>
#include <vector>

#include <engine/wording/json_report.hpp>
#include <partita/trials/programs.hpp>

namespace partita::engine {

/// Whether a counterexample of programs needs a power loss.
struct power_loss_report {
    power_loss_role role = power_loss_role::unknown;
    /// If a kill is enough: the lines that replace the crashes, with the names of hosts.
    std::optional<std::vector<std::string>> kills{};
    bool fails_without_loss = false;  ///< see power_loss_need
    bool is_at_other_time = false;    ///< the same
    nullable<bool> needs_power_loss{
        only_if(role != power_loss_role::unknown, role == power_loss_role::needed)};
};
PARTITA_PARTIAL_MESSAGE(power_loss_report, needs_power_loss, kills)

/// Runs the counterexample with kills in place of its crashes. The result is empty if the nodes run
/// no programs, if `result` is not a violation, or if the user interrupts the trials.
[[nodiscard]] flattened<power_loss_report> power_loss_of(const application&, const schedule&,
                                                         verdict result, runner&);
/// Returns a line that begins with `subject`, and has the kills if they are enough. Returns
/// nothing for an empty report, or if the schedule has no power loss.
[[nodiscard]] std::string format_power_loss(const flattened<power_loss_report>&,
                                            const std::string& subject = "");

}  // namespace partita::engine
