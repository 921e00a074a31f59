#include <gtest/gtest.h>

#include <engine/replaying/counterexamples.hpp>
#include <partita/schedules/excuses.hpp>

#include "recorded_reports.hpp"

namespace partita::engine::excuses_test {

TEST(excuse_log, records_each_grant_once_and_none_that_is_refused) {
    excuse_log log(refused_excuses::parse("gap,adapter-exit").value());
    EXPECT_FALSE(log.grant(excuse::adapter_exit));
    EXPECT_TRUE(log.grant(excuse::disk_exit, "db"));
    EXPECT_TRUE(log.grant(excuse::disk_exit, "db"));
    EXPECT_EQ(log.take(), (std::vector<granted_excuse>{{excuse::disk_exit, "db"}}));
}

TEST(refused_excuses, has_each_row_without_an_option_of_its_own) {
    for (const excuse_row& each : excuse_table()) {
        const auto refused = refused_excuses::parse(each.name);
        EXPECT_EQ(refused && refused->contains(each.id), each.own_option.empty()) << each.name;
    }
    for (const char* const each : {"", "gap,", "any", "Gap"})
        EXPECT_FALSE(refused_excuses::parse(each)) << each;
}

TEST(excuse_counts, counts_a_trial_once_and_keeps_the_first_as_its_example) {
    const schedule first = test::schedule_of("app a");
    const std::vector<granted_excuse> both{{excuse::disk_exit, "b"}, {excuse::disk_exit, "a"}};
    excuse_counts counts;
    counts.add_trial(both, first);
    counts.add_trial(both, test::schedule_of("app b"));
    EXPECT_EQ(counts.entries,
              (std::vector<excused_trials>{{excuse::disk_exit, {"a", "b"}, 2, first}}));
}

TEST(excuse_counts, asks_the_schedule_whether_an_excuse_may_apply) {
    excuse_counts counts;
    EXPECT_FALSE(counts.grant(excuse::survey, test::schedule_of("app a no-excuse=survey")));
    EXPECT_EQ(counts, excuse_counts{});
}

TEST(excuse_real_time, leaves_a_program_without_a_verdict_but_not_an_actor) {
    trial_report hang = test::failure_of("no failures");
    hang.is_timed_out = true;
    const auto verdict_for = [&](bool has_slow_trials, const std::string& text) {
        application app;
        app.has_slow_trials = has_slow_trials;
        trial_report report = hang;
        excuse_real_time(app, test::schedule_of(text), report);
        return report.verdict;
    };
    EXPECT_EQ(verdict_for(true, "app a"), verdict::inconclusive);
    EXPECT_EQ(verdict_for(true, "app a no-excuse=real-time"), verdict::violated);
    EXPECT_EQ(verdict_for(false, "app a"), verdict::violated);
}

}  // namespace partita::engine::excuses_test
