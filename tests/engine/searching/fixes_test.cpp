#include <gtest/gtest.h>

#include <engine/replaying/fixes.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "recorded_reports.hpp"

namespace partita::engine::fixes_test {

const violation stored = test::failure_of("check", "empty").violation.value();
const schedule neighbour = test::schedule_of("app crash-test\nfault kill n1");
const entry_test no_entry = [](const violation&) { return false; };
const entry_test any_entry = [](const violation&) { return true; };

class fix : public testing::Test {
   protected:
    void judge(const trial_report& failure, const entry_test& has_entry) {
        const std::vector failures{std::pair(neighbour, failure)};
        judge_neighbours(stored, failures, has_entry, replay, excuses);
    }

    replay_outcome replay;
    excuse_counts excuses;
};

TEST_F(fix, is_none_if_a_neighbour_violates_the_same_property) {
    judge(test::failure_of("check", "missing"), no_entry);
    EXPECT_EQ(replay.report.verdict, verdict::violated);
    EXPECT_EQ(replay.replayed, neighbour);
}

TEST_F(fix, holds_with_an_excuse_if_that_failure_has_its_own_entry) {
    judge(test::failure_of("check", "missing"), any_entry);
    EXPECT_EQ(replay.report.verdict, verdict::holds);
    EXPECT_EQ(excuses.trials_of(excuse::known_neighbour), 1U);
}

TEST_F(fix, holds_with_an_excuse_if_a_neighbour_violates_another_property) {
    judge(test::failure_of("exits"), no_entry);
    EXPECT_EQ(replay.report.verdict, verdict::holds);
    EXPECT_EQ(excuses.trials_of(excuse::other_neighbour), 1U);
}

TEST_F(fix, is_none_if_the_whole_test_fails_in_any_way) {
    judge_whole_test(stored, {.failures = {{neighbour, test::failure_of("exits")}}}, no_entry,
                     replay, excuses);
    EXPECT_EQ(replay.report.verdict, verdict::violated);
}

TEST_F(fix, is_none_if_the_whole_test_has_the_stored_failure_regardless_of_entries) {
    judge_whole_test(stored, {.failures = {{neighbour, test::failure_of("check", "empty")}}},
                     any_entry, replay, excuses);
    EXPECT_EQ(replay.report.violation, stored);
}

TEST_F(fix, may_remove_the_crash_point_only_if_the_whole_test_holds) {
    replay.fit = replay_fit::stale;
    judge_whole_test(stored, {.is_complete = true}, no_entry, replay, excuses);
    EXPECT_EQ(replay.fit, replay_fit::repaired);
    judge_whole_test(stored, {.reason = bound_violation("no file changes", "")}, no_entry, replay,
                     excuses);
    EXPECT_EQ(replay.fit, replay_fit::stale);
}

TEST(features_only_in, names_each_feature_but_no_vendor) {
    EXPECT_EQ(features_only_in("GenuineIntel avx2 erms avx512f", "AuthenticAMD avx2 sha"),
              (std::vector<std::string>{"erms", "avx512f"}));
}

}  // namespace partita::engine::fixes_test
