#include "test_tracker.hpp"

#include <entrances/suites/lists/runner_report.hpp>

namespace partita::detail {

void test_tracker::begin_run(time_point now) {
    events_.clear();
    last_event_ = now;
}

void test_tracker::add(engine::reported_test report, time_point now) {
    if (!first_tests_ && report.event != engine::test_event::is_skipped &&
        started_.insert(report.name).second)
        starts_.emplace_back(report.name,
                             report.event == engine::test_event::begins ? now : last_event_);
    last_event_ = now;
    events_.push_back(std::move(report));
}

test_tracker::run_result test_tracker::end_run(bool has_succeeded) {
    const engine::runner_report report = engine::report_of_events(events_, has_succeeded);
    run_result result;
    for (const std::string& each : report.names) {
        if (!has_succeeded && report.failed.contains(each)) result.failed_tests.push_back(each);
    }
    if (!first_tests_) {
        first_tests_.emplace(report.passed).insert(report.failed.begin(), report.failed.end());
    }
    result.skipped_tests.assign(report.skipped.begin(), report.skipped.end());
    // A runner may also succeed without a test, or print none in the form that the user has chosen.
    if (has_succeeded && report.names.empty()) result.skipped_tests = {"all tests"};
    // Many tests skip themselves if a service does not answer.
    if (has_succeeded && !report.names.empty() && report.skipped.size() == report.names.size()) {
        result.failed_tests = result.skipped_tests;
        result.reason = "has skipped " + result.failed_tests.front() + ", and run no test";
    }
    // A runner that stops at a known failure must not hide the later tests.
    for (const std::string& each : *first_tests_) {
        if (!has_succeeded && !report.passed.contains(each) && !report.failed.contains(each) &&
            !report.skipped.contains(each))
            result.failed_tests.push_back(each);
    }
    return result;
}

}  // namespace partita::detail
