#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "../searching/recorded_reports.hpp"
#include "acted_trials.hpp"

namespace partita::detail::acted_trials_test {

using namespace std::chrono_literals;

TEST(as_it_acted, each_deviation_that_was_met_keeps_its_time) {
    const schedule drawn = test::schedule_of(
        "app processes\nkill n1 at write log #9\nkill n2 at write log #1\n"
        "kill n1 at write log #1\n");
    trial_report report = test::failure_of("exits");
    report.met = {false, true, true};
    report.tally.timeline.deviation_times = {0s, 2s, 1s};
    const auto [plain, own] = as_it_acted(drawn, report, std::nullopt);
    EXPECT_THAT(plain.deviations, testing::ElementsAre(drawn.deviations[2], drawn.deviations[1]));
    EXPECT_THAT(own.met, testing::ElementsAre(true, true));
    EXPECT_THAT(own.tally.timeline.deviation_times, testing::ElementsAre(1s, 2s));
}

}  // namespace partita::detail::acted_trials_test
