#include <gtest/gtest.h>

#include "recovery/runaway_watch.hpp"

namespace partita::detail::runaway_watch_test {

using namespace std::chrono_literals;

const undisturbed_facts small_program{.effort = 1'000, .time = 1s};
const undisturbed_facts busy_cluster{.effort = 500'000, .time = 10s};

TEST(runaway_watch, cuts_a_loop_that_cannot_reach_the_bound_at_a_tolerable_cost) {
    EXPECT_TRUE(is_running_away({.effort = 1'000'000, .time = 6s}, small_program, 10min));
    EXPECT_FALSE(is_running_away({.effort = 1'000'000, .time = 6s}, small_program, 20s));
    EXPECT_FALSE(is_running_away({.effort = 1'000'000, .time = 1min}, small_program, 10min));
}

TEST(runaway_watch, lets_a_cluster_wait_at_its_usual_rate_until_the_events_run_out) {
    stagnation waiting{.effort = 15'000'000, .time = 5min};
    EXPECT_FALSE(is_running_away(waiting, busy_cluster, 10min));
    waiting.is_near_event_bound = true;
    EXPECT_TRUE(is_running_away(waiting, busy_cluster, 10min));
}

TEST(runaway_watch, allows_more_work_after_a_larger_trial) {
    stagnation storm{.effort = 15'000'000, .time = 10s};
    EXPECT_TRUE(is_running_away(storm, busy_cluster, 10min));
    storm.earlier_effort = 5'000'000;
    EXPECT_FALSE(is_running_away(storm, busy_cluster, 10min));
}

TEST(runaway_watch, needs_an_undisturbed_trial_that_ends) {
    EXPECT_FALSE(is_running_away({.effort = 15'000'000, .time = 1s}, {}, 10min));
}

}  // namespace partita::detail::runaway_watch_test
