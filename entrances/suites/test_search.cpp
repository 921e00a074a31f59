#include <entrances/suites/test_search.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <set>

#include <engine/replaying/counterexamples.hpp>
#include <engine/replaying/replaying.hpp>
#include <engine/searching/exploration.hpp>
#include <engine/wording/failure.hpp>
#include <entrances/suites/test_place.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>

std::string_view partita::to_text(test_status status) {
    constexpr auto names = std::to_array<std::string_view>(
        {"always failing", "flaky", "leaks goroutines", "not supported", "sensitive to time",
         "depends on order", "not run", "not searched", "stable", "skipped"});
    return names.at(static_cast<std::size_t>(status));
}

namespace partita::engine {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view bound_parameter = "recovers";

/// A trial in which a test hangs takes long if its timers keep firing, so a short test gets a
/// shorter bound. That still outlasts the usual timeout of a minute, whose message says more.
std::vector<std::string> defaults_for(const test_traits& traits) {
    constexpr int factor = 10;
    constexpr duration bound = short_test_bound;
    std::vector<std::string> defaults = traits.defaults;
    if (factor * traits.virtual_time <= bound)
        defaults.push_back(std::string(bound_parameter) + "=" + to_text(bound));
    return defaults;
}

/// What keeps a search without a finding from holding. A budget that is too small is no property of
/// the test, which then only counts as not searched.
std::optional<test_failure> obstacle_in(const subject& target, const exploration& result) {
    if (result.leak) {
        test_failure leak = unsupported(result.leak->schedule, "two runs of one schedule differ");
        leak.is_nondeterministic = true;
        return leak;
    }
    if (result.unmeasured)
        return unsupported(result.unmeasured->first, facts_of(result).doubt.value().explanation);
    if (result.holds_on_base) {
        const auto& [input, report] = result.first_inconclusive.value();
        test_failure found = failure_with(test_status::unsupported, input, report);
        found.holds_on_base = true;
        return found;
    }
    search_facts facts = facts_of(result);
    if (result.is_out_of_time || facts.is_interrupted) facts.lack.reset();
    facts.is_interrupted = false;
    const conclusion end = conclude(facts);
    if (end.verdict != verdict::inconclusive) return std::nullopt;
    if (end.reason)
        return unsupported(result.smallest ? result.smallest->smallest : target.base,
                           end.reason->explanation);
    const auto& [input, report] = result.first_inconclusive.value();
    return failure_with(test_status::unsupported, input, report);
}

bool is_leak(const counterexample& entry) {
    return kind_of(entry.violation) == violation_kind::goroutine_leak;
}

/// For each line at which a search has left a goroutine, the first trial that did.
struct leaking_trials {
    std::set<std::string> lines;
    std::vector<schedule> schedules;

    void add(const searched_trial& trial) {
        const std::size_t before = lines.size();
        for (const granted_excuse& each : trial.report.excuses) {
            if (each.id == excuse::goroutine_leak) lines.insert(each.subject);
        }
        if (lines.size() != before)
            schedules.push_back(with_named_events(trial.schedule, trial.report));
    }
};

bool has_used_all_places(const explore_outcome& outcome) {
    // By then the delay has reached its highest step.
    constexpr std::uint64_t trials_min = 200;
    constexpr std::uint64_t trials_without_places = 8;
    const auto is_used = [](const stall_coverage& it) { return it.used == it.reached; };
    const auto is_empty = [](const stall_coverage& it) { return it.reached == 0; };
    if (!outcome.stalls) return outcome.is_saturated;
    if (std::ranges::all_of(*outcome.stalls, is_empty) && outcome.inventory.empty())
        return outcome.trials >= trials_without_places;
    return outcome.trials >= trials_min && std::ranges::all_of(*outcome.stalls, is_used) &&
           (outcome.inventory.empty() || outcome.is_saturated);
}

}  // namespace

