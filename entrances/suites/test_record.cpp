#include <entrances/suites/test_record.hpp>

#include <algorithm>
#include <iterator>

#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
namespace {

auto rank_of(const test_failure& found) { return std::pair(found.status, found.delay_min); }

bool has_same_cause(const test_failure& one, const test_failure& other) {
    return same_failure(one.report.violation.value(), other.report.violation.value());
}

}  // namespace

test_status test_record::status() const {
    if (!failures.empty()) return failures.front().found.status;
    if (!has_run) return test_status::not_run;
    if (is_skipped) return test_status::skipped;
    const bool was_searched =
        !kinds.empty() || std::ranges::any_of(efforts, &search_effort::is_saturated);
    if (needs_search && !was_searched) return test_status::not_searched;
    return test_status::stable;
}

duration test_record::time() const {
    duration sum = first_time;
    for (const search_effort& each : efforts) sum += each.time;
    return sum;
}

bool test_record::has_leak() const {
    return std::ranges::any_of(
        failures, [](const kept_failure& it) { return it.found.status == test_status::leaking; });
}

bool test_record::is_fixed() const {
    const auto has_returned = [&](const violation& stored) {
        return std::ranges::any_of(failures, [&](const kept_failure& it) {
            return same_failure(stored, it.found.report.violation.value());
        });
    };
    return !fixed_failures.empty() && status() > test_status::unsupported &&
           std::ranges::none_of(fixed_failures, has_returned);
}

search_facts test_record::facts() const {
    search_facts sum{.inconclusive = inconclusive};
    for (const kept_failure& each : failures) sum.add(facts_of(each.found));
    if (const test_status own = status();
        own == test_status::not_run || own == test_status::not_searched)
        sum.lack = bound_violation(std::string(to_text(own)), "the budget is too small");
    return sum;
}

void test_record::count(const test_findings& findings) {
    excuses.add(findings.excuses);
    trials += findings.trials;
    inconclusive += findings.inconclusive;
    delay_reached = std::max(delay_reached, findings.delay_reached);
    for (const std::string& each : findings.kinds) {
        if (std::ranges::count(kinds, each) == 0) kinds.push_back(each);
    }
    shortfalls.insert(findings.shortfalls.begin(), findings.shortfalls.end());
    std::ranges::copy(findings.fixed_failures, std::back_inserter(fixed_failures));
    std::ranges::copy(findings.stale_ids, std::back_inserter(stale_ids));
}

bool test_record::is_news(const test_failure& found) const {
    return std::ranges::none_of(failures, [&](const kept_failure& it) {
        // The corpus needs no second counterexample for a shorter delay.
        const bool is_as_good = (fails_run(it.found.status) && it.found.status <= found.status) ||
                                rank_of(it.found) <= rank_of(found);
        return is_as_good && has_same_cause(it.found, found);
    });
}

void test_record::add(kept_failure entry) {
    if (!is_news(entry.found)) return;
    std::erase_if(failures,
                  [&](const kept_failure& it) { return has_same_cause(it.found, entry.found); });
    failures.push_back(std::move(entry));
    std::ranges::stable_sort(failures, {},
                             [](const kept_failure& it) { return rank_of(it.found); });
}

}  // namespace partita::engine
