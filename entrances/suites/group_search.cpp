#include <entrances/suites/group_search.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include <engine/wording/failure.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
namespace {

using search_clock = std::chrono::steady_clock;

/// One polluter can fail hundreds of tests, and each explanation takes tens of trials. Further
/// tests are reported without the names of the others.
constexpr std::size_t explained_max = 5;

constexpr const char* only_in_whole_text = "it passes in the whole command, but in no part of it";

search_clock::time_point end_of(const test_search_limits& limits) {
    return limits.budget ? search_clock::now() + *limits.budget : search_clock::time_point::max();
}

}  // namespace

test_failure attributed(test_failure found, const listed_test& test, const test_company& company) {
    auto& parameters = found.schedule.application.parameters;
    parameters[std::string(test_parameter)] = test.name;
    parameters[std::string(together_parameter)] = label_of(company);
    return found;
}

std::optional<group_search> group_search::around(const listed_test& test,
                                                 std::span<const listed_test> all,
                                                 const suite_context& context,
                                                 const isolation_options& isolation) {
    const auto whole = std::ranges::find_if(
        all, [&](const listed_test& it) { return it.is_whole_group && it.group == test.group; });
    if (whole == all.end()) return std::nullopt;
    return group_search(*whole, all, context, isolation);
}

group_search::group_search(const listed_test& whole, std::span<const listed_test> all,
                           const suite_context& context, const isolation_options& isolation)
    : whole_(whole), group_(*whole.group), context_(context), isolation_(isolation) {
    for (const listed_test& each : all) {
        if (each.group != whole.group || each.is_whole_group) continue;
        if (!members_.emplace(each.member_name, &each).second) members_[each.member_name] = nullptr;
    }
}

const listed_test* group_search::member_named(const std::string& name) const {
    const auto member = members_.find(name);
    return member == members_.end() ? nullptr : member->second;
}

// ---- trials ----

listed_test group_search::launching(const test_selection& selection) const {
    listed_test part = whole_;
    test_launch launch = group_.launch_of(selection);
    part.command = std::move(launch.command);
    part.selection = std::move(launch.selection);
    return part;
}

listed_test group_search::in_company(const listed_test& test, const test_company& company) const {
    listed_test part = launching(selection_of(test, company));
    part.name = test.name;
    part.reported_name = part.member_name = test.member_name;
    part.is_whole_group = false;
    part.together = label_of(company);
    return part;
}

group_search::reported_run group_search::run(const listed_test& test,
                                             test_findings& findings) const {
    undisturbed_run own = test_search(context_, test, isolation_).run({bound_of_many});
    ++findings.trials;
    runner_report report = report_of_trial(test.read_report, own.result);
    return {std::move(own), std::move(report)};
}

bool group_search::passes_on_retry(test_selection selection, test_findings& findings) const {
    selection.retries = true;
    return group_.can_retry && run(launching(selection), findings).result.verdict == verdict::holds;
}

// ---- explanations ----

bool group_search::overlaps(const std::string& name, const runner_report& report) const {
    return group_.overlap == test_overlap::all ||
           (group_.overlap == test_overlap::paused && report.paused.contains(name));
}

/// The tests that can have had an effect on this one. One that overlaps others runs after all that
/// do not.
std::vector<std::string> group_search::suspects_of(const std::string& name,
                                                   const runner_report& report) const {
    std::vector<std::string> names;
    for (const std::string& each : report.names) {
        if (each == name && !overlaps(name, report)) break;
        if (each != name && members_.contains(each) && !report.skipped.contains(each))
            names.push_back(each);
    }
    return names;
}

/// Of a test that fails in that order, or else alone.
test_status group_search::status_of_order(std::optional<std::uint32_t> order, const schedule& input,
                                          test_findings& findings) const {
    if (group_.shuffles) return test_status::flaky;
    if (order == group_.own_order) return test_status::failing;
    return findings.excuses.grant(excuse::other_order, input) ? test_status::order_dependent
                                                              : test_status::flaky;
}