test_failure failure_with(test_status status, const schedule& input, const trial_report& report) {
    test_failure found{.status = status, .schedule = with_named_events(input, report)};
    found.report.verdict = report.verdict;
    found.report.violation = report.violation;
    found.report.trace_hash = report.trace_hash;
    return found;
}

test_failure unsupported(const schedule& input, const std::string& reason) {
    trial_report report;
    report.verdict = verdict::inconclusive;
    report.violation = violation{"bounds", "not supported", reason};
    return {.status = test_status::unsupported, .schedule = input, .report = report};
}

search_facts facts_of(const test_failure& found) {
    search_facts facts{.failures = fails_run(found.status) || found.holds_on_base ? 1U : 0U,
                       .is_nondeterministic = found.is_nondeterministic};
    if (found.status == test_status::unsupported) facts.lack = found.report.violation;
    return facts;
}

test_search::test_search(const suite_context& context, const listed_test& test,
                         const isolation_options& isolation, std::span<const counterexample> stored)
    : context_(context), test_(test), isolation_(isolation), stored_(stored) {}

/// A test may have moved to another program since, and the user may judge it by other rules.
std::vector<stored_schedule> test_search::present_entries(const subject& target) const {
    const std::vector<std::string_view> rules{directory_parameter, bound_parameter,
                                              partita::detail::delay_max_parameter};
    const auto& present = target.base.application.parameters;
    std::vector<stored_schedule> entries;
    for (const counterexample& each : stored_) {
        schedule input = each.schedule;
        const std::optional<test_company> company = company_in(input);
        std::vector<std::string_view> replaced = rules;
        if (!is_leak(each)) replaced.push_back(no_excuse_parameter);
        if (!company || !company->is_in_trial())
            replaced.insert(replaced.end(), {"command", selection_parameter});
        for (const std::string_view name : replaced) {
            input.application.parameters.erase(std::string(name));
            if (const auto now = present.find(std::string(name)); now != present.end())
                input.application.parameters.insert(*now);
        }
        entries.push_back(as_stored(with_schedule(each, input), each.id, context_.corpus_file));
    }
    return entries;
}

std::optional<known_bugs> test_search::skipped_bugs(const subject& target) const {
    if (!context_.skips_known) return std::nullopt;
    return known_bugs(context_.systems, present_entries(target), isolation_);
}

bool test_search::count_if_old(const schedule& failing, const trial_report& report,
                               excuse_counts& excuses) const {
    if (context_.base == nullptr ||
        !context_.base->has_failure(context_.subject_of(test_, {}), failing, report, {}, {}))
        return false;
    excuses.add(excused_trials{excuse::baseline, {"base"}, 1, failing});
    return true;
}

bool test_search::count_if_known(const schedule& failing, const trial_report& report,
                                 excuse_counts& excuses) const {
    if (count_if_old(failing, report, excuses)) return true;
    if (!context_.skips_known || stored_.empty()) return false;
    const subject target = context_.subject_of(test_, {});
    const failure_needs needs = needs_of(target.app, {failing, report.violation.value()});
    return std::ranges::any_of(skipped_bugs(target).value().needs_with(needs.symptom),
                               [&](const failure_needs& it) { return is_same_bug(needs, it); }) &&
           excuses.grant(excuse::known_failure, failing);
}

bool test_search::can_pass(const subject& target, int seeds, test_findings& findings) const {
    constexpr int first_seed = 6;
    schedule other = target.base;
    other.application.parameters.try_emplace(std::string(start_parameter), "fresh");
    for (int seed = first_seed; seed < first_seed + seeds; ++seed) {
        other.application.parameters["seed"] = std::to_string(seed);
        ++findings.trials;
        if (run_warm(target.app, other, isolation_).verdict == verdict::holds) return true;
    }
    return false;
}

