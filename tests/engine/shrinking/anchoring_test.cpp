#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <anchoring.hpp>

#include "greeting_application.hpp"

namespace anchoring_test {

using namespace greeting_application;
using namespace partita::detail::nearby;

TEST(anchoring, the_roundest_duration_has_the_fewest_digits) {
    EXPECT_EQ(roundest_between(1500ms, 2700ms), 2s);
    EXPECT_EQ(roundest_between(1234ms, 1329ms), 1300ms);
    EXPECT_EQ(roundest_between(17ns, 17ns), 17ns);
}

TEST(anchoring, a_wait_moves_from_the_edge_into_its_window) {
    const application app = greetings();
    local_runner trials(app);
    const schedule edge = schedule_of("wait 1002ms\nfault crash n2");
    const shrink_outcome result =
        centred(app, {edge, trials.run_one({&edge, {}, wanted::sites})}, trials);
    const duration wait = std::get<wait_step>(result.smallest.steps.front()).duration;
    EXPECT_GE(wait, 1020ms);
    EXPECT_LE(wait, 1080ms);
    EXPECT_EQ(result.report.verdict, verdict::violated);
}

TEST(anchoring, a_fault_after_a_wait_moves_to_the_last_message_of_its_node) {
    const application app = greetings();
    const schedule timed = schedule_of("wait 1050ms\nfault pause n2\nwait 2s\nfault resume n2");
    workspace space;
    EXPECT_THAT(lines_of(with_anchored_faults(app, timed, run(app, timed), space)),
                testing::Contains(testing::AllOf(testing::HasSubstr("n1 -> n2 farewell #1 for 2s"),
                                                 testing::Not(testing::HasSubstr("fault")))));
}

}  // namespace anchoring_test
