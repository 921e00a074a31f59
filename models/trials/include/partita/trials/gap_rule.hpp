#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <partita/runtime/program_gap.hpp>
#include <partita/trials/run.hpp>

/// A failure after a program_gap is inconclusive, unless the programs are known to survive the gap.
namespace partita {

/// The property of a trial that is inconclusive because it has failed after a gap.
inline constexpr std::string_view gaps_property = "gaps";

/// `mount, which is not simulated (...)`.
[[nodiscard]] std::string gap_text(const program_gap&);

/// A trial that is inconclusive by gaps_property.
struct failure_after_gap {
    const schedule& input;
    const trace& events;
    const violation& failure;  ///< as it was before application::excuse replaced it
    bool has_deviations = !input.deviations.empty();  ///< also those that `input` does not list
};

/// If undisturbed trials hold although they meet every gap that precedes the failure, the gaps do
/// not explain it. Returns the failure with a warning in that case. Calls `run_trial` for the usual
/// workload and for the trial's own, unless that is the trial itself.
[[nodiscard]] std::optional<violation> despite_gaps(
    const application&, const failure_after_gap&,
    const std::function<outcome(const schedule&)>& run_trial);

/// The same workload without any fault.
[[nodiscard]] schedule without_its_faults(schedule);

/// Appends a line to the explanation, which every command prints and every corpus stores.
void add_warning(violation&, std::string_view text);

/// Returns whether a result of application::excuse may take the place of the report's violation,
/// and if so adds its excuse to the report.
[[nodiscard]] bool grant_doubt(const violation& reason, refused_excuses, trial_report&);

/// Gives the trial the failure that despite_gaps() has returned.
void restore_failure(violation failure, trial_report&);

}  // namespace partita
