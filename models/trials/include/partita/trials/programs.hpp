#pragma once

#include <cstdint>
#include <vector>

#include <partita/faults/plan.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/trials/application.hpp>

/// What searches need to know about applications whose nodes run programs.
namespace partita {

/// Whether programs are its clients too, so that a random search draws no commands.
[[nodiscard]] bool has_own_clients(const application&);

/// The kinds of fault that apply to the application, in the order of the table.
[[nodiscard]] std::vector<fault_kind> all_fault_kinds(const application&);
/// Those of them that a random search draws by default.
[[nodiscard]] std::vector<fault_kind> usual_fault_kinds(const application&);
/// Allows those. Of the faults of disks, it allows only slowness.
void allow_usual_kinds(fault_plan&, const application&, std::uint32_t most = fault_plan::unbounded);
/// Returns an error of one line unless faults of this kind apply to the application.
[[nodiscard]] result<void> check_fault_kind(const application&, fault_kind);

/// What a counterexample has to do with power losses.
enum class power_loss_role : std::uint8_t {
    no_crash,       ///< its schedule has no crash
    kill_suffices,  ///< it fails in the same way with kills in place of its crashes
    needed,         ///< it holds with kills in place of its crashes
    unknown,        ///< with kills, it is inconclusive or fails differently
};

/// Runs up to forty trials. Requires: the application runs programs, and `failing` is violated.
[[nodiscard]] power_loss_role power_loss_in(const schedule& failing, runner&);

/// Whether its programs always have one machine, so that no link can fail.
[[nodiscard]] bool has_one_machine(const application&);

}  // namespace partita
