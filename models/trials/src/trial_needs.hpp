#pragma once

#include <algorithm>
#include <span>

#include <partita/faults/kind.hpp>
#include <partita/runtime/trial_sharing.hpp>
#include <partita/sim/world.hpp>

#include "trial_run.hpp"

// What a trial must record, given its schedule and the question that it answers.
namespace partita::detail {

/// A hash that differs between almost all schedules.
inline std::uint64_t salt_of(const prepared_schedule& schedule) {
    std::uint64_t salt = schedule.seed;
    for (const prepared_step& each : schedule.steps) {
        const auto* const wait = std::get_if<wait_step>(&each);
        const std::int64_t time = wait == nullptr ? 1 : wait->duration.count();
        salt = mix_bits(salt + static_cast<std::uint64_t>(time));
    }
    return salt;
}

/// Whether the step ends other faults, as `heal` does.
inline bool lifts_faults(const read_fault& fault) {
    return std::ranges::any_of(lifting_forms,
                               [&](const window_form& it) { return &it == fault.form; });
}

inline race_log* races_for(const trial_query& query) {
    if (query.contents != wanted::offers) return nullptr;
    for (const fault_kind each :
         {fault_kind::order, fault_kind::local_order, fault_kind::delay, fault_kind::reordering})
        if (query.plan->reverses(each)) return query.races;
    return nullptr;
}

inline bool skips_unobservable(const trial_query& query) {
    return query.contents == wanted::offers && query.plan->skips_unobservable;
}

inline bool needs_repetition(const prepared_schedule& schedule, const trial_query& query) {
    return schedule.application->bounds.repeats_max > duration{0} ||
           (skips_unobservable(query) && query.plan->allows(fault_kind::crash));
}

inline std::uint32_t overlapping_in(const history& commands) {
    std::uint32_t count = 0;
    std::uint64_t last_response = 0;
    for (const operation& each : commands) {
        if (each.invoked_position < last_response) ++count;
        last_response = std::max(last_response, each.responded_position);
    }
    return count;
}

/// A fault of messages or of a disk acts only when one passes, which the nemesis records.
inline bool acts_at_once(const read_fault& fault) {
    return !fault.ends && !lifts_faults(fault) && !fault.acts<on_messages>() &&
           !fault.acts<on_disk>();
}

inline sharing_phase first_sharing_phase(const prepared_schedule& schedule,
                                         std::span<const decision> decisions,
                                         const trial_query& query) {
    if (schedule.application->prologue) return sharing_phase::setup;
    const bool is_usual = schedule.decisions.empty() && !schedule.stall_draw && decisions.empty() &&
                          !is_survey(query.contents);
    return is_usual ? sharing_phase::undisturbed : sharing_phase::other;
}

/// Lets the times count from the first step. Earlier ones become 0, except for sites of a set-up.
inline void count_from(duration start, bool has_setup, trial_timeline& timeline) {
    for (auto* const times :
         {&timeline.site_times, &timeline.step_times, &timeline.deviation_times}) {
        for (duration& each : *times) each -= has_setup ? start : std::min(each, start);
    }
    for (output_mark& each : timeline.lines) each.time -= std::min(each.time, start);
}

inline result<void> apply_custom(const prepared_schedule& schedule, world& simulation,
                                 const read_fault& fault) {
    const custom_fault& definition = *schedule.application->find_custom_fault(fault.name);
    for (const node_id id : definition.on_node ? fault.nodes() : schedule.nodes) {
        node* const host = simulation.find(id);
        if (host == nullptr) continue;
        if (auto status = definition.strike(*host, fault.arguments.words, fault.ends); !status)
            return status;
    }
    return {};
}

inline void count_commands(const application& app, outcome& report) {
    const std::vector<command_definition>& commands = app.commands;
    report.tally.commands.resize(commands.size());
    for (const operation& each : report.history) {
        const auto index = app.find_command(each.command.name) - commands.data();
        ++report.tally.commands[static_cast<std::size_t>(index)]
                               [static_cast<std::size_t>(each.response.kind)];
        if (each.response.kind == response_kind::ok)
            report.tally.slowest = std::max(report.tally.slowest, each.responded - each.invoked);
    }
}

inline decision_set concatenated(const decision_set& first, std::span<const decision> second) {
    decision_set decisions;
    decisions.reserve(first.size() + second.size());
    decisions.insert(decisions.end(), first.begin(), first.end());
    decisions.insert(decisions.end(), second.begin(), second.end());
    return decisions;
}

}  // namespace partita::detail
