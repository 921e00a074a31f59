#include <gtest/gtest.h>

#include <engine/searching/comparing_runner.hpp>

#include "recorded_reports.hpp"

namespace partita::engine::comparing_runner_test {

struct scripted_base final : base_build {
    likeness of_failure = likeness::none;
    likeness of_others = likeness::trace;

    [[nodiscard]] likeness likeness_of(const schedule&, const trial_report& report) const override {
        return report.violation ? of_failure : of_others;
    }
    [[nodiscard]] bool holds_only_there(const application&, const schedule&) const override {
        return false;
    }
    [[nodiscard]] bool has_failure(const subject&, const schedule&, const trial_report&,
                                   const search_origin&,
                                   std::optional<std::size_t>) const override {
        return false;
    }
    [[nodiscard]] bool has_failure_of(const stored_schedule&, replayed&) const override {
        return false;
    }
};

class comparison : public testing::Test {
   protected:
    verdict verdict_of(const schedule& input) { return trials.run_one({&input}).verdict; }

    schedule calm = test::schedule_of("app program");
    schedule killed = test::schedule_of("app program\nfault kill n1");
    violation symptom = test::failure_of("exits").violation.value();
    bool needs_its_seed = false;
    test::scripted_runner change{[this](const schedule& it) {
        const bool holds =
            it.steps.empty() || (needs_its_seed && it.application.parameters.contains("seed"));
        return holds ? trial_report{} : test::failure_of("exits");
    }};
    scripted_base base;
    symptom_set in_base;
    comparing_runner trials{change, base, symptom, in_base, true};
};

TEST_F(comparison, a_shrink_cannot_slip_into_a_trial_in_which_the_change_has_no_part) {
    base.of_failure = likeness::trace;
    EXPECT_EQ(verdict_of(killed), verdict::holds);
    base.of_failure = likeness::none;
    EXPECT_EQ(verdict_of(killed), verdict::violated);
    EXPECT_FALSE(trials.is_old(killed));
}

TEST_F(comparison, a_shrink_ends_when_few_faults_fail_equally_on_the_base) {
    base.of_failure = likeness::words;
    EXPECT_EQ(verdict_of(killed), verdict::violated);
    EXPECT_THROW((void)verdict_of(calm), interrupted);
    EXPECT_TRUE(trials.is_old(killed));
}

TEST_F(comparison, three_equal_traces_show_that_the_timing_is_kept) {
    for (int count = 1; count <= 3; ++count) {
        (void)verdict_of(calm);
        EXPECT_EQ(trials.keeps_timing(), count == 3);
    }
}

TEST_F(comparison, a_failure_that_needs_luck_is_old_if_all_is_shifted_and_the_symptom_is_old) {
    base.of_others = likeness::none;
    needs_its_seed = true;
    (void)verdict_of(calm);
    EXPECT_FALSE(trials.is_old(killed));
    in_base.add(symptom);
    EXPECT_TRUE(trials.is_old(killed));
    needs_its_seed = false;
    EXPECT_FALSE(trials.is_old(killed));
    needs_its_seed = true;
    base.of_others = likeness::trace;
    EXPECT_FALSE(trials.is_old(killed));
}

TEST_F(comparison, a_seed_with_which_a_fault_is_missed_shows_no_luck) {
    base.of_others = likeness::none;
    in_base.add(symptom);
    test::scripted_runner missing([](const schedule&) {
        trial_report report;
        report.met = {false};
        return report;
    });
    comparing_runner own(missing, base, symptom, in_base, true);
    (void)own.run_one({&calm});
    EXPECT_FALSE(own.is_old(test::schedule_of("app program\nomit n1 -> n2 packet #1")));
}

}  // namespace partita::engine::comparing_runner_test
