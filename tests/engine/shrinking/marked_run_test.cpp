#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <marked_run.hpp>

#include "greeting_application.hpp"

namespace marked_run_test {

using namespace greeting_application;
using namespace partita::detail::nearby;

marked_run run_of(const std::string& lines, duration delay = 1s) {
    const application app = greetings(delay);
    const schedule input = schedule_of(lines);
    return {app, input, run(app, input)};
}

TEST(marked_run, an_age_may_differ_by_a_sixteenth_and_the_noise_of_a_clock) {
    EXPECT_TRUE(is_same_age(160ms, 170ms));
    EXPECT_FALSE(is_same_age(160ms, 171ms));
    EXPECT_TRUE(is_same_age(0ms, 100us));
    EXPECT_FALSE(is_same_age(0ms, 101us));
}

TEST(marked_run, a_site_belongs_to_the_node_at_which_its_event_happens) {
    EXPECT_EQ(event_node_of("n1 -> n2 greeting #1"), node_id("n1"));
    EXPECT_EQ(event_node_of("n3 after n1 -> n2 greeting #1"), node_id("n2"));
    EXPECT_EQ(event_node_of("n2 at sync log #1"), node_id("n2"));
}

TEST(marked_run, a_step_begins_after_the_waits_before_it) {
    const marked_run marks = run_of("wait 1050ms\nfault crash n2");
    EXPECT_EQ(marks.before_step(1).value().time - marks.before_step(0).value().time, 1050ms);
    EXPECT_FALSE(marks.before_step(3));
}

TEST(marked_run, landmarks_keep_their_events_and_ages_if_everything_happens_later) {
    const auto landmarks_of = [](const marked_run& marks) {
        std::vector<std::tuple<std::uint32_t, std::uint32_t, duration>> all;
        for (const landmark& each : marks.landmarks(marks.before_step(1).value(), {node_id("n2")}))
            all.emplace_back(each.event.digest, each.event.ordinal, each.age);
        return all;
    };
    const auto stored = landmarks_of(run_of("wait 1050ms\nfault crash n2"));
    ASSERT_FALSE(stored.empty());
    EXPECT_EQ(landmarks_of(run_of("wait 3050ms\nfault crash n2", 3s)), stored);
    EXPECT_NE(landmarks_of(run_of("wait 1050ms\nfault crash n2", 3s)), stored);
}

TEST(marked_run, a_deviation_has_a_position_only_if_it_met_its_site) {
    const marked_run marks = run_of("omit n1 -> n2 farewell #1\nomit n1 -> n2 greeting #2");
    EXPECT_TRUE(marks.at_deviation(site_label("n1 -> n2 farewell #1")));
    EXPECT_FALSE(marks.at_deviation(site_label("n1 -> n2 greeting #2")));
}

}  // namespace marked_run_test
