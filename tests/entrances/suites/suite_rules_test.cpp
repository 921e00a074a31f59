#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <entrances/suites/lists/runner_report.hpp>
#include <entrances/suites/test_company.hpp>

namespace partita::engine::suite_rules_test {

using name_list = std::vector<std::string>;
using name_set = std::set<std::string>;

name_list numbered_names(int count) {
    name_list names;
    for (int number = 0; number < count; ++number) names.push_back(std::to_string(number));
    return names;
}

TEST(fewest_names, keeps_the_needed_ones_in_their_order) {
    for (const name_list& needed : {name_list{"0"}, {"39"}, {"3", "31"}, {"7", "8", "20"}}) {
        const auto has_needed = [&](const name_list& names) {
            return std::ranges::all_of(
                needed, [&](const std::string& it) { return std::ranges::count(names, it) == 1; });
        };
        EXPECT_EQ(fewest_names(numbered_names(40), has_needed), needed);
    }
}

TEST(fewest_names, gives_up_soon_if_all_are_needed) {
    const name_list all = numbered_names(1000);
    int calls = 0;
    const auto has_all = [&](const name_list& names) {
        ++calls;
        return names == all;
    };
    EXPECT_EQ(fewest_names(all, has_all), all);
    EXPECT_LT(calls, 100);
}

TEST(report_of_events, a_pass_on_a_retry_does_not_hide_the_failure) {
    const runner_report report = report_of_events(
        {{"a", test_event::fails}, {"b", test_event::is_skipped}, {"a", test_event::passes}}, true);
    EXPECT_EQ(report.names, (name_list{"a", "b"}));
    EXPECT_EQ(report.failed, name_set{"a"});
    EXPECT_EQ(report.passed, name_set{});
    EXPECT_EQ(report.skipped, name_set{"b"});
}

TEST(report_of_events, a_crash_fails_the_running_test_unless_another_has_reported_it) {
    std::vector<reported_test> events{
        {"a", test_event::passes}, {"b", test_event::begins}, {"c", test_event::pauses}};
    EXPECT_EQ(report_of_events(events, false).failed, name_set{"b"});
    events.push_back({"c", test_event::fails});
    EXPECT_EQ(report_of_events(events, false).failed, name_set{"c"});
}

TEST(report_of_events, a_test_without_an_end_has_not_passed) {
    const runner_report report =
        report_of_events({{"a", test_event::begins}, {"b", test_event::passes_with_program}}, true);
    EXPECT_EQ(report.passed, name_set{"b"});
}

}  // namespace partita::engine::suite_rules_test