test_failure group_search::explained(const listed_test& victim, const reported_run& failing,
                                     std::uint32_t order, test_findings& findings) const {
    constexpr int other_seeds = 2;
    const std::string& name = victim.member_name;
    test_company company{.relation = test_relation::after, .order = order};
    company.others =
        fewest_names(suspects_of(name, failing.report), [&](const std::vector<std::string>& it) {
            const test_company candidate{.order = order, .others = it};
            return run(in_company(victim, candidate), findings).report.failed.contains(name);
        });
    const auto is_parallel = [&](const std::string& it) { return overlaps(it, failing.report); };
    if (is_parallel(name) && std::ranges::all_of(company.others, is_parallel))
        company.relation = test_relation::overlaps;
    const listed_test part = in_company(victim, company);
    const reported_run least = run(part, findings);
    const bool has_failed = least.report.failed.contains(name);
    if (!has_failed) return unexplained(victim, failing, order, findings);
    // The others may only have drawn random numbers, so that the test got other ones.
    const bool is_chance =
        test_search(context_, part, isolation_).can_pass(least.target, other_seeds, findings);
    const bool can_occur = group_.shuffles || order == group_.own_order;
    if (company.others.empty() ||
        (is_chance && can_occur && company.relation == test_relation::after))
        company = {.order = order};
    test_failure found = attributed(
        failure_with(test_status::flaky, least.target.base, least.result), victim, company);
    if (company.relation == test_relation::overlaps || (is_chance && can_occur) ||
        (is_chance && company.others.empty()))
        return found;
    found.status = status_of_order(order, found.schedule, findings);
    if (found.status == test_status::failing &&
        passes_on_retry(selection_of(victim, company), findings))
        found.status = test_status::flaky;
    return found;
}

/// The failure of a test, or of the whole command, with all tests of that run.
test_failure group_search::unexplained(const listed_test& victim, const reported_run& failing,
                                       std::uint32_t order, test_findings& findings) const {
    const bool is_usual = order == group_.own_order && !group_.shuffles;
    test_failure found = attributed(
        failure_with(test_status::unsupported, failing.target.base, failing.result), victim,
        {.relation = is_usual ? test_relation::among : test_relation::reordered, .order = order});
    if (failing.result.verdict == verdict::violated)
        found.status = status_of_order(order, found.schedule, findings);
    return found;
}

/// Whether the run has a failure that belongs to no single test.
bool group_search::fails_as_whole(const reported_run& trial) const {
    const std::set<std::string>& failed = trial.report.failed;
    return trial.result.verdict == verdict::inconclusive ||
           (trial.result.verdict == verdict::violated &&
            (failed.empty() ||
             std::ranges::any_of(failed, [&](auto& it) { return member_named(it) == nullptr; })));
}

std::optional<test_failure> group_search::unlisted_in(const reported_run& whole) const {
    const auto unlisted = std::ranges::find_if(whole.report.names, [&](const std::string& it) {
        return !members_.contains(it) && !whole.report.skipped.contains(it);
    });
    if (unlisted == whole.report.names.end()) return std::nullopt;
    return unsupported(whole.target.base,
                       "the runner reports a test that it does not list, so that test has not been "
                       "searched: " +
                           masked_argument(*unlisted));
}

test_findings group_search::run_whole() const {
    test_findings findings;
    std::optional<reported_run> whole;
    try {
        whole = run(whole_, findings);
    } catch (const failure& error) {
        return {.failures = {unsupported({}, error.what())}};
    }
    const outcome& result = whole->result;
    const runner_report& report = findings.reported = whole->report;
    findings.digest = result.trace_hash;
    findings.traits = {.wakeups = result.tally.wakeups,
                       .virtual_time = result.counters.virtual_time,
                       .defaults = whole->defaults};
    findings.is_skipped = result.verdict == verdict::holds && report.passed.empty();
    findings.excuses.add_trial(result.excuses, whole->target.base);
    if (result.verdict == verdict::holds) {
        if (auto unlisted = unlisted_in(*whole)) findings.failures.push_back(std::move(*unlisted));
        return findings;
    }
    for (const std::string& each : report.names) {
        const listed_test* const victim = member_named(each);
        if (result.verdict != verdict::violated || !report.failed.contains(each) ||
            victim == nullptr || run(*victim, findings).result.verdict != verdict::holds)
            continue;
        findings.failures.push_back(findings.failures.size() < explained_max
                                        ? explained(*victim, *whole, group_.own_order, findings)
                                        : unexplained(*victim, *whole, group_.own_order, findings));
    }
    if (fails_as_whole(*whole)) {
        const bool is_violated = result.verdict == verdict::violated;
        findings.failures.push_back(
            failure_with(is_violated ? test_status::failing : test_status::unsupported,
                         whole->target.base, result));
    }
    return findings;
}

