#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <partita/schedules/codec.hpp>

#include "programs/measured_trial.hpp"

/// Measured trials for tests, without running a program.
namespace partita::sample_trials {

struct timed_site {
    duration time;
    std::string label;
    site_traffic traffic{};
};

inline std::vector<node_id> servers() { return {node_id("n1"), node_id("n2"), node_id("n3")}; }

inline application of_programs() {
    application app;
    app.runs_programs = true;
    return app;
}

inline trial_report report_of(const std::vector<timed_site>& sites) {
    trial_report report;
    for (const timed_site& each : sites) {
        report.sites.push_back(each.label);
        report.tally.timeline.site_times.push_back(each.time);
        report.tally.timeline.traffic.push_back(each.traffic);
        if (each.traffic.request != 0)
            report.tally.timeline.request_names[each.traffic.request] =
                "port " + std::to_string(each.traffic.request);
    }
    return report;
}

inline detail::measured_trial measure(const std::vector<timed_site>& sites, schedule input = {}) {
    return {std::move(input), report_of(sites), servers()};
}

/// A server stores a request, replicates it and replies. Later it sends a heartbeat.
inline std::vector<timed_site> replicated_write() {
    using namespace std::chrono_literals;
    return {{10ms, "n1 at receive c1 -> n1 tcp_data #1"},
            {11ms, "n1 at write log #1"},
            {12ms, "n1 at sync log #1"},
            {13ms, "n1 at write index #1"},
            {14ms, "n1 at write log #2"},
            {15ms, "n1 at sync log #2"},
            {16ms, "n1 at send n1 -> n2 tcp_data #1"},
            {17ms, "n2 at receive n1 -> n2 tcp_data #1"},
            {20ms, "n1 at send n1 -> c1 tcp_data #1"},
            {900ms, "n1 at send n1 -> n2 tcp_data #2"}};
}

/// The steps, and then the deviations.
inline std::vector<std::string> lines_of(const schedule& input) {
    std::vector<std::string> lines;
    for (const step& each : input.steps) lines.push_back(to_text(each));
    for (const deviation& each : input.deviations) lines.push_back(to_text(each));
    return lines;
}

}  // namespace partita::sample_trials
