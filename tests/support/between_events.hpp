#pragma once

#include <ostream>
#include <string>
#include <vector>

#include <between_events_crashes.hpp>
#include <between_events_orders.hpp>

/// Ten small applications, each with an ordinary bug that needs a fault between two events: a crash
/// where no message is, or a message that arrives after a certain event. `version=fixed` has none.
namespace partita::test {

/// A schedule with the fewest faults that violates `version=buggy`.
struct between_events_case {
    application target;
    std::vector<std::string> steps;
    std::vector<std::string> deviations;
};

/// For GoogleTest.
inline void PrintTo(const between_events_case& printed, std::ostream* stream) {
    *stream << printed.target.name;
}

[[nodiscard]] inline std::vector<between_events_case> between_events_cases() {
    const auto crash = [](const std::string& node) {
        return std::vector<std::string>{"fault crash " + node, "fault restart " + node};
    };
    const auto joined = [](std::vector<std::vector<std::string>> parts) {
        std::vector<std::string> lines;
        for (const auto& part : parts) lines.insert(lines.end(), part.begin(), part.end());
        return lines;
    };
    return {
        {write_behind(), joined({{"n1 subscribe ann &", "wait 50ms"}, crash("n2")}), {}},
        {transfer(), joined({{"n1 transfer", "wait 200ms"}, crash("n2")}), {}},
        {archive(), {"n1 archive report"}, {"restart n2 at sync #2"}},
        {lease(), joined({{"n2 compete &", "wait 50ms"}, crash("n1")}), {}},
        {recovery(),
         joined({{"n1 submit", "wait 50ms"}, crash("n2"), {"wait 10ms"}, crash("n2")}),
         {}},
        {seal_log(), {"n1 append"}, {"reorder n1 -> n3 append_entry #1 by 100ms"}},
        {tombstone(), {"n1 create"}, {"reorder n1 -> n3 create_file #1 by 100ms"}},
        {expiring_keys(), {"n1 pay"}, {"reorder n1 -> n2 pay_once #1 by 6m"}},
        {late_retry(), {"n1 deposit"}, {"reorder n1 -> n2 deposit_once #1 by 250ms"}},
        {crossing(), {"n1 book"}, {"reorder n2 -> n1 seat_reserved #1 by 199ms"}},
    };
}

[[nodiscard]] inline std::vector<application> between_events_applications() {
    std::vector<application> all;
    for (const between_events_case& each : between_events_cases()) all.push_back(each.target);
    return all;
}

}  // namespace partita::test
