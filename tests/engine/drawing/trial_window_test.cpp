#include <gmock/gmock.h>

#include <vector>

#include "trial_window.hpp"

namespace partita::detail::trial_window_test {

drawn_trial numbered(std::size_t number, std::uint64_t cost = 1) {
    return {.schedule = {}, .shape = number, .cost = cost};
}

TEST(trial_window, it_widens_with_the_trials) {
    EXPECT_EQ(window_after(1), 4U);
    EXPECT_EQ(window_after(150), 48U);
    EXPECT_EQ(window_after(1'000'000), 1'024U);
    for (std::uint64_t trials = 1; trials < 20'000; ++trials)
        ASSERT_LE(window_after(trials - 1), window_after(trials));
}

TEST(trial_window, a_long_trial_is_reported_later_and_takes_no_room) {
    constexpr std::uint64_t trials = 6;
    trial_window window(nullptr);
    window.add(numbered(0, 3), trials);
    std::size_t drawn = 1;
    std::vector<std::size_t> order;
    while (order.size() < 6) {
        while (window.has_room(trials)) window.add(numbered(drawn++), trials);
        if (order.empty()) {
            EXPECT_EQ(window.size(), 5U);
        }
        order.push_back(window.take().trial.shape.value());
    }
    EXPECT_THAT(order, testing::ElementsAre(1, 2, 3, 0, 4, 5));
}

}  // namespace partita::detail::trial_window_test
