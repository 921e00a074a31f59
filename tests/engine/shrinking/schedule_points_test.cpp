#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <schedule_points.hpp>

#include "greeting_application.hpp"

namespace schedule_points_test {

using namespace greeting_application;
using namespace partita::detail::nearby;
using testing::ElementsAre;
using testing::Field;

TEST(schedule_points, adjacent_waits_are_one_gap_and_each_fault_step_has_one_on_both_sides) {
    const schedule_points points(greetings(),
                                 schedule_of("wait 1s\nwait 2s\nfault crash n2\nfault restart n2"));
    EXPECT_THAT(points.original().gaps, ElementsAre(3s, 0s, 0s));
    EXPECT_THAT(points.all(),
                ElementsAre(Field(&point::begins_fault, true), Field(&point::ends_fault, true),
                            Field(&point::ends_fault, false)));
    EXPECT_EQ(points.schedule_of(points.original()), points.stored());
}

TEST(schedule_points, a_deviation_has_a_site_and_may_have_a_length) {
    const schedule_points points(greetings(), schedule_of("delay n1 -> n2 greeting #1 by 2s"));
    ASSERT_THAT(points.all(), ElementsAre(Field(&point::kind, point::form::gap),
                                          Field(&point::kind, point::form::site),
                                          Field(&point::kind, point::form::length)));
    const variant longer = with_length(points.original(), points.all().back(), 3s);
    EXPECT_EQ(lines_of(points.schedule_of(longer)), "delay n1 -> n2 greeting #1 by 3s\n");
}

TEST(schedule_points, each_difference_of_a_variant_is_one_edit) {
    const schedule_points points(greetings(), schedule_of("wait 1s\nfault crash n2"));
    variant values = with_length(points.original(), points.all().front(), 5s);
    values.seed = "7";
    EXPECT_EQ(points.schedule_of(values), schedule_of("wait 5s\nfault crash n2", "seed=7"));
    EXPECT_THAT(points.edits_of(values),
                ElementsAre("set seed=7", "waited 5s instead of 1s before fault crash n2"));
}

TEST(schedule_points, only_a_command_of_a_cluster_that_passes_time_is_a_wait) {
    application app = greetings();
    const schedule input = schedule_of("sleep 2\nfault crash n2");
    EXPECT_THAT(schedule_points(app, input).original().gaps, ElementsAre(0s, 0s, 0s));
    app.runs_programs = true;
    app.commands.push_back({.usage = "sleep SECONDS", .name = "sleep"});
    EXPECT_THAT(schedule_points(app, input).original().gaps, ElementsAre(0s, 0s, 0s));
    app.commands.back().effect = command_effect::time;
    EXPECT_THAT(schedule_points(app, input).original().gaps, ElementsAre(2s, 0s));
}

}  // namespace schedule_points_test
