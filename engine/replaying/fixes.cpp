#include <engine/replaying/fixes.hpp>

#include <algorithm>
#include <string>

#include <partita/schedules/excuses.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
namespace {

void replace_with(const std::pair<schedule, trial_report>& failure, std::string edit,
                  replay_outcome& replay) {
    replay = {.fit = replay_fit::repaired,
              .replayed = failure.first,
              .edits = {std::move(edit)},
              .report = failure.second,
              .trials = replay.trials,
              .trace_changed = replay.trace_changed};
}

}  // namespace

void judge_neighbours(const violation& stored,
                      std::span<const std::pair<schedule, trial_report>> other_failures,
                      const entry_test& has_entry, replay_outcome& replay, excuse_counts& excuses) {
    for (const auto& each : other_failures) {
        const violation& problem = each.second.violation.value();
        const bool is_excused =
            problem.property != stored.property
                ? excuses.grant(excuse::other_neighbour, each.first)
                : has_entry(problem) && excuses.grant(excuse::known_neighbour, each.first);
        if (!is_excused)
            return replace_with(each, "chose a similar schedule: the stored one no longer fails",
                                replay);
    }
    if (replay.overlapping == 0 ||
        excuses.grant(excuse::overlapping_neighbour, replay.replayed, replay.overlapping))
        return;
    replay.report.verdict = verdict::inconclusive;
    replay.report.violation = bound_violation(
        "overlapping faults", "the schedule holds, but similar ones whose faults overlap fail");
}

void judge_whole_test(const violation& stored, const whole_test& whole, const entry_test& has_entry,
                      replay_outcome& replay, excuse_counts& excuses) {
    const std::string edit =
        "ran the whole test: the stored schedule no longer fails, but another does";
    excuses.add(whole.excuses);
    const auto same = std::ranges::find_if(whole.failures, [&](const auto& it) {
        return same_failure(it.second.violation.value(), stored);
    });
    if (same != whole.failures.end()) return replace_with(*same, edit, replay);
    for (const auto& each : whole.failures) {
        if (!has_entry(each.second.violation.value()) ||
            !excuses.grant(excuse::known_neighbour, each.first))
            return replace_with(each, edit, replay);
    }
    if (whole.reason) {
        replay.report.verdict = verdict::inconclusive;
        replay.report.violation = whole.reason;
        if (replay.fit == replay_fit::stale) return;
        replay.fit = replay_fit::stale;
        replay.edits = {"the whole test is inconclusive: " + whole.reason->explanation};
    } else if (whole.shortfalls.empty() && replay.fit == replay_fit::stale &&
               replay.report.verdict == verdict::holds) {
        replay.fit = replay_fit::repaired;
        replay.edits = {"tried all other crash points: the stored one no longer exists"};
    }
}

}  // namespace partita::engine