// Work that takes time ends a stress test, but can make a long computation miss its timeout. So a
// failure must also occur without it. A stress test does not end then, and keeps its result.
undisturbed_run test_search::run(std::vector<std::string> defaults) const {
    constexpr int time_factor = 4;
    const auto run_with = [&](const isolation_options& isolation) {
        subject target = context_.subject_of(test_, defaults);
        outcome result = run_warm(target.app, target.base, isolation);
        excuse_real_time(target.app, target.base, result);
        undisturbed_run own{std::move(target), std::move(result), defaults};
        for (const auto& [name, value] : own.result.amendments) {
            own.target.base.application.parameters[name] = value;
            own.defaults.push_back(std::string(name).append("=").append(value));
        }
        return own;
    };
    const auto begin = std::chrono::steady_clock::now();
    undisturbed_run first = run_with(isolation_);
    if (first.result.verdict == verdict::holds) return first;
    isolation_options bounded = isolation_;
    const auto now = std::chrono::steady_clock::now();
    bounded.deadline = std::min(bounded.deadline, now + 5s + time_factor * (now - begin));
    defaults.push_back(std::string(work_time_parameter) + "=off");
    try {
        undisturbed_run second = run_with(bounded);
        const bool says_more = second.result.verdict != verdict::inconclusive &&
                               second.result.trace_hash != first.result.trace_hash;
        if (says_more) first = std::move(second);
    } catch (const interrupted&) {
        if (interruptions::came() != 0) throw;
    }
    if (first.result.verdict != verdict::violated) return first;
    // The test may compare its directory with a path that was compiled into it.
    defaults = first.defaults;
    defaults.emplace_back("real-directory=on");
    try {
        undisturbed_run third = run_with(isolation_);
        // A runner that selects tests by their paths may skip them all there.
        const std::set<std::string> passed =
            report_of_trial(test_.read_report, third.result).passed;
        if (third.result.verdict == verdict::holds &&
            (test_.read_report == nullptr || !passed.empty()) &&
            std::ranges::includes(passed, report_of_trial(test_.read_report, first.result).failed))
            return third;
    } catch (const interrupted&) {
        if (interruptions::came() != 0) throw;
    }
    return first;
}

test_findings test_search::run_once(bool tries_other_seeds) const {
    constexpr int other_seeds = 5;
    if (!test_.obstacle.empty()) return {.failures = {unsupported({}, test_.obstacle)}};
    std::optional<undisturbed_run> own;
    try {
        own = run();
    } catch (const failure& error) {
        return {.failures = {unsupported({}, error.what())}};
    }
    const auto& [target, first, defaults] = *own;
    test_findings findings{.trials = 1,
                           .digest = first.trace_hash,
                           .traits = {.wakeups = first.tally.wakeups,
                                      .uses_chance = first.tally.uses_chance,
                                      .virtual_time = first.counters.virtual_time,
                                      .defaults = defaults},
                           .reported = report_of_trial(test_.read_report, first)};
    findings.excuses.add_trial(first.excuses, target.base);
    const auto has_test = [&](const std::set<std::string>& names) {
        return test_.reported_name.empty() ? !names.empty() : names.contains(test_.reported_name);
    };
    const runner_report& reported = findings.reported;
    findings.is_skipped =
        first.verdict == verdict::violated && count_if_known(target.base, first, findings.excuses);
    if (findings.is_skipped) return findings;
    if (first.verdict == verdict::inconclusive) {
        findings.failures = {failure_with(test_status::unsupported, target.base, first)};
        findings.failures.front().holds_on_base =
            context_.base != nullptr && context_.base->holds_only_there(target.app, target.base);
    } else if (first.verdict == verdict::violated && !test_.reported_name.empty() &&
               has_test(reported.passed) && !reported.failed.empty()) {
        findings.failures = {
            unsupported(target.base,
                        "it passes, but runs with a test that fails: " + *reported.failed.begin())};
    } else if (first.verdict == verdict::violated) {
        const bool is_flaky = tries_other_seeds && can_pass(target, other_seeds, findings);
        findings.failures = {
            failure_with(is_flaky ? test_status::flaky : test_status::failing, target.base, first)};
    } else if (test_.read_report == nullptr || has_test(reported.passed)) {
        // It has passed.
    } else if (has_test(reported.skipped)) {
        findings.is_skipped = true;
    } else if (!first.is_output_cut) {
        findings.failures = {unsupported(
            target.base, has_test(reported.failed)
                             ? "the program exits with 0, but reports that this test has failed"
                             : "the program exits with 0, but reports no result for this test")};
    }
    return findings;
}