/// The fewest tests after which this one passes, if it has passed in that report.
std::optional<test_company> group_search::needed_by(const listed_test& test,
                                                    const runner_report& report,
                                                    std::uint32_t order,
                                                    test_findings& findings) const {
    const auto suffices = [&](const std::vector<std::string>& it) {
        const reported_run trial = run(in_company(test, {.order = order, .others = it}), findings);
        return trial.result.verdict == verdict::holds &&
               trial.report.passed.contains(test.member_name);
    };
    std::vector<std::string> others = suspects_of(test.member_name, report);
    std::erase_if(others, [&](const std::string& it) { return !report.passed.contains(it); });
    if (!suffices(others)) {
        // A later test may clean up before a check at the program's end.
        others = report.names;
        std::erase_if(others, [&](const std::string& it) {
            return it == test.member_name || !report.passed.contains(it) || !members_.contains(it);
        });
        if (!suffices(others)) return std::nullopt;
    }
    return test_company{.order = order, .others = fewest_names(others, suffices)};
}

void group_search::explain_lone_failure(const listed_test& test, const runner_report* whole,
                                        test_findings& findings) const {
    test_failure& found = findings.failures.front();
    const std::string& name = test.member_name;
    constexpr std::uint32_t drawn_orders_max = 8;
    std::uint32_t order = group_.own_order;
    runner_report report = whole != nullptr ? *whole : run(whole_, findings).report;
    if (report.skipped.contains(name) && !group_.shuffles) {
        findings.is_skipped = true;
        return findings.failures.clear();
    }
    // A command that shuffles may only have drawn an order in which the test fails too.
    while (!report.passed.contains(name) && group_.shuffles &&
           order < std::min(drawn_orders_max, group_.orders_max))
        report = run(launching({.order = ++order}), findings).report;
    if (!report.passed.contains(name) || member_named(name) == nullptr) return;
    std::optional<test_company> company = needed_by(test, report, order, findings);
    if (!company) {
        found = unsupported(found.schedule, only_in_whole_text);
        return;
    }
    findings.traits.needed = company;
    if (company->others.empty()) return findings.failures.clear();
    company->relation = test_relation::needs;
    found = attributed(std::move(found), test, *company);
    found.status = status_of_order(std::nullopt, found.schedule, findings);
}

void group_search::explain_lone_skip(const listed_test& test, const runner_report& whole,
                                     test_findings& findings) const {
    if (!whole.passed.contains(test.member_name) || member_named(test.member_name) == nullptr)
        return;
    findings.is_skipped = false;
    findings.traits.needed = needed_by(test, whole, group_.own_order, findings);
    if (!findings.traits.needed) findings.failures = {unsupported({}, only_in_whole_text)};
}

// ---- other orders ----

/// Two tests have either order in half of all orders. The rest is for those that need a third.
std::uint64_t group_search::orders() const {
    constexpr std::uint64_t orders_per_test = 8;
    constexpr std::uint64_t orders_max = 64;
    return std::min({orders_per_test * (std::max<std::size_t>(members_.size(), 1) - 1), orders_max,
                     std::uint64_t{group_.orders_max}});
}

test_findings group_search::search_orders(const test_search_limits& limits, std::uint64_t earlier,
                                          std::set<std::string> excluded) const {
    const search_clock::time_point end = end_of(limits);
    test_findings findings;
    test_findings others;  // the trials of explanations are no orders
    while (earlier + findings.trials < orders() && findings.trials < limits.trials_max &&
           (findings.trials == 0 || search_clock::now() < end)) {
        const auto order = static_cast<std::uint32_t>(
            1 + (limits.seed + earlier + findings.trials) % group_.orders_max);
        const reported_run trial = run(launching({.order = order}), findings);
        if (fails_as_whole(trial) && excluded.insert(whole_.member_name).second)
            findings.failures.push_back(unexplained(whole_, trial, order, others));
        if (trial.result.verdict != verdict::violated) continue;
        for (const std::string& each : trial.report.failed) {
            const listed_test* const victim = member_named(each);
            if (victim == nullptr || !excluded.insert(each).second) continue;
            findings.failures.push_back(findings.failures.size() < explained_max
                                            ? explained(*victim, trial, order, others)
                                            : unexplained(*victim, trial, order, others));
        }
    }
    findings.excuses = std::move(others.excuses);
    findings.is_exhausted = earlier + findings.trials >= orders();
    return findings;
}

