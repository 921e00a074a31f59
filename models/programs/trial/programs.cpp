#include <partita/trials/programs.hpp>

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/placement.hpp>
#include <partita/faults/weaken.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/power_loss.hpp>
#include <partita/trials/supervision.hpp>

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
    return power_loss_need_of(failing, trials).role;
}

power_loss_need power_loss_need_of(const schedule& failing, runner& trials) {
    if (!has_crash(failing)) return {power_loss_role::no_crash};
    const trial_report original = trials.run_one({&failing, {}, wanted::sites});
    const std::vector<schedule> variants = with_kills_for_crashes(failing, original.sites);
    if (!original.violation || variants.empty()) return {power_loss_role::unknown};
    power_loss_role role = power_loss_role::needed;
    for (const schedule& each : variants) {
        const trial_report report = trials.run_one({&each, {}, wanted::verdict});
        if (report.verdict == verdict::holds && !misses_kill(each, report, original)) continue;
        if (report.violation && same_failure(*report.violation, *original.violation))
            return {power_loss_role::kill_suffices, each};
        role = power_loss_role::unknown;
    }
    return {role};
}

bool detail::injects_disk_errors(const schedule& input) {
    const auto is_lasting = [](const step& it) {
        const auto* const fault = std::get_if<fault_step>(&it);
        return fault != nullptr && is_disk_error(*fault);
    };
    const auto is_single = [](const deviation& it) { return is_disk_error(it); };
    return std::ranges::any_of(input.steps, is_lasting) ||
           std::ranges::any_of(input.deviations, is_single);
}

std::vector<std::string> kill_lines(const schedule& input) {
    std::vector<std::string> lines;
    for (const step& each : input.steps) {
        const auto* const fault = std::get_if<fault_step>(&each);
        if (fault != nullptr && fault->name == "kill") lines.push_back(to_text(each));
    }
    for (const deviation& each : input.deviations) {
        if (each.action == "kill") lines.push_back(to_text(each));
    }
    return lines;
}

}  // namespace partita
