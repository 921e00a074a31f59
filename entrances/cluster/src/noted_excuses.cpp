#include "noted_excuses.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/stalls.hpp>

#include "cluster_control.hpp"
#include "disk_errors.hpp"
#include "recovery/recovery.hpp"
#include "side_modes.hpp"

namespace partita::detail {
namespace {

/// Nothing if a sanitizer has found more than the signal of a crash, which no test intends.
std::optional<std::string> crash_in(const trace& log, const traced_event& event) {
    const program_failure* const failure = log.failure_at(event);
    const auto is_signal = [](const reported_error& it) {
        return std::ranges::any_of(
            std::array{"SEGV", "BUS", "ILL", "FPE", "stack-overflow"},
            [&](const std::string& name) { return it.type.ends_with("Sanitizer: " + name); });
    };
    const bool has_report = failure != nullptr && failure->defect == program_defect::sanitizer;
    if (has_report && (failure->errors.empty() || !std::ranges::all_of(failure->errors, is_signal)))
        return std::nullopt;
    if (const auto child = note_in<child_crash>(log, event))
        return child->program + " by " + child->signal;
    const auto child = note_in<child_finding>(log, event);
    if (!child || !has_report) return std::nullopt;
    return child->program + " by " + failure->errors.front().type;
}

/// A death test crashes a child in each run, and then passes. Returns the events of such crashes.
std::vector<std::uint64_t> intended_crashes(live_trial& trial, supervised_resources& shared) {
    const auto is_failure = [](const auto& it) { return it.value.is_failure; };
    if (!trial.is_disturbed() &&
        std::ranges::any_of(trial.trace().notes<program_exit>(), is_failure))
        return {};
    std::vector<std::uint64_t> events;
    std::map<std::string, std::uint64_t> counts;
    bool has_exited = false;
    const trace& log = trial.trace();
    for (const traced_event& each : log.events()) {
        has_exited = has_exited || note_in<program_exit>(log, each).has_value();
        const std::optional<std::string> symptom = crash_in(log, each);
        if (!symptom) continue;
        const std::uint64_t count = ++counts[*symptom];
        if (!has_exited &&
            grant_by_experiment(shared, excuse::child_crash,
                                count == 1 ? *symptom : *symptom + " #" + std::to_string(count)))
            events.push_back(each.id.value);
    }
    return events;
}

/// The event of an exit that a restart policy has followed, if no fault has caused that.
std::optional<std::uint64_t> exit_without_cause(live_trial& trial, supervised_resources& shared) {
    const trace& log = trial.trace();
    if (!shared.late_exit || !log.notes<recovery_failure>().empty() ||
        shared.lab->wins_experiment({excuse::policy_exit}, {}))
        return std::nullopt;
    shared.excuses.withdraw(excuse::policy_exit);
    for (const traced_event& each : log.events()) {
        if (note_in<policy_exit>(log, each) && std::pair(each.node, each.at) == shared.late_exit)
            return each.id.value;
    }
    return std::nullopt;
}

}  // namespace

void grant_noted_excuses(live_trial& trial, const cluster_layout& cluster,
                         const settings& parameters) {
    const trace& log = trial.trace();
    // The machine of a single program is down if the trial ends in a power loss.
    const auto machines = nodes_where(cluster, [&](const cluster_host& it) {
        return trial.control()->find(it.address.node) != nullptr;
    });
    if (machines.empty()) return;
    excuse_log& excuses = resources_of(*trial.control()->find(machines.front())).excuses;
    for (const traced_event& each : log.events()) {
        if (const auto leak = note_in<goroutine_leak>(log, each)) {
            for (const runtime_stack& stuck : leak->goroutines)
                excuses.grant(excuse::goroutine_leak, stuck.frames.front().line);
        }
        if (const auto skip = note_in<unchecked_goroutines>(log, each);
            skip && !excuses.grant(excuse::goroutine_check, skip->obstacle))
            throw bound_reached{"blocked goroutines cannot be checked"};
        if (const auto assertion = note_in<program_assertion>(log, each);
            assertion && is_report_of_disk_error(log, each, *assertion))
            excuses.grant(excuse::disk_log, cluster.name_of(each.node));
        const auto child = note_in<child_crash>(log, each);
        if (!child && !note_in<child_finding>(log, each)) continue;
        if (parameters.is("children", automatic_value)) continue;  // see below
        if (parameters.is("children", "off")) {
            excuses.grant(excuse::child_crash, "one of " + cluster.name_of(each.node));
        } else if (child && is_exit_at_disk_error(log, each, *child)) {
            excuses.grant(excuse::disk_exit, cluster.name_of(each.node));
        }
    }
    supervised_resources& shared = resources_of(*trial.control()->find(machines.front()));
    const auto note = [&](auto content) {
        act_on(trial, machines.front(), [content](fiber_context& self) { self.note(content); });
        trial.take("wait 1ms");  // lets the fiber run
    };
    if (parameters.is("children", automatic_value)) {
        for (const std::uint64_t each : intended_crashes(trial, shared)) note(intended_crash{each});
    }
    if (const auto exit = exit_without_cause(trial, shared)) note(unprovoked_exit{*exit});
}

}  // namespace partita::detail