// ---- overlaps ----

std::vector<std::string> group_search::overlapping(const runner_report& whole) const {
    std::vector<std::string> names;
    std::ranges::copy_if(whole.passed, std::back_inserter(names), [&](const std::string& it) {
        return overlaps(it, whole) && member_named(it) != nullptr;
    });
    return names;
}

std::optional<test_failure> group_search::race_among(const std::vector<std::string>& names,
                                                     test_search_limits limits,
                                                     test_findings& findings) const {
    const listed_test part = launching({.names = names, .order = group_.own_order});
    const test_search search(context_, part, isolation_);
    test_findings first = search.run_once(false);
    limits.traits = first.traits;
    limits.keeps_going = limits.is_first = false;
    const test_findings own = first.failures.empty() ? search.search(limits) : std::move(first);
    findings.trials += own.trials;
    findings.digest = mix_bits(findings.digest ^ own.digest);
    // All else is reported by the search of each test.
    const auto race = std::ranges::find_if(
        own.failures, [](const test_failure& it) { return it.status <= test_status::flaky; });
    return race == own.failures.end() ? std::nullopt : std::optional(*race);
}

/// A stall's site has other visits with other tests, so each smaller set needs a search of its own.
test_failure group_search::with_fewest_tests(test_failure race, std::vector<std::string> names,
                                             const test_search_limits& limits,
                                             test_findings& findings) const {
    const auto failed_in = [&](const test_failure& it) {
        const subject target = context_.subject_of(whole_, {});
        return report_of_trial(whole_.read_report, run_warm(target.app, it.schedule, isolation_))
            .failed;
    };
    const auto victim_in = [&](const test_failure& it) {
        const std::set<std::string> failed = failed_in(it);
        const auto name =
            std::ranges::find_if(names, [&](auto& own) { return failed.contains(own); });
        return name == names.end() ? names.back() : *name;
    };
    for (std::size_t index = names.size(); index-- > 0 && names.size() > 1;) {
        std::vector<std::string> fewer = names;
        fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(index));
        if (std::optional<test_failure> again = race_among(fewer, limits, findings)) {
            race = std::move(*again);
            names = std::move(fewer);
        }
    }
    const std::string victim = victim_in(race);
    std::erase(names, victim);
    race.status = test_status::flaky;
    return attributed(std::move(race), *members_.at(victim),
                      {.relation = names.empty() ? test_relation::among : test_relation::overlaps,
                       .order = group_.own_order,
                       .others = names});
}

test_findings group_search::search_overlaps(const test_search_limits& limits,
                                            std::vector<std::string> candidates) const {
    // As many as the machine has processors, so that all of them run at once.
    constexpr std::size_t tests_max = 4;
    constexpr std::uint64_t trials_per_set = 200;
    constexpr std::chrono::seconds time_per_smaller_set(5);
    const search_clock::time_point end = end_of(limits);
    random_source random(limits.seed);
    test_findings findings;
    while (candidates.size() > 1 && findings.trials < limits.trials_max &&
           search_clock::now() < end) {
        std::vector<std::string> names = candidates;
        while (names.size() > tests_max)
            names.erase(names.begin() + static_cast<std::ptrdiff_t>(random.below(names.size())));
        test_search_limits own{.seed = random.next(), .trials_max = trials_per_set};
        if (limits.budget) own.budget = end - search_clock::now();
        std::optional<test_failure> race = race_among(names, own, findings);
        if (!race) continue;
        if (limits.budget) own.budget = time_per_smaller_set;
        test_failure found = with_fewest_tests(std::move(*race), names, own, findings);
        if (!company_in(found.schedule).value().others.empty() ||
            !found.schedule.deviations.empty()) {
            findings.failures = {std::move(found)};
            break;
        }
        // It fails alone and undisturbed. Its own first run knows which other tests it needs.
        const std::string victim = test_of(found.schedule).value().second;
        std::erase_if(candidates, [&](auto& it) { return member_named(it)->name == victim; });
    }
    findings.is_exhausted = candidates.size() < 2;
    return findings;
}

}  // namespace partita::engine
