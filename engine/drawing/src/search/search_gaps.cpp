#include "search_gaps.hpp"

#include <algorithm>

#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::detail {

void search_gaps::learn(const trial_draft& draft, const trial_report& report) {
    if (const auto skips = report.amendments.find(std::string(skipped_tests_parameter));
        skips != report.amendments.end())
        skipped_tests_ = skips->second;
    if (report.verdict == verdict::inconclusive || report.tally.acting_kinds == 0) return;
    tried_values_.insert(draft.world.parameters.begin(), draft.world.parameters.end());
    std::set<duration> times;
    for (const drafted_fault& each : draft.faults()) {
        if (!each.is_timed) continue;
        times.insert(each.time);
        if (each.faulty.empty()) continue;
        longest_fault_ = std::max(longest_fault_, each.length.value_or(duration{0}));
        has_full_stop_ = has_full_stop_ || (row_of(each.kind).impact == node_impact::ends &&
                                            each.faulty.size() == space_.nodes.size());
    }
    most_faults_ = std::max(most_faults_, draft.faults().size());
    if (!times.empty()) latest_first_fault_ = std::max(latest_first_fault_, *times.begin());
}

void search_gaps::learn(const measured_trial& trial) {
    const auto call = std::ranges::find_if(trial.moments, [](const moment& it) {
        return it.protocol == request_protocol::encrypted && it.receives_call();
    });
    if (call == trial.moments.end() || !encrypted_call_.empty()) return;
    encrypted_call_ = "from " + host_name(space_.app.host_names, call->peer) + " to " +
                      host_name(space_.app.host_names, call->node);
}

std::vector<std::string> search_gaps::untried_values() const {
    std::vector<std::string> settings;
    for (const auto& [name, values] : space_.app.varied_values) {
        for (const std::string& each : values) {
            if (space_.is_free(name) && !tried_values_.contains({name, each}))
                settings.emplace_back(name).append("=").append(each);
        }
    }
    return settings;
}

void search_gaps::name_kinds(explore_outcome& outcome) const {
    for (const fault_kind kind : all_fault_kinds()) {
        const program_role& role = row_of(kind).in_programs;
        if (role.placement == nullptr || !space_.plan.allows(kind) || role.is_hidden_by_tcp ||
            !check_fault_kind(space_.app, kind) || points_.has_kind(kind))
            continue;
        outcome.left_out_kinds.push_back(kind);
        if (role.within_machine) continue;
        outcome.left_out.push_back(std::string(row_of(kind).plural) +
                                   (space_.nodes.size() < role.placement->nodes_min
                                        ? ", which need a second server or a client in `faulty:`"
                                        : ", which have no place here"));
    }
    if (!space_.hidden_kinds.empty())
        outcome.left_out.emplace_back(space_.nodes.size() == 1
                                          ? "faults of single packets, which need two servers"
                                          : "faults of single packets, which TCP hides");
    std::ranges::copy(space_.hidden_kinds, std::back_inserter(outcome.left_out_kinds));
    if (!encrypted_call_.empty() && space_.plan.allows(fault_kind::error_reply))
        outcome.add_shortfall("error replies on encrypted connections, such as that " +
                              encrypted_call_);
}

void search_gaps::name_operations(explore_outcome& outcome) const {
    std::vector<std::string> untried;
    for (const std::string& name : space_.offer.operations) {
        const auto counts = std::ranges::find(outcome.operated, name, &function_outcomes::function);
        if (counts == outcome.operated.end()) {
            untried.push_back("`" + name + "`");
        } else if (counts->ok == 0) {
            outcome.add_shortfall("a successful `" + name + "`: each attempt has failed");
        }
    }
    if (!untried.empty()) outcome.add_shortfall("the operations " + joined(untried));
    const bool can_stop = std::ranges::any_of(space_.forms, [](const fault_form& it) {
        return row_of(it.kind).impact == node_impact::ends;
    });
    if (can_stop && !has_full_stop_ && space_.offer.expects_full_stops() &&
        (space_.plan.allows_full_stop || space_.plan.tolerance >= space_.nodes.size()))
        outcome.add_shortfall("a full stop of all servers");
}

void search_gaps::name_times(explore_outcome& outcome) const {
    std::vector<std::string>& lines = outcome.left_out;
    const std::string timer =
        to_text(duration(std::chrono::ceil<std::chrono::seconds>(space_.longest_timer)));
    if (longest_fault_ >= space_.longest_timer) {
        lines.push_back("faults that outlast timers of more than " + timer);
    } else if (space_.offer.servers.size() > 1) {
        outcome.add_shortfall("a fault that outlasts a timer of " + timer);
    }
    if (!space_.spared_starts.empty()) {
        const auto name_of = [this](node_id it) { return host_name(space_.app.host_names, it); };
        outcome.add_shortfall("faults in the first start of " +
                              joined_names(space_.spared_starts, name_of) + " (--first-start)");
    }
    if (points_.has_points(true)) {
        const char* const commands = space_.options.judges_first_start
                                         ? "faults during `setup NAME:` commands; "
                                         : "faults during `setup` commands; ";
        lines.push_back(std::string(space_.app.prologue ? commands : "") +
                        "in the first start, all but kills and power losses");
    } else if (space_.app.prologue) {
        lines.emplace_back("faults during the set-up");
    } else if (space_.work_begin > duration{0}) {
        lines.emplace_back("faults before the first request");
    }
    lines.push_back("a first fault after " +
                    to_text(std::chrono::ceil<std::chrono::milliseconds>(latest_first_fault_)) +
                    ", and faults while final clients run");
    lines.push_back("more than " + counted(most_faults_, "fault") +
                    " in a trial, apart from its examination");
}

void search_gaps::report(explore_outcome& outcome) const {
    if (const std::vector<std::string> values = untried_values(); !values.empty())
        outcome.add_shortfall("faults with the values " + joined(values));
    const auto is_varied = [this](const auto& it) { return space_.is_free(it.first); };
    if (std::ranges::count_if(space_.app.varied_values, is_varied) > 1)
        outcome.left_out.emplace_back("all combinations of the declared values; some are drawn");
    if (!skipped_tests_.empty())
        outcome.add_shortfall("the tests that are skipped even without a fault: " + skipped_tests_);
    if (!space_.app.missing_stalls.empty() && space_.plan.allows(fault_kind::stall))
        outcome.add_shortfall(space_.app.missing_stalls);
    if (points_.has_overflowed())
        outcome.left_out.emplace_back(
            "a count of all fault points: the sites have too many classes");
    // The tally of actors shows their other gaps.
    if (needs_commands(space_.app)) return;
    name_kinds(outcome);
    name_operations(outcome);
    if (points_.inventory.size() != 0) name_times(outcome);
}

}  // namespace partita::detail