bool test_search::add_leak(const subject& target, schedule strict, test_findings& findings) const {
    strict.application.parameters[std::string(no_excuse_parameter)] =
        to_text(excuse::goroutine_leak);
    std::optional<test_failure> found;
    try {
        const outcome first = run_warm(target.app, strict, isolation_);
        if (!has_kind(first, violation_kind::goroutine_leak) ||
            count_if_known(strict, first, findings.excuses))
            return false;
        found = failure_with(test_status::leaking, strict, first);
        process_runner trials(target.app, {}, isolation_);
        const shrink_outcome least = with_least_delay(strict, first, trials);
        found = failure_with(test_status::leaking, least.smallest, least.report);
    } catch (const interrupted&) {
        // It counts without being shrunk, or else the excuse names it.
    }
    if (!found) return false;
    found->delay_min = delay_of(found->schedule);
    findings.failures.push_back(std::move(*found));
    return true;
}

/// A fix may leave a timeout that the stored stalls are long enough to miss.
test_failure test_search::measured_again(const subject& target,
                                         const replay_outcome& outcome) const {
    const bool is_leaking = has_kind(outcome.report, violation_kind::goroutine_leak);
    test_failure again = failure_with(is_leaking ? test_status::leaking : test_status::flaky,
                                      outcome.replayed, outcome.report);
    again.delay_min = delay_of(outcome.replayed);
    process_runner trials(target.app, {}, isolation_);
    delay_screen screen(target.app, target.base, traced_in_worker(target.app, isolation_));
    try {
        const std::optional<shrink_outcome> least =
            screen.is_doubtful(outcome.replayed, outcome.report)
                ? screen.screen(outcome.replayed, outcome.report, trials)
                : with_least_delay(outcome.replayed, outcome.report, trials);
        const shrink_outcome measured = least ? *least : screen.listed().front().least;
        if (!least)
            again = failure_with(test_status::sensitive, measured.smallest, measured.report);
        again.delay_min = delay_of(measured.smallest);
        again.sleep = screen.sleep_in(measured, trials);
    } catch (const interrupted&) {
        // It has failed as it was stored, which counts without a measure.
    }
    return again;
}

void test_search::replay(test_findings& findings) const {
    // The search of the test follows, and the other tests need time too.
    constexpr std::size_t neighbours_max = 48;
    if (stored_.empty()) return;
    const subject target = context_.subject_of(test_, defaults_for(findings.traits));
    const std::vector<stored_schedule> entries = present_entries(target);
    for (std::size_t index = 0; index < entries.size(); ++index) {
        const counterexample& each = stored_[index];
        if (context_.allows_leaks && is_leak(each)) continue;
        const replayed result =
            replay_stored(context_.systems, entries[index], isolation_, neighbours_max);
        findings.excuses.add(result.excuses);
        const replay_outcome& outcome = result.outcome;
        findings.trials += 1 + outcome.neighbours;
        if (!result.is_stale() && outcome.report.verdict == verdict::inconclusive) {
            findings.failures.push_back(
                failure_with(test_status::unsupported, outcome.replayed, outcome.report));
            continue;
        }
        if (!result.reproduces()) {
            // The test that has failed was not run, so its failure is neither fixed nor stale.
            if (is_of_other_suite(each.schedule, entries[index].schedule)) continue;
            const bool is_fixed = status_of(result) == counterexample_status::fixed;
            (is_fixed ? findings.fixed_ids : findings.stale_ids).push_back(each.id);
            if (is_fixed) findings.fixed_failures.push_back(each.violation);
            continue;
        }
        if (context_.skips_known && !result.fails_differently &&
            findings.excuses.grant(excuse::known_failure, outcome.replayed))
            continue;
        if (count_if_old(outcome.replayed, outcome.report, findings.excuses)) continue;
        test_failure& again = findings.failures.emplace_back(measured_again(target, outcome));
        if (again.status == test_status::sensitive)
            findings.excuses.grant(excuse::sensitive_to_time, again.schedule);
        if (fails_run(again.status) && !result.fails_differently &&
            outcome.replayed == each.schedule)
            again.stored_id = each.id;
    }
}

