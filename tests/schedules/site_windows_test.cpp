#include <gtest/gtest.h>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/site_windows.hpp>
#include <partita/schedules/trial.hpp>

namespace partita::site_windows_test {

using namespace std::chrono_literals;

deviation second_sync() {
    return with_window({"fail", site_label("n1 at sync log #2"), {}}, {1s, 2s});
}

/// The ordinals at which the line acts, if the syncs have these times and each is asked twice.
std::vector<std::uint64_t> hits(const std::vector<std::chrono::nanoseconds>& times) {
    site_windows windows;
    windows.add(0, second_sync(), second_sync().site.id());
    std::vector<std::uint64_t> ordinals;
    for (std::uint64_t number = 1; number <= times.size(); ++number) {
        for (const char* const stem :
             {"n2 at sync log #", "n1 at sync log #", "n1 at sync log #"}) {
            if (windows.take(site_id_of(stem + std::to_string(number)), number, times[number - 1]))
                ordinals.push_back(number);
        }
    }
    return ordinals;
}

TEST(site_windows, count_only_the_sites_between_their_times) {
    EXPECT_EQ(hits({0s, 999ms, 1s, 2s, 2s}), std::vector<std::uint64_t>{4});
    EXPECT_EQ(hits({0s, 1s, 2001ms}), std::vector<std::uint64_t>{});
}

TEST(site_windows, give_way_to_the_ordinal_that_a_trial_has_met) {
    trial_report report;
    report.fixed_ordinals = {{1, 17}};
    const schedule fixed = with_fixed_ordinals({{}, {}, {second_sync(), second_sync()}}, report);
    EXPECT_EQ(to_text(fixed.deviations[0]), "fail n1 at sync log #2 during 1s..2s");
    EXPECT_EQ(to_text(fixed.deviations[1]), "fail n1 at sync log #17");
}

TEST(site_windows, need_two_times_in_order) {
    for (const char* const range : {"2s..1s", "..1s", "1s..", "1s..2s..3s"})
        EXPECT_FALSE(window_of({"fail", {}, {"during", range}})) << range;
}

}  // namespace partita::site_windows_test
