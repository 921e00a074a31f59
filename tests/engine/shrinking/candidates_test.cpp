#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <candidates.hpp>

#include <partita/faults/kind.hpp>

#include "greeting_application.hpp"

namespace candidates_test {

using namespace greeting_application;
using namespace partita::detail;
using testing::ElementsAre;

TEST(candidates, the_last_steps_become_one_wait) {
    std::vector<schedule> all;
    add_final_waits(schedule_of("n1 put\nn1 get"), all);
    EXPECT_THAT(lines_of(all),
                ElementsAre("n1 put\nwait 1s\n", "n1 put\nwait 5s\n", "wait 1s\n", "wait 5s\n"));
}

TEST(candidates, a_removed_command_lowers_the_ordinals) {
    std::vector<schedule> all;
    add_without_commands(schedule_of("n1 put\nomit n1 -> n2 greeting #3"), all);
    EXPECT_THAT(lines_of(all),
                ElementsAre("omit n1 -> n2 greeting #1\n", "omit n1 -> n2 greeting #2\n"));
}

TEST(candidates, a_plan_applies_only_to_a_failure_within_it) {
    const schedule omits = schedule_of("omit n1 -> n2 greeting #1");
    const schedule delays = schedule_of("delay n1 -> n2 greeting #1 by 1s");
    std::vector<schedule> all{omits, delays};
    keep_within(fault_plan::of(fault_kind::crash), omits, all);
    EXPECT_THAT(all, ElementsAre(omits, delays));
    keep_within(fault_plan::of(fault_kind::omission), omits, all);
    EXPECT_THAT(all, ElementsAre(omits));
}

TEST(candidates, other_worlds_are_not_tried_if_the_user_has_set_the_seed) {
    const schedule failing =
        schedule_of("n1 put\nn1 put\nn1 put\nn1 put\nn1 put\nn1 get", "seed=3");
    EXPECT_FALSE(reductions_in_other_worlds(failing, {}).empty());
    EXPECT_TRUE(reductions_in_other_worlds(failing, {"seed"}).empty());
}

}  // namespace candidates_test
