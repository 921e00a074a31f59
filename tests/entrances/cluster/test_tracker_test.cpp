#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "tests/test_tracker.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;
using enum engine::test_event;
using test_names = std::vector<std::string>;

test_names failed_in_run(test_tracker& tracker, const std::vector<engine::reported_test>& reports,
                         bool has_succeeded) {
    tracker.begin_run({});
    for (const engine::reported_test& each : reports) tracker.add(each, {});
    return tracker.end_run(has_succeeded).failed_tests;
}

TEST(test_tracker, a_test_that_passes_on_a_retry_has_passed) {
    test_tracker tracker;
    EXPECT_EQ(failed_in_run(tracker, {{"a", fails}, {"a", passes}}, true), test_names{});
}

TEST(test_tracker, some_skipped_tests_are_no_failure_of_a_run) {
    test_tracker tracker;
    EXPECT_EQ(failed_in_run(tracker, {{"a", passes}, {"b", is_skipped}}, true), test_names{});
}

TEST(test_tracker, a_run_that_succeeds_without_a_report_has_skipped_its_tests) {
    test_tracker tracker;
    tracker.begin_run({});
    EXPECT_EQ(tracker.end_run(true).skipped_tests, test_names{"all tests"});
}

TEST(test_tracker, a_run_that_skips_all_tests_has_failed) {
    test_tracker tracker;
    EXPECT_EQ(failed_in_run(tracker, {{"a", is_skipped}}, true), test_names{"a"});
}

TEST(test_tracker, the_tests_after_an_early_end_have_not_passed) {
    test_tracker tracker;
    EXPECT_EQ(failed_in_run(tracker, {{"a", passes}, {"b", passes}}, true), test_names{});
    EXPECT_EQ(failed_in_run(tracker, {{"a", fails}}, false), (test_names{"a", "b"}));
}

TEST(test_tracker, a_test_without_a_report_of_its_start_begins_at_the_previous_report) {
    const time_point start(1s);
    test_tracker tracker;
    tracker.begin_run(start);
    tracker.add({"a", passes}, start + 1s);
    tracker.add({"b", begins}, start + 2s);
    tracker.add({"b", passes}, start + 3s);
    tracker.add({"c", passes}, start + 4s);
    EXPECT_EQ(tracker.starts(), (std::vector<std::pair<std::string, time_point>>{
                                    {"a", start}, {"b", start + 2s}, {"c", start + 3s}}));
}

}  // namespace
}  // namespace partita::detail
