#include <entrances/suites/first_run.hpp>

#include <algorithm>
#include <utility>

#include <entrances/suites/group_search.hpp>
#include <entrances/suites/program_search.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
namespace {

bool fails_always(const test_findings& findings) {
    return !findings.failures.empty() && findings.failures.front().status == test_status::failing;
}

/// The runner does not see a leak, so its report of other runs says nothing about that.
bool only_leaks(const test_findings& findings) {
    return has_kind(findings.failures.front().report, violation_kind::goroutine_leak);
}

/// A test that passes if its runner may repeat it is flaky. Requires: fails_always().
void try_retries(const listed_test& test, const suite_context& context,
                 const isolation_options& isolation, test_findings& findings) {
    if (!test.group || !test.group->can_retry) return;
    listed_test again = test;
    test_launch launch = test.group->launch_of({.names = {test.member_name}, .retries = true});
    again.command = std::move(launch.command);
    again.selection = std::move(launch.selection);
    if (test_search(context, again, isolation).run().result.verdict != verdict::holds) return;
    test_failure& found = findings.failures.front();
    found = attributed(std::move(found), test, {.relation = test_relation::retries});
    found.status = test_status::flaky;
}

}  // namespace

test_findings first_run_of(const listed_test& test, std::span<const listed_test> all,
                           const suite_context& context, const isolation_options& isolation,
                           const first_run_options& options) {
    const test_search search(context, test, isolation, options.stored);
    const std::optional<group_search> group = group_search::around(test, all, context, isolation);
    if (test.is_whole_group) {
        test_findings findings = test.group->programs.empty()
                                     ? group.value().run_whole()
                                     : run_all_programs(test, context, isolation);
        if (findings.failures.empty() && !options.runs_once) search.replay(findings);
        return findings;
    }
    test_findings findings = search.run_once(!options.runs_once);
    if (fails_always(findings)) try_retries(test, context, isolation, findings);
    if (group && fails_always(findings) && !only_leaks(findings)) {
        group->explain_lone_failure(test, options.whole, findings);
    } else if (group && options.whole != nullptr && findings.is_skipped &&
               !findings.reported.skipped.empty()) {
        group->explain_lone_skip(test, *options.whole, findings);
    }
    if (const std::optional<test_company> needed = findings.traits.needed) {
        const listed_test form = group.value().in_company(test, *needed);
        findings.traits = test_search(context, form, isolation).run_once(false).traits;
        findings.traits.needed = needed;
    }
    findings.reported = {};
    if ((findings.failures.empty() || findings.traits.needed) && !findings.is_skipped &&
        !options.runs_once)
        search.replay(findings);
    return findings;
}

listed_test searched_form_of(const listed_test& test, const test_traits& traits,
                             std::span<const listed_test> all, const suite_context& context) {
    if (!traits.needed) return test;
    const isolation_options unused;
    return group_search::around(test, all, context, unused)
        .value()
        .in_company(test, *traits.needed);
}

}  // namespace partita::engine
