// When a trial runs again, and what happens to a failure after its trial has ended.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <partita/text/shortage.hpp>
#include <partita/trials/gap_rule.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "driver.hpp"
#include "trial_run.hpp"

namespace partita::detail {
namespace {

/// The part of run_trial() that does not look at the doubts, but only sets them.
outcome run_unreviewed(const prepared_schedule& schedule, std::span<const decision> decisions,
                       trial_query query, const run_options& config, workspace& space,
                       trial_doubts& doubts) {
    constexpr int amendments_max = 16;
    std::optional<prepared_schedule> amended;
    std::map<std::string, std::string> amendments;
    for (int count = 0;; ++count) {
        if (query.task != nullptr)
            *query.task = {.skip = query.task->skip, .plan = query.task->plan};
        const std::uint64_t earlier_shortages = shortages.count;
        trial_attempt attempt =
            attempt_trial(amended ? *amended : schedule, decisions, query, config, space);
        if (shortages.count != earlier_shortages) throw_last_shortage();
        if (!attempt.has_cache_failed) {
            if (!attempt.amendment || count >= amendments_max) {
                doubts = std::move(attempt.doubts);
                if (amended) attempt.report.amendments = std::move(amendments);
                return std::move(attempt.report);
            }
            const auto& [name, value] = *attempt.amendment;
            if (!amended) amended = schedule;
            amended->settings.set(name, value);
            amendments[name] = value;
        }
        query.pause = nullptr;
        if (config.listener != nullptr) config.listener->discard_events();
    }
}

/// Uses the cache, so that it costs little and no program_watcher shows it to the user.
outcome run_reference(const application& app, const schedule& input, workspace& space,
                      trial_doubts& doubts) {
    const auto prepared = prepare(app, input);
    if (!prepared) return invalid_outcome(input, prepared.error());
    return run_unreviewed(*prepared, {}, {.uses_cache = true, .with_trace = true},
                          {.detail = trace_detail::notes}, space, doubts);
}

/// Leaves out the refusals that the same workload meets too, and survives, without the faults.
std::set<std::string> suspect_refusals(const prepared_schedule& prepared,
                                       std::set<std::string> refusals, workspace& space) {
    if (refusals.empty()) return refusals;
    trial_doubts doubts;
    const outcome reference =
        run_reference(*prepared.application, without_its_faults(*prepared.source), space, doubts);
    if (reference.verdict != verdict::holds) return refusals;
    for (const std::string& each : doubts.refusals) refusals.erase(each);
    return refusals;
}

/// A test that fails again after a fault shows nothing if it does so without one too. The same
/// trial without its faults finds such tests, and the trial then runs again with their list.
void review_failed_rerun(const prepared_schedule& prepared, outcome& report, workspace& space,
                         const std::function<outcome(const prepared_schedule&)>& run_again) {
    trial_doubts ignored;
    const outcome reference =
        run_reference(*prepared.application, without_its_faults(*prepared.source), space, ignored);
    if (has_kind(reference, violation_kind::idle_workload)) {
        report.verdict = reference.verdict;
        report.violation = reference.violation;
        return;
    }
    std::map<std::string, std::string> amendments = reference.amendments;
    std::erase_if(amendments, [](const auto& it) {
        return it.first != single_use_parameter && it.first != skipped_tests_parameter;
    });
    if (amendments.empty()) return;
    prepared_schedule amended = prepared;
    for (const auto& [name, value] : amendments) amended.settings.set(name, value);
    report = run_again(amended);
    report.amendments.merge(amendments);
}

/// A failure counts only if it remains once the nodes have had all their time after the last lost
/// or late message. If it does, the shorter trial stands, as stored counterexamples expect.
void review_hurry(const prepared_schedule& prepared, std::span<const decision> decisions,
                  trial_query query, const run_options& config, workspace& space, outcome& report) {
    trial_doubts ignored;
    query.pause = nullptr;
    query.outwaits_deviations = true;
    workspace own;
    const trial_query plain{.outwaits_deviations = true};
    const outcome longer =
        run_unreviewed(prepared, decisions, plain, {.detail = config.detail}, own, ignored);
    if (longer.verdict == verdict::violated && longer.met == report.met &&
        same_failure(longer.violation.value(), report.violation.value()))
        return;
    if (config.listener != nullptr) config.listener->discard_events();
    outcome shorter = std::move(report);
    report = run_unreviewed(prepared, decisions, query, config, space, ignored);
    // A search would otherwise put faults into the added time, and never end.
    report.offers = std::move(shorter.offers);
    report.waits = std::move(shorter.waits);
    if (report.verdict != verdict::violated || shorter.met.size() != report.met.size()) return;
    // The failure repeats only if both trials do, so it needs the lines of both, unchanged.
    for (std::size_t index = 0; index < report.met.size(); ++index)
        report.met[index] = report.met[index] || shorter.met[index];
    report.fixed_ordinals.merge(shorter.fixed_ordinals);
    std::erase_if(report.named_holds, [&](const deviation& it) {
        return std::ranges::count(shorter.named_holds, it) == 0;
    });
}

}  // namespace

outcome run_trial(const prepared_schedule& prepared, std::span<const decision> decisions,
                  const trial_query& query, const run_options& config, workspace& space) {
    trial_doubts doubts;
    outcome report = run_unreviewed(prepared, decisions, query, config, space, doubts);
    if (query.task != nullptr) return report;  // only the task's answer counts
    if (report.verdict == verdict::violated && doubts.is_hurried)
        review_hurry(prepared, decisions, query, config, space, report);
    const bool has_deviations = !decisions.empty() || !prepared.decisions.empty();
    if (report.verdict == verdict::violated && prepared.application->has_tests &&
        report.violation.value().kind == failed_rerun_kind) {
        review_failed_rerun(prepared, report, space, [&](const prepared_schedule& amended) {
            trial_query again = query;
            again.pause = nullptr;
            if (config.listener != nullptr) config.listener->discard_events();
            return run_unreviewed(amended, decisions, again, config, space, doubts);
        });
    }
    if (doubts.behind_gap && doubts.behind_gap->verdict == verdict::violated) {
        const application& app = *prepared.application;
        trial_doubts ignored;  // a reference counts only if it holds
        auto failure = despite_gaps(
            app,
            {.input = *prepared.source,
             .events = report.trace,
             .failure = doubts.behind_gap->violation,
             .has_deviations = has_deviations},
            [&](const schedule& it) { return run_reference(app, it, space, ignored); });
        if (failure) restore_failure(std::move(*failure), report);
    }
    if (report.violation) {
        if (prepared.source && (has_deviations || fault_count(*prepared.source) != 0))
            doubts.refusals = suspect_refusals(prepared, std::move(doubts.refusals), space);
        for (const std::string& each : doubts.refusals) add_warning(*report.violation, each);
        for (const std::string& each : doubts.warnings) add_warning(*report.violation, each);
    }
    return report;
}

}  // namespace partita::detail
