#include <partita/trials/programs.hpp>

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/weaken.hpp>

namespace partita {
namespace {

/// Whether a kill never happened although the crash that it replaces did. The trial then says
/// nothing about kills.
bool misses_kill(const schedule& variant, const trial_report& report,
                 const trial_report& original) {
    for (std::size_t index = 0; index < std::min(report.met.size(), original.met.size()); ++index) {
        if (variant.deviations[index].action == "kill" && original.met[index] && !report.met[index])
            return true;
    }
    return false;
}

}  // namespace

power_loss_role power_loss_in(const schedule& failing, runner& trials) {
    if (!has_crash(failing)) return power_loss_role::no_crash;
    const trial_report original = trials.run_one({&failing, {}, wanted::sites});
    const std::vector<schedule> variants = with_kills_for_crashes(failing, original.sites);
    if (!original.violation || variants.empty()) return power_loss_role::unknown;
    power_loss_role role = power_loss_role::needed;
    for (const schedule& each : variants) {
        const trial_report report = trials.run_one({&each, {}, wanted::verdict});
        if (report.verdict == verdict::holds && !misses_kill(each, report, original)) continue;
        if (report.violation && same_failure(*report.violation, *original.violation))
            return power_loss_role::kill_suffices;
        role = power_loss_role::unknown;
    }
    return role;
}

}  // namespace partita
