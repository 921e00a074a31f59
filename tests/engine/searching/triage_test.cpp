#include <gtest/gtest.h>

#include <engine/searching/reducing.hpp>
#include <engine/searching/triage.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/reducer.hpp>
#include <partita/trials/run.hpp>

#include "recorded_reports.hpp"

namespace partita::engine::triage_test {

using namespace std::chrono_literals;

subject program_with(const std::string& delay_max) {
    subject target{.app = {}, .base = test::schedule_of("app program"), .words = {}};
    target.app.runs_programs = true;
    target.app.parameters = {{"delay-max", delay_max}};
    return target;
}

schedule stalled_for(const std::string& length) {
    return test::schedule_of("app program\nstall n1 thread 1 at futex #1 for " + length);
}

/// Fails from this delay on.
test::scripted_runner needing(duration delay,
                              const trial_report& failure = test::failure_of("exits")) {
    return test::scripted_runner(
        [=](const schedule& it) { return delay_of(it) >= delay ? failure : trial_report{}; });
}

class rules : public testing::Test {
   protected:
    std::optional<shrink_outcome> examine(const subject& target, const schedule& failing,
                                          runner& trials) {
        triage judge(
            target, [](const schedule&) { return outcome(); }, excuses);
        return judge.examine(failing, trials.run_one({&failing}), trials);
    }

    excuse_counts excuses;
};

TEST_F(rules, a_race_is_a_finding_however_long_its_first_stall_was) {
    auto trials = needing(40us);
    EXPECT_EQ(delay_of(examine(program_with("5ms"), stalled_for("2s"), trials).value().smallest),
              40us);
    EXPECT_EQ(excuses, excuse_counts{});
}

TEST_F(rules, a_missed_timeout_is_excused_only_with_a_threshold) {
    auto trials = needing(50ms);
    EXPECT_TRUE(examine(program_with("off"), stalled_for("2s"), trials));
    EXPECT_TRUE(examine(program_with("50ms"), stalled_for("2s"), trials));
    EXPECT_EQ(excuses, excuse_counts{});
    EXPECT_FALSE(examine(program_with("5ms"), stalled_for("2s"), trials));
    EXPECT_EQ(excuses.trials_of(excuse::sensitive_to_time), 1U);
}

TEST_F(rules, the_threshold_itself_is_tried) {
    auto trials = needing(100500us);
    EXPECT_TRUE(examine(program_with("105ms"), stalled_for("2s"), trials));
}

TEST_F(rules, a_stall_that_the_user_has_written_fails_at_any_delay) {
    subject target = program_with("5ms");
    target.base = stalled_for("1s");
    auto trials = needing(200ms);
    EXPECT_TRUE(examine(target, target.base, trials));
}

TEST_F(rules, a_timeout_does_not_hide_another_failure_with_less_delay) {
    test::scripted_runner trials([](const schedule& it) {
        if (delay_of(it) >= 33ms) return test::failure_of("exits", "timeout");
        return delay_of(it) >= 3ms ? test::failure_of("exits", "race") : trial_report{};
    });
    const shrink_outcome found = examine(program_with("5ms"), stalled_for("1s"), trials).value();
    EXPECT_EQ(found.report.violation.value().explanation, "race");
}

TEST_F(rules, a_defect_fails_at_any_delay_and_the_name_of_an_exception_is_none) {
    trial_report failure = test::failure_of("exits");
    failure.violation->failure =
        program_failure{.errors = {{.format = "python", .type = "SanitizerTimeout"}}};
    auto named = needing(50ms, failure);
    EXPECT_FALSE(examine(program_with("5ms"), stalled_for("2s"), named));
    failure.violation->failure->defect = program_defect::heap;
    auto damaged = needing(50ms, failure);
    EXPECT_TRUE(examine(program_with("5ms"), stalled_for("2s"), damaged));
}

TEST(fails_alike, a_rule_for_sites_rejects_a_candidate_that_has_lost_one) {
    trial_report current = test::failure_of("exits");
    current.met = {true, false};
    trial_report candidate = current;
    candidate.met = {false, true};
    EXPECT_TRUE(fails_alike(candidate, current));
    EXPECT_TRUE(fails_alike(candidate, current, site_rule::as_many));
    EXPECT_FALSE(fails_alike(candidate, current, site_rule::as_before));
    EXPECT_FALSE(fails_alike(candidate, current, site_rule::all));
    EXPECT_FALSE(fails_alike(test::failure_of("exits", "another message"), current));
}

}  // namespace partita::engine::triage_test
