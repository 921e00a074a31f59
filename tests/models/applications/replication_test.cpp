#include <partita/applications/replication.hpp>
#include <partita/faults/kind.hpp>

#include <set>

#include <gtest/gtest.h>

#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

#include "trial_helpers.hpp"

namespace replication_test {

using namespace partita;
using namespace partita::replication;
using namespace partita::test;

outcome run_text(const std::string& text) { return run(primary_backup(), parsed(text)); }

// ---- without -----------------------------------------------------------------------------------

TEST(primary_backup, keeps_its_properties_in_random_trials) {
    const bug_family& family = family_of("primary-backup");
    for (const std::string& each : family.correct) {
        for (const duration restart : {duration{0}, duration{std::chrono::seconds(2)}}) {
            fault_plan plan = family.plan;
            plan.sized(fault_kind::crash, restart);
            const auto done = explore(family.application, parsed("app " + each).application, plan,
                                      {.seed = 3, .trials_max = 100});
            EXPECT_FALSE(done.found) << each << "\n" << to_text(*done.found);
            EXPECT_EQ(done.trials, 100U);
        }
    }
}

TEST(primary_backup, with_plain_messages_is_stuck_after_a_lost_one) {
    const outcome trial = run_text(
        "app primary-backup variant=plain\nn1 write x 1\nn1 write x 2\nn2 read x\n"
        "omit n1 -> n2 replicate #1\n");
    EXPECT_EQ(trial.verdict, verdict::holds) << in_words(trial);
    EXPECT_EQ(responses(trial), (std::vector<std::string>{"TIMEOUT", "TIMEOUT", "NOT FOUND"}));
}

TEST(primary_backup, with_acks_recovers_from_a_lost_message) {
    const outcome trial = run_text(
        "app primary-backup variant=acked\nn1 write x 1\nn1 write x 2\nn2 read x\n"
        "omit n1 -> n2 replicate #1\n");
    EXPECT_EQ(trial.verdict, verdict::holds) << in_words(trial);
    EXPECT_EQ(responses(trial), (std::vector<std::string>{"OK", "OK", "2"}));
}

TEST(primary_backup, with_acks_waits_for_a_crashed_backup) {
    const outcome trial =
        run_text("app primary-backup variant=acked\nfault crash n3\nn1 write x 1\nn2 read x\n");
    EXPECT_EQ(trial.verdict, verdict::holds) << in_words(trial);
    EXPECT_EQ(responses(trial), (std::vector<std::string>{"TIMEOUT", "NOT FOUND"}));
}

TEST(primary_backup, with_membership_continues_after_the_primary_crashes) {
    const outcome trial = run_text(
        "app primary-backup\nn1 write x 1\nfault crash n1\nn2 read x\nn3 write x 2\nn2 read x\n");
    EXPECT_EQ(trial.verdict, verdict::holds) << in_words(trial);
    EXPECT_EQ(responses(trial), (std::vector<std::string>{"OK", "1", "OK", "2"}));
}

TEST(primary_backup, with_membership_serves_no_client_in_a_minority) {
    const outcome trial = run_text(
        "app primary-backup\nn1 write x 1\nfault partition { n1 } { n2 n3 }\nn1 write x 2\n"
        "n1 read x\nn2 write x 3\nn3 read x\n");
    EXPECT_EQ(trial.verdict, verdict::holds) << in_words(trial);
    EXPECT_EQ(responses(trial), (std::vector<std::string>{"OK", "TIMEOUT", "TIMEOUT", "OK", "3"}));
}

TEST(primary_backup, recovers_from_disk) {
    for (const std::string variant : {"plain", "acked", "membership"}) {
        const outcome trial =
            run_text("app primary-backup variant=" + variant +
                     "\nn1 write x 1\nfault crash n1\nfault crash n2\nfault crash "
                     "n3\nfault restart n3\nfault restart n2\nfault restart n1\n"
                     "n2 read x\nn2 write x 2\nn3 read x\n");
        EXPECT_EQ(trial.verdict, verdict::holds) << in_words(trial);
        EXPECT_EQ(responses(trial), (std::vector<std::string>{"OK", "1", "OK", "2"})) << variant;
    }
}

}  // namespace replication_test
