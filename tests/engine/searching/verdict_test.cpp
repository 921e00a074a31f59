#include <gtest/gtest.h>

#include <engine/searching/search.hpp>
#include <entrances/suites/suite_run.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "recorded_reports.hpp"

namespace partita::engine::verdict_test {

const violation lack = bound_violation("no fault acted", "");

TEST(conclude, a_search_holds_only_if_nothing_is_open) {
    EXPECT_EQ(conclude(search_facts{}).verdict, verdict::holds);
    for (const search_facts& each : {search_facts{.inconclusive = 1},
                                     {.doubt = lack},
                                     {.lack = lack},
                                     {.is_interrupted = true},
                                     {.is_nondeterministic = true}})
        EXPECT_EQ(conclude(each).verdict, verdict::inconclusive);
}

TEST(conclude, a_failure_counts_despite_all_that_is_open_unless_it_may_not_replay) {
    search_facts facts{
        .failures = 1, .inconclusive = 9, .doubt = lack, .lack = lack, .is_interrupted = true};
    EXPECT_EQ(conclude(facts).verdict, verdict::violated);
    facts.is_nondeterministic = true;
    EXPECT_EQ(conclude(facts).verdict, verdict::inconclusive);
    EXPECT_TRUE(conclude(facts).is_nondeterministic);
}

TEST(conclude, inconclusive_trials_are_a_better_reason_than_what_they_have_left_out) {
    EXPECT_EQ(conclude(search_facts{.lack = lack}).reason, lack);
    EXPECT_EQ(conclude(search_facts{.inconclusive = 1, .lack = lack}).reason, std::nullopt);
}

TEST(conclude, a_failure_that_does_not_repeat_is_inconclusive) {
    search_result result;
    result.bugs.emplace_back();
    EXPECT_EQ(conclude(result).reason.value().kind, "failure did not repeat");
    result.bugs.emplace_back().shrunk.report = test::failure_of("exits");
    EXPECT_EQ(conclude(result).verdict, verdict::violated);
}

TEST(conclude, an_exhaustive_search_must_end_and_decide_every_trial) {
    certificate found;
    EXPECT_EQ(conclude(facts_of(found, false)).verdict, verdict::holds);
    found.inconclusive = 1;
    EXPECT_EQ(conclude(facts_of(found, false)).verdict, verdict::inconclusive);
    found = {};
    found.stopped = true;
    EXPECT_EQ(conclude(facts_of(found, false)).verdict, verdict::inconclusive);
}

verdict verdict_of(const std::vector<test_record>& records, bool has_named_kinds = false) {
    suite_results results;
    results.progress.records = records;
    return conclude(facts_of(results, has_named_kinds)).verdict;
}

test_record record_with(test_status status) {
    test_record record{.has_run = true};
    record.add({{.status = status, .report = test::failure_of("exits")}});
    return record;
}

TEST(conclude, a_suite_has_the_verdict_of_its_worst_test) {
    const test_record stable{.has_run = true};
    EXPECT_EQ(verdict_of({stable, record_with(test_status::sensitive)}), verdict::holds);
    EXPECT_EQ(verdict_of({stable, {.has_run = true, .trials = 1'000, .inconclusive = 1}}),
              verdict::inconclusive);
    EXPECT_EQ(verdict_of({stable, record_with(test_status::unsupported)}), verdict::inconclusive);
    EXPECT_EQ(verdict_of({stable, {}}), verdict::inconclusive);
    EXPECT_EQ(verdict_of({stable, {.has_run = true, .needs_search = true}}), verdict::inconclusive);
    EXPECT_EQ(verdict_of({{}, record_with(test_status::flaky)}), verdict::violated);
}

TEST(conclude, a_suite_in_which_nothing_was_tried_does_not_hold) {
    EXPECT_EQ(verdict_of({{.has_run = true, .is_skipped = true}}), verdict::inconclusive);
    EXPECT_EQ(verdict_of({{.has_run = true}}, true), verdict::inconclusive);
}

TEST(kind_of, the_names_of_a_user_decide_nothing) {
    EXPECT_EQ(kind_of({"no failures", "hang", ""}), violation_kind::hang);
    EXPECT_EQ(kind_of({"delivery", "hang", ""}), violation_kind::other);
    EXPECT_EQ(kind_of({"delivery", "deadlock", ""}), violation_kind::other);
}

}  // namespace partita::engine::verdict_test
