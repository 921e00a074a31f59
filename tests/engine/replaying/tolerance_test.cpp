#include <gtest/gtest.h>

#include <engine/replaying/tolerance.hpp>
#include <partita/trials/cluster_offer.hpp>

#include "../searching/recorded_reports.hpp"

namespace partita::engine::tolerance_test {

application cluster() {
    application app;
    app.runs_programs = true;
    app.file.emplace();
    auto offer = std::make_shared<cluster_offer>();
    offer->changed_node = [](const command& it) {
        return it.name == "replace" ? std::optional(node_id(it.arguments.at(0))) : std::nullopt;
    };
    offer->ready_step = command{.node = {}, .name = "ready", .arguments = {}};
    app.cluster_offer = offer;
    return app;
}

schedule steps(const std::string& lines) { return test::schedule_of("app processes\n" + lines); }

std::pair<int, int> overlap(const std::string& lines) {
    const fault_overlap result = overlap_of(cluster(), steps(lines));
    return {result.lasting, result.spans.size()};
}

TEST(overlap_of, a_node_is_unready_until_a_step_waits_for_it) {
    EXPECT_EQ(overlap("fault kill n1\nfault kill n2"), std::pair(2, 2));
    EXPECT_EQ(overlap("fault kill n1\nfault restart n1\nfault kill n2"), std::pair(1, 2));
    EXPECT_EQ(overlap("fault kill n1\nfault restart n1\nready\nfault kill n2"), std::pair(1, 1));
    EXPECT_EQ(overlap("fault kill n1\nready\nfault restart n1\nfault kill n2"), std::pair(1, 2));
    EXPECT_EQ(overlap("fault pause n1\nfault resolve_all\nreads\nfault kill n2"), std::pair(1, 1));
}

TEST(overlap_of, only_the_smaller_side_of_a_partition_counts) {
    const std::string split = "fault partition { n1 } { n2 n3 }\n";
    EXPECT_EQ(overlap(split + "fault kill n1\nfault clock n2 +1s"), std::pair(1, 1));
    EXPECT_EQ(overlap(split + "fault kill n2"), std::pair(2, 2));
    EXPECT_EQ(overlap(split + "fault heal\nverify\nfault kill n2"), std::pair(1, 1));
}

TEST(overlap_of, a_change_counts_until_it_is_awaited) {
    EXPECT_EQ(overlap("replace n1 &\nfault kill n2"), std::pair(2, 2));
    EXPECT_EQ(overlap("replace n1 &\nawait\nfault kill n2"), std::pair(1, 1));
    EXPECT_EQ(overlap("replace n1\nfault kill n2"), std::pair(1, 1));
}

/// A failing trial that has met each deviation. The times are in seconds.
trial_report timed(const std::vector<int>& step_times, const std::vector<int>& deviation_times) {
    trial_report report = test::failure_of("exits");
    trial_timeline& timeline = report.tally.timeline;
    for (const int each : step_times) timeline.step_times.emplace_back(std::chrono::seconds(each));
    for (const int each : deviation_times)
        timeline.deviation_times.emplace_back(std::chrono::seconds(each));
    report.met.assign(deviation_times.size(), true);
    report.virtual_time = std::chrono::minutes(1);
    return report;
}

std::pair<int, int> overlap(const std::string& lines, const trial_report& report) {
    const fault_overlap result = overlap_of(cluster(), steps(lines), report);
    return {result.lasting, result.spans.size()};
}

const std::string two_kills = "kill n1 at write log #1 for 2s\nkill n2 at write log #1 for 2s\n";

TEST(overlap_of, a_fault_at_a_site_counts_from_the_time_at_which_it_was_met) {
    EXPECT_EQ(overlap(two_kills, timed({0}, {1, 2})), std::pair(2, 2));
    EXPECT_EQ(overlap(two_kills, timed({0}, {5, 1})), std::pair(1, 2));
    const std::string waits = "wait 2s\nready\nwait 9s\n" + two_kills;
    EXPECT_EQ(overlap(waits, timed({0, 2, 4, 13}, {1, 5})), std::pair(1, 1));
    EXPECT_EQ(overlap(waits, timed({0, 2, 4, 13}, {5, 9})), std::pair(1, 2));
    trial_report one_missed = timed({0}, {1, 2});
    one_missed.met[1] = false;
    EXPECT_EQ(overlap(two_kills, one_missed), std::pair(1, 1));
}

TEST(overlap_of, a_fault_at_a_site_without_a_duration_lasts_until_a_step_ends_it) {
    const std::string kill = "fault kill n2\nkill n1 at write log #1";
    EXPECT_EQ(overlap("wait 2s\nready\n" + kill, timed({0, 2, 3, 3}, {1})), std::pair(2, 2));
    EXPECT_EQ(overlap("wait 2s\nfault restart n1\nready\n" + kill, timed({0, 2, 2, 3, 3}, {1})),
              std::pair(1, 1));
}

TEST(overlap_of, the_kill_of_a_child_is_over_at_once) {
    EXPECT_EQ(overlap("fault kill_child n1\nready\nfault kill n2"), std::pair(1, 1));
    EXPECT_EQ(overlap("wait 2s\nready\nfault kill n2\nkill_child n1 at write log #1 worker",
                      timed({0, 2, 3, 3}, {1})),
              std::pair(1, 1));
}

TEST(overlap_of, the_end_of_a_frozen_child_does_not_end_an_isolation) {
    EXPECT_EQ(
        overlap("wait 2s\nfault end freeze_child n1\nfault kill n2\nisolate n1 at write log #1",
                timed({0, 2, 2, 2}, {1})),
        std::pair(2, 2));
}

TEST(overlap_of, a_step_that_the_trial_has_not_reached_does_not_count) {
    EXPECT_EQ(
        overlap("wait 5m\nready\nfault kill n2\nkill n1 at write log #1 for 2m", timed({0}, {1})),
        std::pair(1, 1));
}

TEST(overlap_of, reads_do_not_wait_for_a_node_whose_fault_begins_during_them) {
    EXPECT_EQ(
        overlap("reads\nfault kill n2\nkill n1 at write log #1 for 1s", timed({0, 3, 3}, {1})),
        std::pair(1, 2));
}

TEST(overlap_of, a_step_that_a_fault_has_cut_short_has_not_waited_for_the_servers) {
    const std::string waits = "wait 4s\nready\n" + two_kills;
    EXPECT_EQ(overlap(waits, timed({0, 4, 5}, {1, 5})), std::pair(1, 2));
    EXPECT_EQ(overlap(waits, timed({0, 4, 5}, {1, 6})), std::pair(1, 1));
}

TEST(overlap_of, faults_in_a_set_up_have_their_distance) {
    const std::vector<duration> spans{duration{0}, std::chrono::seconds(4)};
    EXPECT_EQ(overlap_of(cluster(), steps(two_kills), timed({0}, {-9, -3})).spans, spans);
}

TEST(tolerating_runner, faults_without_a_step_that_waits_keep_their_distance) {
    const schedule input = steps(two_kills);
    const auto verdict_in = [&](const application& app, int second) {
        function_runner next([&](const schedule&) { return timed({0}, {1, second}); });
        tolerating_runner trials(next, app, fault_plan{}, input, timed({0}, {11, 20}));
        return trials.run_one({&input, {}}).verdict;
    };
    EXPECT_EQ(verdict_in(cluster(), 9), verdict::holds);
    EXPECT_EQ(verdict_in(cluster(), 10), verdict::violated);
    application without_ready_lines = cluster();
    without_ready_lines.cluster_offer = std::make_shared<cluster_offer>();
    EXPECT_EQ(verdict_in(without_ready_lines, 9), verdict::violated);
}

TEST(tolerating_runner, faults_at_sites_may_not_come_closer_than_in_the_first_failure) {
    const application app = cluster();
    const schedule input = steps(two_kills);
    function_runner together([](const trial_request& request) {
        return request.what == wanted::verdict ? test::failure_of("exits") : timed({0}, {1, 2});
    });
    const auto verdict_after = [&](const trial_report& first) {
        tolerating_runner trials(together, app, fault_plan{}, input, first);
        return trials.run_one({&input, {}}).verdict;
    };
    EXPECT_EQ(verdict_after(timed({0}, {1, 5})), verdict::holds);
    EXPECT_EQ(verdict_after(timed({0}, {1, 2})), verdict::violated);
}

TEST(tolerating_runner, a_trial_may_exceed_the_plan_only_as_the_first_failure_does) {
    const application app = cluster();
    const schedule one = steps("fault kill n1");
    const schedule two = steps("fault kill n1\nfault kill n2");
    function_runner failing([](const schedule&) { return test::failure_of("exits"); });
    const auto verdict_of_two = [&](const fault_plan& plan, const schedule& first) {
        return tolerating_runner(failing, app, plan, first, {}).run_one({&two, {}}).verdict;
    };
    fault_plan plan;
    EXPECT_EQ(verdict_of_two(plan, one), verdict::holds);
    EXPECT_EQ(verdict_of_two(plan, two), verdict::violated);
    plan.allows_full_stop = true;
    EXPECT_EQ(verdict_of_two(plan, one), verdict::violated);
    plan = {};
    plan.tolerance = 2;
    EXPECT_EQ(verdict_of_two(plan, one), verdict::violated);
}

}  // namespace partita::engine::tolerance_test
