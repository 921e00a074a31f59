#include <gtest/gtest.h>

#include <unistd.h>

#include <chrono>
#include <optional>

#include <partita/workers/stall_meter.hpp>

namespace partita::engine::stall_meter_test {

using namespace std::chrono_literals;
using state = process_activity::state;

TEST(stall_meter, a_wait_for_a_processor_never_counts) {
    stall_meter meter;
    meter.add({state::runnable, {{7, 50s}}}, 1s);
    meter.add({state::runnable, {{7, 59s}}}, 24h);
    EXPECT_EQ(meter.overdue(10s), std::nullopt);
}

TEST(stall_meter, the_processor_time_of_all_processes_adds_up_once_they_are_seen) {
    stall_meter meter;
    meter.add({state::runnable, {{7, 0s}}}, 1s);
    meter.add({state::runnable, {{7, 6s}, {8, 1h}}}, 1s);
    EXPECT_EQ(meter.overdue(10s), std::nullopt);
    meter.add({state::runnable, {{8, 1h + 4s}}}, 1s);
    EXPECT_EQ(meter.overdue(10s), stall::computing);
}

TEST(stall_meter, a_trial_that_sleeps_or_is_stopped_does_not_hang) {
    stall_meter sleeping;
    sleeping.add({state::asleep}, 3s);
    EXPECT_EQ(sleeping.overdue(3s), stall::asleep);

    stall_meter stopped;
    stopped.add({state::stopped}, 6s);
    EXPECT_EQ(stopped.overdue(3s), std::nullopt);
    stopped.add({state::stopped}, 6s);
    EXPECT_EQ(stopped.overdue(3s), stall::stopped);
}

TEST(read_activity, finds_this_process_running) {
    const process_activity activity = read_activity(getpid(), 0);
    EXPECT_EQ(activity.busiest, state::runnable);
    EXPECT_TRUE(activity.processor_times.contains(getpid()));
}

}  // namespace partita::engine::stall_meter_test
