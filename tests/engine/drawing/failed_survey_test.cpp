#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include <partita/applications/program_nodes.hpp>
#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/runtime/thread_site_port.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/trials/explore.hpp>

namespace partita::failed_survey_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct search_record {
    explore_outcome outcome;
    std::vector<wanted> surveys;
    bool has_stalled = false;
};

/// Searches a program that holds, except in the surveys whose position, from 0, is in `failing`.
search_record search_with(const std::set<std::size_t>& failing) {
    constexpr std::uint64_t trials = 100;
    application app = with_programs(define_application("program"));
    app.runs_programs = true;
    search_record record;
    function_runner runner([&](const trial_request& request) {
        trial_report report;
        report.met.assign(request.base->deviations.size(), true);
        record.has_stalled = record.has_stalled || !request.base->deviations.empty();
        if (!is_survey(request.what)) return report;
        if (failing.contains(record.surveys.size())) {
            report.verdict = verdict::violated;
            report.violation = violation{"exits", "program failed", "it aborts"};
        }
        record.surveys.push_back(request.what);
        report.tally.places = {{.node = "n1",
                                .place = "getppid",
                                .kind = static_cast<std::uint8_t>(place_kind::call),
                                .first = 1,
                                .last = 1}};
        return report;
    });
    fault_plan plan;
    (void)plan.allow(fault_kind::stall, 1);
    record.outcome = explore(app, {app.name, {}}, plan, {.trials_max = trials}, runner);
    return record;
}

TEST(failed_survey, a_program_that_survives_is_surveyed_with_breakpoints) {
    const search_record record = search_with({});
    EXPECT_THAT(record.surveys, ElementsAre(wanted::survey, wanted::survey));
    EXPECT_THAT(record.outcome.shortfalls, IsEmpty());
}

TEST(failed_survey, after_the_first_no_survey_has_breakpoints) {
    const search_record record = search_with({0});
    EXPECT_THAT(record.surveys,
                ElementsAre(wanted::survey, wanted::call_survey, wanted::call_survey));
    EXPECT_THAT(record.outcome.shortfalls,
                ElementsAre("stalls between instructions, because a program fails with "
                            "breakpoints in its code: it aborts"));
    EXPECT_TRUE(record.has_stalled);
    EXPECT_FALSE(record.outcome.lacks_survey);
    EXPECT_FALSE(record.outcome.found);
}

TEST(failed_survey, a_later_one_loses_only_its_own_instructions) {
    const search_record record = search_with({1});
    EXPECT_THAT(record.surveys, ElementsAre(wanted::survey, wanted::survey, wanted::call_survey));
    EXPECT_THAT(record.outcome.shortfalls, ElementsAre(HasSubstr("a later survey")));
}

TEST(failed_survey, a_search_without_any_survey_reports_that_it_has_no_places) {
    const search_record record = search_with({0, 1});
    EXPECT_THAT(record.outcome.shortfalls, ElementsAre(HasSubstr("survey that was dropped")));
    EXPECT_TRUE(record.outcome.lacks_survey);
    EXPECT_FALSE(record.outcome.stalls);
    EXPECT_FALSE(record.has_stalled);
    EXPECT_FALSE(record.outcome.found);
}

TEST(explore_outcome, keeps_the_first_inconclusive_trial_of_each_kind) {
    explore_outcome outcome;
    for (const char* const kind : {"step bound", "step bound", "gap", "gap"}) {
        trial_report report;
        report.violation = violation{"bounds", kind, std::to_string(outcome.inconclusive)};
        outcome.add_inconclusive({}, report);
    }
    EXPECT_EQ(outcome.inconclusive, 4);
    EXPECT_EQ(outcome.first_inconclusive.value().second.violation.value().explanation, "0");
    ASSERT_EQ(outcome.other_inconclusive.size(), 1);
    EXPECT_EQ(outcome.other_inconclusive.front().second.violation.value().explanation, "2");
}

}  // namespace partita::failed_survey_test
