#include <gtest/gtest.h>

#include <engine/searching/acting_faults.hpp>
#include <partita/faults/kind.hpp>

namespace partita::engine::lack_of_faults_test {

TEST(lack_of_faults, a_search_without_a_survey_is_inconclusive_unless_another_fault_has_acted) {
    fault_plan plan;
    (void)plan.allow(fault_kind::stall, 1);
    (void)plan.allow(fault_kind::kill, 1);
    explore_outcome outcome;
    outcome.trials = 60;
    EXPECT_FALSE(lack_of_faults(plan, {}, outcome, false));

    outcome.lacks_survey = true;
    EXPECT_EQ(lack_of_faults(plan, {}, outcome, false).value_or(violation{}).kind,
              "no fault acted");

    outcome.acting_kinds = {fault_kind::kill};
    EXPECT_FALSE(lack_of_faults(plan, {}, outcome, false));
}

}  // namespace partita::engine::lack_of_faults_test
