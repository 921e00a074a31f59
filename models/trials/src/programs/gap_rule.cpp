#include <partita/schedules/excuses.hpp>
#include <partita/trials/gap_rule.hpp>

#include <algorithm>
#include <cstdint>
#include <set>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include <partita/trials/account.hpp>
#include <partita/trials/experiments.hpp>
#include <partita/trials/host_names.hpp>

namespace partita {
namespace {

/// The node is no part of it: faults change which node has a role, and so which one meets a gap.
using gap_identity = std::tuple<std::string, std::string, std::string>;

gap_identity identity_of_gap(const program_gap& gap) { return {gap.program, gap.call, gap.text}; }

}  // namespace

std::string gap_text(const program_gap& gap) {
    return gap.call + ", which is not simulated" + (gap.text.empty() ? "" : " (" + gap.text + ")");
}

schedule without_its_faults(schedule input) {
    input.deviations.clear();
    input.application.parameters.erase(std::string(drawn_stalls_parameter));
    std::erase_if(input.steps,
                  [](const step& it) { return std::holds_alternative<fault_step>(it); });
    return input;
}

std::optional<violation> despite_gaps(const application& app, const failure_after_gap& trial,
                                      const std::function<outcome(const schedule&)>& run_trial) {
    // Without a fault, this is an undisturbed trial that does not survive the gap.
    if (!trial.has_deviations && fault_count(trial.input) == 0) return std::nullopt;
    std::set<gap_identity> suspects;
    std::vector<std::string> uses;
    for (const traced_event& each : trial.events.events()) {
        if (each.id.value >= trial.failure.event.value_or(UINT64_MAX)) break;
        const auto gap = note_in<program_gap>(trial.events, each);
        if (gap && suspects.insert(identity_of_gap(*gap)).second)
            uses.push_back(gap->program + " on " + host_name(app.host_names, each.node) + " used " +
                           gap_text(*gap));
    }
    using enum detail::experiment_answer;
    const auto clears_all = [&](const schedule& variant) {
        const outcome reference = run_trial(variant);
        if (reference.verdict != verdict::holds) return no;
        for (const auto& note : reference.trace.notes<program_gap>())
            suspects.erase(identity_of_gap(note.value));
        return suspects.empty() ? yes : no;
    };
    if (uses.empty() ||
        ask_variants(detail::variant::any_workload, {app, trial.input}, clears_all) != yes)
        return std::nullopt;
    violation failure = trial.failure;
    for (const std::string& each : uses)
        add_warning(failure, each + ". The undisturbed trial meets this gap too, and holds");
    return failure;
}

bool grant_doubt(const violation& reason, refused_excuses refused, trial_report& report) {
    // Only a failure needs an excuse. A trial that has reached a bound just gets a better reason.
    if (!reason.excuse || report.verdict != verdict::violated) return true;
    if (refused.contains(reason.excuse->id)) return false;
    report.excuses.push_back(*reason.excuse);
    return true;
}

void restore_failure(violation failure, trial_report& report) {
    report.verdict = verdict::violated;
    report.violation = std::move(failure);
    std::erase_if(report.excuses, [](const granted_excuse& it) { return it.id == excuse::gap; });
}

void add_warning(violation& failure, std::string_view text) {
    failure.explanation.append("\nwarning: ").append(text);
}

}  // namespace partita
