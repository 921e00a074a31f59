#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <engine/replaying/filtering_runner.hpp>
#include <partita/faults/kind.hpp>
#include <partita/trials/neighbourhood.hpp>
#include <reductions.hpp>
#include <work_budget.hpp>

#include "greeting_application.hpp"

namespace failure_stages_test {

using namespace greeting_application;
using partita::detail::work_budget;

TEST(work_budget, allows_its_least_trials_at_any_cost) {
    work_budget budget({.trials_min = 2, .trials_max = 9, .work_max = 100});
    budget.charge(1, 500);
    EXPECT_FALSE(budget.is_spent());
    budget.charge(1, 0);
    EXPECT_TRUE(budget.is_spent());
}

TEST(work_budget, a_share_is_a_part_of_what_is_left) {
    work_budget budget({.trials_min = 0, .trials_max = 9, .work_max = 100});
    budget.charge(2, 40);
    EXPECT_EQ(budget.share(2).trials_max, 4U);
    EXPECT_EQ(budget.share(2).work_max, 30U);
    EXPECT_EQ(budget.share(2).trials_at(10), 3U);
}

TEST(shrink_failure, removes_a_seed_unless_the_user_has_set_it) {
    const application app = greetings();
    local_runner trials(app);
    const schedule failing = schedule_of("wait 3s\nomit n1 -> n2 farewell #1", "seed=5");
    const fault_plan plan = fault_plan::of(fault_kind::omission);
    EXPECT_EQ(shrink_failure(app, failing, trials, {.plan = plan}).result.smallest,
              schedule_of("omit n1 -> n2 farewell #1"));
    EXPECT_EQ(shrink_failure(app, failing, trials, {.plan = plan, .fixed_parameters = {"seed"}})
                  .result.smallest,
              schedule_of("omit n1 -> n2 farewell #1", "seed=5"));
}

/// Its trials fail only with two deviations, which both meet the first site of their kind.
class pair_runner final : public engine::filtering_runner {
   public:
    using filtering_runner::filtering_runner;

   private:
    sink filtered(std::span<const trial_request> requests, const sink& callback) override {
        return [requests, &callback](std::size_t index, const trial_report& report) {
            if (requests[index].base->deviations.size() != 2)
                return callback(index, without_failure(report));
            trial_report both = report;
            both.met = {true, true};
            both.fixed_ordinals = {{0, 1}, {1, 1}};
            callback(index, both);
        };
    }
};

TEST(shrink_failure, keeps_windows_if_their_lines_would_become_one) {
    const application app = greetings();
    local_runner all(app);
    pair_runner trials(all);
    const schedule failing = schedule_of(
        "wait 3s\nomit n1 -> n2 farewell #1 during 0s..2s\nomit n1 -> n2 farewell #1 during "
        "1s..3s");
    const schedule stored = canonical(shrink_failure(app, failing, trials, {}).result.smallest);
    EXPECT_EQ(trials.run_one({&stored, {}, wanted::sites}).verdict, verdict::violated);
}

TEST(remove_and_weaken, keeps_the_failure_if_its_start_holds) {
    const application app = greetings();
    local_runner trials(app);
    const schedule failing = schedule_of("omit n1 -> n2 farewell #1");
    const failure_shrink_options options;
    const traced_trial traced;
    partita::detail::shrink_state state{
        .app = app,
        .options = options,
        .trials = trials,
        .traced = traced,
        .result = {.smallest = failing, .report = trials.run_one({&failing, {}, wanted::sites})}};
    state.start = schedule_of("omit n1 -> n2 greeting #1");
    partita::detail::remove_and_weaken(state);
    EXPECT_EQ(state.result.smallest, failing);
    EXPECT_EQ(state.result.report.verdict, verdict::violated);
}

TEST(shrink_failure, a_number_of_trials_limits_all_stages_together) {
    const application app = greetings();
    local_runner trials(app);
    const schedule failing = schedule_of("wait 1050ms\nfault crash n2\nwait 3s", "seed=5");
    const shrink_outcome result = shrink_failure(app, failing, trials, {.trials_max = 3}).result;
    EXPECT_EQ(result.trials, 3U);
    EXPECT_FALSE(result.minimal);
}

stored_failure crash_in_window() {
    const application app = greetings();
    const schedule failing = schedule_of("wait 1050ms\nfault crash n2");
    const outcome report = run(app, failing);
    return {failing, report.violation.value(), report.trace_hash,
            landmarks_of(app, failing, report)};
}

replay_outcome replay_in(const application& app) {
    local_runner trials(app);
    return replay_failure(app, crash_in_window(), trials, {.neighbours_max = 10}).result;
}

TEST(replay_failure, an_unchanged_failure_takes_one_trial) {
    const replay_outcome result = replay_in(greetings());
    EXPECT_EQ(result.fit, replay_fit::exact);
    EXPECT_EQ(result.trials, 1U);
}

TEST(replay_failure, follows_a_window_that_has_moved) {
    EXPECT_EQ(lines_of(replay_in(greetings(3s)).replayed), "wait 3050ms\nfault crash n2\n");
}

TEST(replay_failure, another_failure_in_the_moved_window_is_no_fix) {
    application edited = greetings(3s);
    edited.properties.front().name = "courteous";
    const replay_outcome result = replay_in(edited);
    EXPECT_EQ(result.fit, replay_fit::repaired);
    EXPECT_EQ(result.report.violation.value_or(violation{}).property, "courteous");
}

TEST(replay_failure, a_fix_uses_the_whole_budget) {
    application fixed = greetings(3s);
    fixed.properties.clear();
    const replay_outcome result = replay_in(fixed);
    EXPECT_EQ(result.report.verdict, verdict::holds);
    EXPECT_EQ(result.neighbours, 10U);
}

}  // namespace failure_stages_test
