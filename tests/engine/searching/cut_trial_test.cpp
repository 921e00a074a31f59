#include <gtest/gtest.h>

#include <ctime>

#include <engine/searching/exploration.hpp>
#include <partita/text/progress.hpp>

namespace partita::engine::cut_trial_test {

using namespace std::chrono_literals;

TEST(cut_trial, has_outrun_others_at_ten_times_the_longest) {
    EXPECT_TRUE(has_outrun_others({{}, 3s, 100ms, 10s}));
    EXPECT_FALSE(has_outrun_others({{}, 3s, 1s, 10s}));
}

TEST(cut_trial, is_not_suspect_after_a_moment_or_as_the_first) {
    EXPECT_FALSE(has_outrun_others({{}, 100ms, 1ms, 10s}));
    EXPECT_FALSE(has_outrun_others({{}, 1min, 0s, 0s}));
}

TEST(cut_trial, may_take_longer_if_its_steps_wait_for_longer) {
    EXPECT_FALSE(has_outrun_others({{{}, {wait_step{10min}}, {}}, 3s, 100ms, 10s}));
}

verdict verdict_of_slow_check(bool is_own) {
    const application app =
        define_application("slow").always("slow", "", [is_own](const evidence&) {
            std::optional<detail::unwatched_scope> scope;
            if (is_own) scope.emplace();
            const std::clock_t end = std::clock() + (is_own ? 1 : 60) * CLOCKS_PER_SEC;
            while (std::clock() < end) continue;
            return std::optional<finding>{};
        });
    return run_isolated(app, undisturbed(app), {.watchdog = 300ms}).verdict;
}

TEST(watchdog, spares_a_check_of_partita_but_not_a_property_of_the_user) {
    EXPECT_EQ(verdict_of_slow_check(true), verdict::holds);
    EXPECT_EQ(verdict_of_slow_check(false), verdict::violated);
}

}  // namespace partita::engine::cut_trial_test
