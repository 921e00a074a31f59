// A crash test as the replay of one of its counterexamples runs it.

#include <algorithm>

#include <engine/replaying/stored_inputs.hpp>
#include <entrances/crash_test/crash_search.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
namespace {

/// Earlier releases have not stored the options, so the schedule also counts.
crash_options options_for(const counterexample& finding) {
    const std::vector<std::string> stored = words_in(stored_input(finding, states_input));
    const auto lines_of = [&](fault_kind kind) {
        return std::ranges::count_if(finding.schedule.deviations, [&](const deviation& it) {
            const auto action = parse_action(it);
            return action && action->kind == kind;
        });
    };
    const auto crashes = lines_of(fault_kind::kill) + lines_of(fault_kind::crash);
    // A kill can have one line that lets its operation fail.
    const bool has_error = lines_of(fault_kind::disk) > lines_of(fault_kind::kill);
    crash_options options{
        .crashes_recovery = std::ranges::count(stored, "recovery") != 0 || crashes > 1,
        .has_disk_errors = std::ranges::count(stored, "errors") != 0 || has_error};
    for (const std::string& each : stored)
        options.states_per_point_max = parse_number(each).value_or(options.states_per_point_max);
    return options;
}

}  // namespace

std::optional<whole_test> run_whole_crash_test(const application& app,
                                               const counterexample& finding, const schedule& input,
                                               const isolation_options& isolation) {
    if (app.name != crash_test().name) return std::nullopt;
    const subject target{.app = app, .base = {input.application, {}, {}}, .words = {}};
    const crash_search_result result = search_crash_states({.target = target,
                                                            .isolation = isolation,
                                                            .budget = usual_crash_budget,
                                                            .keeps_going = true},
                                                           options_for(finding));
    if (result.facts.is_interrupted) throw interrupted();

    whole_test whole{
        .trials = result.trials,
        .is_complete = result.shortfalls.empty() && finding.provenance.strategy == crash_strategy,
        .excuses = result.excuses,
        .shortfalls = result.shortfalls};
    if (result.undisturbed.verdict == verdict::violated)
        whole.failures.emplace_back(target.base, result.undisturbed);
    for (const bug_group& each : result.bugs) {
        if (each.shrunk.report.verdict == verdict::violated)
            whole.failures.emplace_back(each.shrunk.smallest, each.shrunk.report);
    }
    // Its failures may have entries of their own, so the rest of the verdict counts by itself.
    search_facts rest = facts_of(result);
    rest.failures = 0;
    if (const conclusion end = conclude(rest); end.verdict != verdict::holds)
        whole.reason = end.reason.value_or(bound_violation(
            "not confirmed", end.is_nondeterministic ? "two runs of one schedule differ"
                                                     : "it has further failures"));
    return whole;
}

}  // namespace partita::engine
