#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "actors/actor_sites.hpp"
#include "sample_trials.hpp"

namespace partita::measured_trial_test {

using namespace std::chrono_literals;
using namespace sample_trials;
using detail::measured_trial;
using testing::ElementsAre;

std::vector<moment_kind> kinds_at_sites(const measured_trial& trial) {
    std::vector<moment_kind> kinds;
    for (const moment& each : trial.moments) {
        if (!each.site.empty()) kinds.push_back(each.kind);
    }
    return kinds;
}

/// The series of the moments with a site, numbered in the order of their first moments.
std::vector<std::size_t> series_of(const measured_trial& trial) {
    std::map<std::uint64_t, std::size_t> numbers;
    std::vector<std::size_t> all;
    for (const moment& each : trial.moments) {
        if (!each.site.empty())
            all.push_back(numbers.emplace(each.series, numbers.size()).first->second);
    }
    return all;
}

TEST(measured_trial, each_site_of_a_server_is_a_moment_of_its_kind) {
    using enum moment_kind;
    const measured_trial trial = measure(replicated_write());
    EXPECT_THAT(kinds_at_sites(trial), ElementsAre(request, write, sync, write, write, sync,
                                                   message, message, reply, heartbeat));
    EXPECT_TRUE(std::ranges::is_sorted(trial.moments, {}, &moment::time));
    EXPECT_TRUE(trial.has_clients);
    EXPECT_FALSE(trial.has_datagrams);
    EXPECT_EQ(trial.work_begin, 10ms);
}

TEST(measured_trial, clients_acknowledgements_and_timers_have_no_moments) {
    const measured_trial trial = measure({{1ms, "c1 at receive n1 -> c1 tcp_data #1"},
                                          {2ms, "n1 at receive n2 -> n1 tcp_ack #1"},
                                          {3ms, "n1 at timer wake #1"},
                                          {4ms, "n1 -> n2 tcp_data #1"},
                                          {5ms, "n1 at send n1 -> n2 udp #1"}});
    EXPECT_THAT(kinds_at_sites(trial), ElementsAre(moment_kind::heartbeat));
    EXPECT_TRUE(trial.has_datagrams);
}

TEST(measured_trial, numbered_files_are_one_series) {
    EXPECT_THAT(series_of(measure({{1ms, "n1 at write wal-01 #1"},
                                   {2ms, "n1 at write wal-02 #1"},
                                   {3ms, "n1 at sync wal-02 #1"},
                                   {4ms, "n1 at write index #1"},
                                   {5ms, "n2 at write wal-01 #1"}})),
                ElementsAre(0, 0, 1, 2, 3));
}

TEST(measured_trial, each_request_of_a_peer_is_a_series_for_all_clients) {
    constexpr std::uint32_t health = 11;
    constexpr std::uint32_t charge = 13;
    EXPECT_THAT(series_of(measure({{1ms, "n1 at receive c1 -> n1 tcp_connect #1", {0, 1}},
                                   {2ms, "n1 at receive c1 -> n1 tcp_data #1", {health, 1}},
                                   {3ms, "n1 at receive c1 -> n1 tcp_connect #2", {0, 2}},
                                   {4ms, "n1 at receive c1 -> n1 tcp_data #2", {charge, 2}},
                                   {5ms, "n1 at receive c1 -> n1 tcp_connect #3", {0, 3}},
                                   {6ms, "n1 at receive c1 -> n1 tcp_data #3", {health, 3}},
                                   {7ms, "n1 at receive c1 -> n1 tcp_data #4", {charge, 3}},
                                   {8ms, "n1 at receive c2 -> n1 tcp_data #1", {charge, 4}}})),
                ElementsAre(0, 1, 0, 2, 0, 1, 2, 2));
}

TEST(measured_trial, a_connection_is_idle_between_its_packets_until_it_is_closed) {
    const measured_trial trial = measure({{0ms, "n1 at receive c1 -> n1 tcp_data #1", {1, 1}},
                                          {2ms, "n1 at receive c1 -> n1 tcp_data #2", {1, 2}},
                                          {40ms, "n1 at receive c1 -> n1 tcp_close #1", {0, 2}},
                                          {100ms, "n1 at receive c1 -> n1 tcp_data #3", {1, 1}}});
    std::map<duration, std::uint32_t> ranks;
    for (const moment& each : trial.moments) {
        if (each.kind == moment_kind::idle) ranks[each.time] = each.connection_rank;
    }
    EXPECT_THAT(ranks, ElementsAre(testing::Pair(4ms, 1), testing::Pair(5ms, 2)));
}

TEST(measured_trial, the_next_event_of_a_node_that_has_printed_is_also_a_moment_of_output) {
    trial_report report = report_of(replicated_write());
    report.tally.timeline.lines = {{"n2", 7, 11ms}, {"n3", 8, 11ms}};
    const measured_trial trial({}, report, servers());
    std::vector<std::string> sites;
    for (const moment& each : trial.moments) {
        if (each.kind == moment_kind::output) sites.push_back(each.site.text());
    }
    EXPECT_THAT(sites, ElementsAre("n2 at receive n1 -> n2 tcp_data #1"));
}

TEST(measured_trial, a_deviation_has_the_time_of_its_site) {
    schedule input;
    input.deviations = {{"kill", site_label("n1 at sync log #2"), {}},
                        {"kill", site_label("n1 at sync log #3"), {}}};
    trial_report report = report_of(replicated_write());
    report.met = {true, false};
    report.tally.timeline.deviation_times = {15ms, 0ms};
    detail::actor_sites sites;
    EXPECT_THAT(measure_trial(of_programs(), input, report, servers(), sites).deviation_times,
                ElementsAre(15ms, duration::max()));
}

}  // namespace partita::measured_trial_test
