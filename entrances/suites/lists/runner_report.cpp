#include <entrances/suites/lists/runner_report.hpp>

namespace partita::engine {

runner_report report_of_events(const std::vector<reported_test>& events, bool has_passed) {
    runner_report report;
    std::map<std::string, test_event> last_events;
    for (const auto& [name, event] : events) {
        if (last_events.insert_or_assign(name, event).second) report.names.push_back(name);
        if (event == test_event::pauses) report.paused.insert(name);
        if (event == test_event::fails) report.failed.insert(name);
        if (event == test_event::is_skipped) report.skipped.insert(name);
        if (event == test_event::passes || (event == test_event::passes_with_program && has_passed))
            report.passed.insert(name);
    }
    // A crash ends the tests that are running. If one has reported it, the others are its victims.
    if (!has_passed && report.failed.empty()) {
        for (const auto& [name, event] : last_events) {
            if (event == test_event::begins || event == test_event::passes_with_program)
                report.failed.insert(name);
        }
    }
    for (const std::string& each : report.failed) report.passed.erase(each);
    std::erase_if(report.skipped, [&](const std::string& it) {
        return report.failed.contains(it) || report.passed.contains(it);
    });
    return report;
}

runner_report report_of_trial(report_reader read, const outcome& result) {
    if (read == nullptr) return {};
    std::vector<reported_test> events;
    for (const printed_line& each : result.printed) {
        if (std::optional<reported_test> event = read(each.text))
            events.push_back(std::move(*event));
    }
    return report_of_events(events, result.verdict == verdict::holds);
}

}  // namespace partita::engine
