#include <gmock/gmock.h>

#include <partita/faults/fault.hpp>

#include "programs/timed_faults.hpp"
#include "sample_trials.hpp"

namespace partita::timed_faults_test {

using namespace std::chrono_literals;
using namespace sample_trials;
using detail::timed_faults;
using testing::ElementsAre;
using testing::IsEmpty;

const application app = of_programs();

timed_faults no_faults() { return {app, measure(replicated_write())}; }

TEST(timed_faults, the_steps_wait_for_the_beginning_and_the_end_of_each_fault) {
    timed_faults faults = no_faults();
    faults.add_step(1s, {"freeze", {"n1"}}, 2s);
    faults.add_step(2s, {"reset", {"n2"}}, std::nullopt);
    EXPECT_THAT(lines_of(faults.to_schedule()),
                ElementsAre("wait 1s", "fault freeze n1", "wait 1s", "fault reset n2", "wait 1s",
                            "fault thaw n1", "wait 100ms"));
    EXPECT_EQ(faults.last_begin(), 2s);
    EXPECT_EQ(faults.last_end(), 3s);
}

TEST(timed_faults, the_faults_of_a_trial_can_end_early) {
    detail::measured_trial trial = measure(replicated_write());
    timed_faults faults = no_faults();
    faults.add_step(1s, {"freeze", {"n1"}}, 5s);
    faults.add_deviation(1500ms, {"kill", site_label("n2 at sync log #1"), {"for", "9s"}});
    faults.add_step(3s, {"freeze", {"n3"}}, 1s);
    trial.schedule = faults.to_schedule();
    trial.deviation_times = {1500ms};
    EXPECT_THAT(lines_of(timed_faults(app, trial, 1900ms, 2s).to_schedule()),
                ElementsAre("wait 1s", "fault freeze n1", "wait 1s", "fault thaw n1", "wait 100ms",
                            "kill n2 at sync log #1 for 500ms"));
}

TEST(timed_faults, a_node_is_faulty_while_a_fault_that_counts_lasts) {
    timed_faults faults = no_faults();
    faults.add_deviation(12ms, {"kill", site_label("n1 at sync log #1"), {"for", "1s"}}, 1s);
    faults.add_step(20ms, {"clock", {"n2", "+1s"}}, 1s);
    faults.add_step(5s, pause("n3"), std::nullopt);
    EXPECT_THAT(faults.faulty_at(11ms), IsEmpty());
    EXPECT_THAT(faults.faulty_at(500ms), ElementsAre(node_id("n1")));
    EXPECT_THAT(faults.faulty_at(2s), IsEmpty());
    EXPECT_THAT(faults.faulty_at(1h), ElementsAre(node_id("n3")));
}

TEST(timed_faults, a_node_is_unreliable_from_a_disk_error_until_it_restarts) {
    timed_faults faults = no_faults();
    faults.add_step(1s, {"full_disk", {"n1"}}, 1s);
    faults.add_step(20s, {"kill", {"n1"}}, 1s);
    EXPECT_THAT(faults.faulty_at(10s), IsEmpty());
    EXPECT_THAT(faults.unreliable_at(10s), ElementsAre(node_id("n1")));
    EXPECT_THAT(faults.unreliable_at(30s), IsEmpty());
}

TEST(timed_faults, only_a_node_that_was_ended_for_some_time_restarts) {
    timed_faults faults = no_faults();
    faults.add_step(1s, {"stop", {"n1"}}, 2s);
    faults.add_step(1s, {"freeze", {"n2"}}, 2s);
    faults.add_step(1s, crash("n3"), std::nullopt);
    EXPECT_EQ(faults.last_restart(node_id("n1"), 1h), 3s);
    EXPECT_EQ(faults.last_restart(node_id("n1"), 2s), std::nullopt);
    EXPECT_EQ(faults.last_restart(node_id("n2"), 1h), std::nullopt);
    EXPECT_EQ(faults.last_restart(node_id("n3"), 1h), std::nullopt);
}

TEST(timed_faults, a_measured_trial_gives_back_the_faults_that_it_has_met) {
    timed_faults faults = no_faults();
    faults.add({.time = 15ms,
                .line = deviation{"crash", site_label("n1 at sync log #2"), {"for", "1s"}},
                .length = 1s,
                .details = {{"keep", site_label("n1 at write log #2"), {}}}});
    faults.add_step(2s, pause("n2"), 3s);
    schedule input = faults.to_schedule();
    const std::vector<std::string> lines = lines_of(input);
    input.deviations.push_back({"kill", site_label("n3 at sync log #1"), {}});
    const timed_faults again(app, measure(replicated_write(), input));
    EXPECT_EQ(again.size(), 2U);
    EXPECT_EQ(lines_of(again.to_schedule()), lines);
}

}  // namespace partita::timed_faults_test
