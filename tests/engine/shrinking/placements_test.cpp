#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <placements.hpp>

#include "greeting_application.hpp"

namespace placements_test {

using namespace greeting_application;
using namespace partita::detail::nearby;
using testing::Each;
using testing::Ge;

marked_run run_of(const std::string& lines, duration delay) {
    const application app = greetings(delay);
    const schedule input = schedule_of(lines);
    return {app, input, run(app, input)};
}

TEST(placements, the_first_time_follows_the_landmarks) {
    const node_focus focus{node_id("n2")};
    const marked_run stored = run_of("wait 1050ms\nfault crash n2", 1s);
    const position crash = stored.before_step(1).value();
    const std::vector<landmark> landmarks = stored.landmarks(crash, focus);
    const std::vector<duration> times = times_for({.earliest = 500ms,
                                                   .current = crash.time,
                                                   .latest = 30s,
                                                   .focus = focus,
                                                   .landmarks = landmarks},
                                                  run_of("wait 30s", 3s));
    ASSERT_FALSE(times.empty());
    EXPECT_EQ(times.front(), crash.time + 2s);
    EXPECT_THAT(times, Each(Ge(500ms)));
    EXPECT_EQ(std::set(times.begin(), times.end()).size(), times.size());
}

TEST(placements, a_site_that_is_not_met_moves_to_its_own_type_first_and_stays_on_its_node) {
    const deviation line = schedule_of("omit n1 -> n2 farewell #3").deviations.front();
    EXPECT_THAT(sites_for({.current = line, .landmarks = {}}, run_of("", 1s)),
                testing::ElementsAre("n1 -> n2 farewell #1", "n1 -> n2 greeting #1"));
}

TEST(placements, no_site_precedes_an_earlier_fault) {
    const marked_run probe = run_of("", 1s);
    const deviation line = schedule_of("omit n1 -> n2 greeting #3").deviations.front();
    EXPECT_THAT(
        sites_for({.current = line, .marks_min = probe.at_time(1050ms).marks, .landmarks = {}},
                  probe),
        testing::ElementsAre("n1 -> n2 farewell #1"));
}

}  // namespace placements_test
