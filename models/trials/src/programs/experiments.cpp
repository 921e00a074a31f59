#include <partita/trials/experiments.hpp>

#include <algorithm>
#include <array>
#include <utility>

#include <partita/schedules/excuses.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/gap_rule.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::detail {
namespace {

using variant_list = std::vector<schedule>;

schedule as_side_trial(schedule input, std::string_view value) {
    input.application.parameters[std::string(side_trial_parameter)] = value;
    return input;
}

variant_list with_own_workload(const experiment_subject& subject) {
    return {undisturbed_workload_of(subject.app, subject.input)};
}

/// The first one keeps the number of processors, which the user may have set.
variant_list with_any_workload(const experiment_subject& subject) {
    auto parameters = subject.input.application.parameters;
    for (const std::string_view varied : std::to_array<std::string_view>(
             {"seed", "latency", "start-bytes", drawn_stalls_parameter}))
        parameters.erase(std::string(varied));
    variant_list all{undisturbed(subject.app, std::move(parameters))};
    if (schedule own = without_its_faults(subject.input); own != all.front())
        all.push_back(std::move(own));
    return all;
}

variant_list without_restart(const experiment_subject& subject) {
    return {as_side_trial(subject.input, no_restart_value)};
}

variant_list without_clients(const experiment_subject& subject) {
    return {as_side_trial(subject.input, no_clients_value)};
}

/// The tests start by themselves, and could have ended during a step.
variant_list with_interrupted_tests(const experiment_subject& subject) {
    schedule calm = with_any_workload(subject).front();
    calm.steps.clear();
    variant_list all;
    for (const std::string& each : subject.places)
        all.push_back(as_side_trial(calm, std::string(interruption_prefix) + each));
    return all;
}

variant_list with_synced_files(const experiment_subject& subject) {
    schedule synced = subject.input;
    if (synced.application.parameters.erase(std::string(setup_sync_parameter)) == 0) return {};
    return {std::move(synced)};
}

variant_list with_stall_elsewhere(const experiment_subject& subject) {
    variant_list all;
    for (const std::string& each : subject.places)
        all.emplace_back(subject.input)
            .deviations.push_back({"stall", site_label(each), {"for", to_text(subject.stall)}});
    return all;
}

/// In the order of the enumerators.
constexpr std::array variant_table{with_own_workload,   with_any_workload,      without_restart,
                                   without_clients,     with_interrupted_tests, with_synced_files,
                                   with_stall_elsewhere};
static_assert(variant_table.size() == static_cast<std::size_t>(variant::stall_elsewhere) + 1);

/// A trial whose workload has only proved little has still run to its end.
bool has_ended_early(const trial_report& report) {
    return report.verdict == verdict::inconclusive && !report.violation.value().excuse &&
           has_kind(report, violation_kind::bound, violation_kind::setup);
}

experiment_answer yes_if(bool condition, const trial_report& report) {
    if (condition) return experiment_answer::yes;
    return has_ended_early(report) ? experiment_answer::undecided : experiment_answer::no;
}

experiment_answer has_no_failure(const trial_report& report, const granted_excuse&) {
    // Such a verdict stands for a failure that is in doubt.
    if (report.violation && report.violation->excuse) return experiment_answer::undecided;
    return yes_if(report.verdict != verdict::violated && !has_ended_early(report), report);
}

experiment_answer has_same_excuse(const trial_report& report, const granted_excuse& granted) {
    return yes_if(std::ranges::count(report.excuses, granted) != 0, report);
}

experiment_answer has_no_verdict(const trial_report& report, const granted_excuse&) {
    return report.verdict == verdict::inconclusive ? experiment_answer::yes : experiment_answer::no;
}

constexpr auto experiment_table = [] {
    using enum experiment_answer;
    return std::to_array<excuse_experiment>({
        {excuse::forced_restart, variant::without_restart, has_same_excuse, no},
        {excuse::policy_exit, variant::own_workload, has_no_failure, no},
        {excuse::child_crash, variant::any_workload, has_same_excuse, yes},
        {excuse::final_refusal, variant::own_workload, has_same_excuse, yes},
        {excuse::own_clients, variant::without_clients, has_no_failure, no},
        {excuse::leftovers, variant::interrupted_tests, has_same_excuse, yes},
        {excuse::drawn_wait, variant::own_workload, has_no_verdict, yes},
    });
}();

}  // namespace

experiment_answer ask_variants(variant change, const experiment_subject& subject,
                               const std::function<experiment_answer(const schedule&)>& ask) {
    experiment_answer best = experiment_answer::no;
    for (const schedule& each : variant_table.at(static_cast<std::size_t>(change))(subject)) {
        best = std::max(best, ask(each));
        if (best == experiment_answer::yes) break;
    }
    return best;
}

const excuse_experiment& experiment_for(excuse id) {
    const auto* const row = std::ranges::find(experiment_table, id, &excuse_experiment::id);
    PARTITA_ASSERT(row != experiment_table.end());
    return *row;
}

schedule undisturbed_workload_of(const application& app, schedule input) {
    std::erase_if(input.steps, [&](const step& it) {
        const auto* const request = std::get_if<command>(&it);
        const auto* const definition =
            request == nullptr ? nullptr : app.find_command(request->name);
        return definition != nullptr && definition->disturbs;
    });
    return without_its_faults(std::move(input));
}

}  // namespace partita::detail
