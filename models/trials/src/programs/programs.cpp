#include <partita/faults/kind.hpp>
#include <partita/trials/programs.hpp>

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/placement.hpp>
#include <partita/faults/weaken.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/power_loss.hpp>
#include <partita/trials/supervision.hpp>

#include "crash_controls.hpp"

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

bool fails_like(const trial_report& report, const trial_report& original) {
    return report.violation && same_failure(*report.violation, original.violation.value());
}

/// A kill in place of a crash may hold only because the later events have other times.
void try_other_times(power_loss_need& need, const schedule& failing, const trial_report& original,
                     runner& trials) {
    constexpr std::uint64_t times_min = 4;
    constexpr std::uint64_t work_max = 2'000'000;  // a few seconds
    std::vector<schedule> moved = detail::with_crash_moved(failing, original, trials);
    moved.resize(std::min(moved.size(), std::max(times_min, work_max / (original.work + 1))));
    // The moved schedules have no `keep` lines.
    std::ptrdiff_t unmet_lines = 0;
    for (std::size_t index = 0; index < std::min(original.met.size(), failing.deviations.size());
         ++index)
        unmet_lines +=
            !original.met[index] && !is_action_of(fault_kind::writeback, failing.deviations[index])
                ? 1
                : 0;
    std::size_t holding_kills = 0;
    std::size_t failing_crashes = 0;
    std::vector<schedule> all_kills;
    all_kills.reserve(moved.size());
    for (const schedule& each : moved)
        all_kills.push_back(with_kills_for_crashes(each, {}).front());
    std::vector<expected_trial> ahead;
    for (std::size_t index = 0; index < moved.size(); ++index) {
        const schedule& each = moved[index];
        const schedule& kills = all_kills[index];
        ahead = trials.expect_first(std::span(all_kills).subspan(index), wanted::verdict);
        const trial_report report = trials.run_one({&kills, {}, wanted::verdict});
        if (std::ranges::count(report.met, false) > unmet_lines) continue;
        if (fails_like(report, original)) {
            need.role = power_loss_role::kill_suffices;
            need.with_kills = kills;
            need.is_at_other_time = true;
            return;
        }
        if (report.verdict != verdict::holds) {
            need.role = power_loss_role::unknown;
            continue;
        }
        ++holding_kills;
        if (need.fails_without_loss &&
            fails_like(trials.run_one({&each, {}, wanted::verdict}), original))
            ++failing_crashes;
    }
    // Without lost data, a crash still differs from a kill: it closes no connection. If that is the
    // cause and not chance, crashes also fail at most other times.
    if (holding_kills == 0 || (need.fails_without_loss && 2 * failing_crashes <= holding_kills))
        need.role = power_loss_role::unknown;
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
    std::vector<expected_trial> ahead = trials.expect_first(variants, wanted::verdict);
    power_loss_need need{
        .role = power_loss_role::needed,
        .fails_without_loss = detail::fails_without_loss(failing, original, trials)};
    for (std::span<const schedule> rest = variants; !rest.empty(); rest = rest.subspan(1)) {
        const schedule& each = rest.front();
        ahead = trials.expect_first(rest, wanted::verdict);
        const trial_report report = trials.run_one({&each, {}, wanted::verdict});
        if (report.verdict == verdict::holds && !misses_kill(each, report, original)) continue;
        if (fails_like(report, original))
            return {power_loss_role::kill_suffices, each, need.fails_without_loss};
        need.role = power_loss_role::unknown;
    }
    if (need.role == power_loss_role::needed) try_other_times(need, failing, original, trials);
    return need;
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

bool detail::injects_power_loss(const schedule& input) {
    const auto is_step = [](const step& it) {
        const auto* const words = std::get_if<fault_step>(&it);
        const auto fault = words != nullptr ? parse_fault(*words) : result<read_fault>{};
        return words != nullptr && fault && includes_kind(fault->kind, fault_kind::crash);
    };
    const auto is_deviation = [](const deviation& it) {
        const auto action = parse_action(it);
        return action && includes_kind(action->kind, fault_kind::crash);
    };
    return std::ranges::any_of(input.steps, is_step) ||
           std::ranges::any_of(input.deviations, is_deviation);
}

std::vector<std::string> kill_lines(const schedule& input, bool has_waits) {
    std::vector<std::string> lines;
    duration pause{0};  // since the last other step
    for (const step& each : input.steps) {
        if (const auto* const wait = std::get_if<wait_step>(&each)) {
            pause += wait->duration;
            continue;
        }
        const auto* const fault = std::get_if<fault_step>(&each);
        if (fault != nullptr && fault->name == "kill") {
            if (has_waits && pause > duration{0}) lines.push_back(to_text(step{wait_step{pause}}));
            lines.push_back(to_text(each));
        }
        pause = {};
    }
    for (const deviation& each : input.deviations) {
        if (each.action == "kill") lines.push_back(to_text(each));
    }
    return lines;
}

}  // namespace partita