test_findings test_search::search(const test_search_limits& limits) const {
    listed_test variant = test_;
    if (limits.ignores_body) variant.body.clear();
    const subject target = context_.subject_of(variant, defaults_for(limits.traits));
    std::optional<known_bugs> skipped = skipped_bugs(target);
    isolation_options isolation = isolation_;
    isolation.repeats_first = limits.is_first;
    leaking_trials leaks;
    explore_options draws{.seed = limits.seed, .trials_max = limits.trials_max};
    if (limits.lists_leak && !context_.allows_leaks)
        draws.on_trial = [&](const searched_trial& it) { leaks.add(it); };
    // A twin would take as long as many short searches.
    const exploration result =
        search_at_random({.target = target,
                          .plan = context_.plan_of(target),
                          .isolation = isolation,
                          .budget = limits.budget,
                          .keeps_going = limits.keeps_going || test_.is_whole_program,
                          .uses_twin = false,
                          .skipped = skipped ? &*skipped : nullptr,
                          .base = context_.base},
                         {.draws = draws});
    const explore_outcome& outcome = result.outcome;
    test_findings findings{.trials = outcome.trials,
                           .inconclusive = outcome.inconclusive,
                           .digest = outcome.digest,
                           .is_saturated = has_used_all_places(outcome),
                           .shortfalls = result.shortfalls,
                           .excuses = result.excuses};
    findings.is_exhausted =
        findings.is_saturated && limits.traits.wakeups == 0 && !limits.traits.uses_chance;
    for (const fault_kind kind : outcome.acting_kinds) findings.kinds.emplace_back(to_text(kind));
    if (std::ranges::count(outcome.acting_kinds, fault_kind::stall) != 0)
        findings.delay_reached = delay_reached_in(outcome.trials);
    if (auto obstacle = obstacle_in(target, result))
        findings.failures.push_back(std::move(*obstacle));
    if (result.leak) return findings;
    const auto add = [&](test_status status, const shrink_outcome& found,
                         std::optional<duration> delay, std::optional<duration> sleep) {
        if (found.report.verdict != verdict::violated) return;
        test_failure& own =
            findings.failures.emplace_back(failure_with(status, found.smallest, found.report));
        own.delay_min = delay.value_or(delay_of(found.smallest));
        own.sleep = sleep;
    };
    for (const bug_group& each : result.bugs)
        add(test_status::flaky, each.shrunk, each.delay_min, each.sleep);
    for (const sensitive_failure& each : result.sensitive_to_time)
        add(test_status::sensitive, each.least, std::nullopt, each.sleep);
    for (const schedule& each : leaks.schedules) {
        if (add_leak(target, each, findings)) break;
    }
    return findings;
}

counterexample test_search::counterexample_for(const test_failure& found,
                                               std::uint64_t seed) const {
    const subject target = context_.subject_of(test_, {});
    return counterexample_of(target.app, found.schedule, found.report, "random",
                             std::to_string(seed), origin_of(target, context_.plan_of(target)));
}

}  // namespace partita::engine
