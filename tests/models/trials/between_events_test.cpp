#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <between_events.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

/// Bugs that need a fault between two events, and their fixed versions.
namespace between_events_test {

using namespace partita;
using namespace partita::test;

class between_events : public testing::TestWithParam<between_events_case> {
   protected:
    [[nodiscard]] static schedule schedule_of(const std::string& version) {
        const between_events_case& tested = GetParam();
        std::string text = "app " + tested.target.name + " version=" + version + "\n";
        for (const std::string& line : tested.steps) text += line + "\n";
        for (const std::string& line : tested.deviations) text += line + "\n";
        return parse_schedule(text).value();
    }
};

TEST_P(between_events, buggy_version_holds_without_faults) {
    const application& target = GetParam().target;
    EXPECT_EQ(run(target, undisturbed(target)).verdict, verdict::holds);
}
TEST_P(between_events, buggy_version_is_violated_by_the_schedule) {
    const outcome trial = run(GetParam().target, schedule_of("buggy"));
    EXPECT_EQ(trial.verdict, verdict::violated);
    for (const bool met : trial.met) EXPECT_TRUE(met);
}
TEST_P(between_events, fixed_version_holds_under_the_schedule) {
    const outcome trial = run(GetParam().target, schedule_of("fixed"));
    EXPECT_EQ(trial.verdict, verdict::holds) << trial.violation->explanation;
}
TEST_P(between_events, fixed_version_holds_in_a_random_search) {
    const application& target = GetParam().target;
    const explore_outcome search =
        explore(target, {target.name, {{"version", "fixed"}}}, fault_plan::usual(), {.seed = 1});
    EXPECT_EQ(search.trials, 10'000U);
    EXPECT_EQ(search.inconclusive, 0U);
    if (search.found) {
        ADD_FAILURE() << search.report->violation->explanation << "\n" << to_text(*search.found);
    }
}

// Searches must find the bugs.

TEST_P(between_events, buggy_version_is_found_by_an_exhaustive_search) {
    const application& target = GetParam().target;
    fault_plan plan = fault_plan::of(fault_kind::crash, 2);
    for (const fault_kind late : {fault_kind::delay, fault_kind::reordering, fault_kind::order})
        plan.allow(late, 1);
    local_runner trials(target, plan);
    const certificate result =
        exhaust_dynamic(trials, undisturbed(target), {.decisions_max = 2, .stop_at_first = true});
    EXPECT_GT(result.failing, 0U) << "in " << result.trials << " trials";
}
TEST_P(between_events, buggy_version_is_found_by_a_random_search) {
    const application& target = GetParam().target;
    std::vector<std::uint64_t> trials;
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        const explore_outcome search =
            explore(target, {target.name, {}}, fault_plan::usual(), {.seed = seed});
        EXPECT_TRUE(search.found) << "seed " << seed;
        trials.push_back(search.trials);
    }
    std::ranges::sort(trials);
    EXPECT_LT((trials[3] + trials[4]) / 2, 3'000U) << "median of the trials";
}
INSTANTIATE_TEST_SUITE_P(all, between_events, testing::ValuesIn(between_events_cases()),
                         [](const auto& tested) {
                             std::string name = tested.param.target.name;
                             std::ranges::replace(name, '-', '_');
                             return name;
                         });

}  // namespace between_events_test
