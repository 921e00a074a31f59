#include <gmock/gmock.h>

#include <vector>

#include "programs/kept_trials.hpp"

namespace partita::detail::kept_trials_test {

using namespace std::chrono_literals;

const std::vector<duration> replies{1s, 2s, 3s, 4s, 5s, 6s};

trial_sign stage(std::uint64_t number, duration time) {
    return {number, sign_sort::condition, time};
}

/// The last `news` of the signs are new to the search.
shared_trial learn(kept_trials& trials, const std::vector<trial_sign>& signs, std::size_t news,
                   const std::vector<duration>& free_times = replies) {
    const auto trial = std::make_shared<const measured_trial>();
    trials.learn({.trial = trial,
                  .faults = signs.size(),
                  .free_times = free_times,
                  .signs = signs,
                  .news = std::span(signs).last(news)});
    return trial;
}

TEST(kept_trials, only_a_trial_with_news_is_kept) {
    kept_trials trials;
    learn(trials, {stage(1, 1s)}, 0);
    EXPECT_TRUE(trials.all().empty());
    learn(trials, {stage(2, 1s)}, 1);
    EXPECT_EQ(trials.all().size(), 1U);
}

TEST(kept_trials, a_sign_keeps_the_trial_with_most_room_after_it) {
    kept_trials trials;
    learn(trials, {stage(1, 5s)}, 1);
    const shared_trial early = learn(trials, {stage(1, 2s)}, 0);
    learn(trials, {stage(1, 4s)}, 0);
    learn(trials, {stage(1, 1s)}, 0, {6s});  // a node was down for most of the rest
    EXPECT_EQ(trials.all().at(0).trial, early);
}

TEST(kept_trials, most_turns_go_to_the_last_stage_of_a_chain) {
    kept_trials trials;
    learn(trials, {stage(1, 1s)}, 1);
    learn(trials, {stage(1, 1s), stage(2, 3s)}, 1);
    random_source random(1);
    int last = 0;
    for (int turn = 0; turn < 100; ++turn)
        last += trials.take_turn(random).sign.digest == 2 ? 1 : 0;
    EXPECT_THAT(last, testing::AllOf(testing::Gt(75), testing::Lt(100)));
}

TEST(kept_trials, an_earlier_stage_is_extended_again_when_it_has_got_more_room) {
    kept_trials trials;
    learn(trials, {stage(1, 4s)}, 1);
    learn(trials, {stage(1, 4s), stage(2, 6s)}, 1);
    EXPECT_TRUE(trials.all().at(0).is_surpassed);
    learn(trials, {stage(1, 1s)}, 0);
    EXPECT_FALSE(trials.all().at(0).is_surpassed);
}

TEST(kept_trials, a_system_that_often_prints_something_new_is_not_urgent) {
    kept_trials trials;
    learn(trials, {{1, sign_sort::wording, 1s}}, 1);
    EXPECT_GT(trials.urgency_percent(), 90U);
    for (std::uint64_t digest = 2; digest < 20; ++digest)
        learn(trials, {{digest, sign_sort::wording, 1s}}, 1);
    EXPECT_LT(trials.urgency_percent(), 5U);
}

TEST(sign_log, a_sign_waits_for_the_first_trial_on_which_a_search_can_build) {
    sign_log log;
    trial_report report;
    report.tally.timeline.lines.emplace_back().wording = 7;
    EXPECT_EQ(log.read(report).news.size(), 1U);
    const sign_log::signs again = log.read(report);
    EXPECT_TRUE(again.news.empty());
    EXPECT_EQ(log.claim(again.all).size(), 1U);
    EXPECT_TRUE(log.claim(again.all).empty());
}

}  // namespace partita::detail::kept_trials_test
