#include "test_tracker.hpp"

#include <models/test_lists/runner_report.hpp>

namespace partita::detail {

void test_tracker::begin_run(time_point now) {
    events_.clear();
    late_skips_.clear();
    last_event_ = now;
}

void test_tracker::add(engine::reported_test report, time_point now) {
    if (!first_tests_ && started_.insert(report.name).second)
        starts_.emplace_back(report.name,
                             report.event == engine::test_event::begins ? now : last_event_);
    // Computing takes no time, so such a test has waited for something, such as a service.
    if (first_tests_ && report.event == engine::test_event::is_skipped && now > last_event_)
        late_skips_.insert(report.name);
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
    // Many tests skip themselves if a service does not answer.
    const bool has_only_skips = report.skipped.size() == report.names.size();
    for (const std::string& each : report.skipped) {
        if (!has_only_skips && !first_tests_->contains(each) && !late_skips_.contains(each))
            continue;
        result.failed_tests.push_back(each);
        if (has_succeeded && result.reason.empty()) result.reason = "has skipped " + each;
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
