#include <gmock/gmock.h>

#include <array>
#include <vector>

#include "search/steady_draws.hpp"
#include "shapes.hpp"

namespace partita::detail::steady_draws_test {

constexpr std::uint64_t draws = 10'000;

std::uint64_t winner(std::uint64_t seed, const std::vector<candidate>& all) {
    return all.at(gen::sample(seed, [&] { return *steady_index(all); })).name;
}

TEST(steady_draws, candidates_win_in_proportion_to_their_weights) {
    std::array<double, 4> wins{};
    for (std::uint64_t seed = 0; seed < draws; ++seed)
        ++wins.at(winner(seed, {{0, 1}, {1, 0}, {2, 7}, {3, 2}}));
    using testing::DoubleNear;
    EXPECT_THAT(wins, testing::ElementsAre(DoubleNear(1'000, 150), 0, DoubleNear(7'000, 150),
                                           DoubleNear(2'000, 150)));
}

TEST(steady_draws, another_candidate_changes_the_result_only_by_winning) {
    for (std::uint64_t seed = 0; seed < draws; ++seed) {
        ASSERT_THAT(winner(seed, {{3, 2}, {9, 1}, {2, 7}, {1, 1}}),
                    testing::AnyOf(9U, winner(seed, {{1, 1}, {2, 7}, {3, 2}})));
    }
}

TEST(steady_draws, a_similar_range_gives_a_similar_number) {
    for (std::uint64_t seed = 0; seed < draws; ++seed) {
        const auto up_to = [seed](std::int64_t high) {
            return gen::sample(seed, [high] { return *gen::between(1, high); });
        };
        ASSERT_THAT(up_to(1'001) - up_to(1'000), testing::AnyOf(0, 1));
    }
}

TEST(steady_draws, a_later_draw_does_not_depend_on_what_was_drawn_apart) {
    const auto after = [](int coins) {
        return gen::sample(1, [coins] {
            draw_apart([coins] {
                for (int left = coins; left > 0; --left) (void)*gen::coin();
            });
            return *gen::seed();
        });
    };
    EXPECT_EQ(after(1), after(5));
}

TEST(steady_draws, each_purpose_has_its_own_seeds) {
    seed_series alone({.seed = 1});
    seed_series mixed({.seed = 1});
    const std::uint64_t first = alone.next_for("dense");
    EXPECT_NE(mixed.next_for("sweep"), first);
    EXPECT_EQ(mixed.next_for("dense"), first);
    EXPECT_NE(alone.next_for("dense"), first);
    EXPECT_NE(seed_series({.seed = 2}).next_for("dense"), first);
}

}  // namespace partita::detail::steady_draws_test
