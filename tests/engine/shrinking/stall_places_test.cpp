#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include <engine/editing/place_table.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/shrinking.hpp>
#include <partita/trials/stalls.hpp>

namespace stall_places_test {

using namespace partita;
using namespace std::chrono_literals;
using namespace partita::detail;

constexpr int draws = 200;

place_visits visits_of(const std::string& place, std::uint32_t thread, std::uint64_t last) {
    return {.node = "n1",
            .place = place,
            .kind = static_cast<std::uint8_t>(place_kind::access),
            .is_own_code = true,
            .thread = thread,
            .first = 1,
            .last = last};
}

/// Two threads pass two places of `sell` three times each.
std::vector<place_visits> survey() {
    std::vector<place_visits> all;
    for (const char* const place : {"sell+0x10", "sell+0x20"})
        all.insert(all.end(),
                   {visits_of(place, 2, 3), visits_of(place, 0, 6), visits_of(place, 1, 3)});
    return all;
}

place_table surveyed_table() {
    place_table table;
    for (const place_visits& each : survey()) table.add(each);
    return table;
}

bool was_surveyed(const site_label& label) {
    const thread_site site = parse_thread_site(label.text()).value();
    return function_of_place(site.place) == "sell" && site.thread <= 2 && site.ordinal >= 1 &&
           site.ordinal <= (site.thread == 0 ? 6U : 3U);
}

TEST(place_table, merges_surveys_and_lists_the_visits_of_all_threads_first) {
    place_table table = surveyed_table();
    table.add(visits_of("sell+0x10", 1, 9));
    std::vector<std::pair<std::uint32_t, std::uint64_t>> lasts;
    for (const place_visits& each : table.places().at("sell+0x10"))
        lasts.emplace_back(each.thread, each.last);
    EXPECT_EQ(lasts, (decltype(lasts){{0, 6}, {1, 9}, {2, 3}}));
    EXPECT_EQ(table.count(place_kind::access), 2U);
    EXPECT_EQ(table.count(place_kind::call), 0U);
}

TEST(place_table, draws_every_surveyed_visit_and_no_other) {
    const place_table table = surveyed_table();
    std::set<std::string> labels;
    for (int draw = 0; draw < draws; ++draw) {
        const auto visits = [&] { return draw_visits(table.draw_place(table.draw_kind()), 2); };
        for (const site_label& each : gen::sample(draw, visits)) {
            EXPECT_TRUE(was_surveyed(each)) << each.text();
            labels.insert(each.text());
        }
    }
    EXPECT_EQ(labels.size(), 2U * (6 + 3 + 3));
}

TEST(place_table, a_stall_lasts_from_its_scale_to_eight_times_that) {
    std::set<duration> lengths;
    for (int draw = 0; draw < draws; ++draw)
        lengths.insert(gen::sample(draw, [] { return draw_stall_length(2ms); }));
    EXPECT_EQ(*lengths.begin(), 2ms);
    EXPECT_EQ(*lengths.rbegin(), 15ms);
}

violation sold_twice() { return {"exits", "program failed", ""}; }

/// A program that fails if a thread stalls at that place.
function_runner failing_at(const std::string& place, std::uint64_t work = 1) {
    return function_runner([=](const schedule& input) {
        trial_report report;
        report.work = work;
        report.tally.places = survey();
        report.met.assign(input.deviations.size(), true);
        for (const deviation& each : input.deviations) {
            if (parse_thread_site(each.site.text()).value().place != place) continue;
            report.verdict = verdict::violated;
            report.violation = sold_twice();
        }
        return report;
    });
}

schedule stall_at(const std::string& place) {
    return parse_schedule("app program seed=7\nstall n1 at " + place + " #1 for 1ms", "").value();
}

TEST(nearby_stalls, follow_an_instruction_that_has_moved_and_can_keep_the_seed) {
    function_runner trials = failing_at("sell+0x20");
    for (std::uint64_t seed = 0; seed < 8; ++seed) {
        const nearby_stalls found = search_nearby_stalls(
            stall_at("sell+0x18"), sold_twice(), trials, {.seed = seed, .keeps_world_seed = true});
        EXPECT_TRUE(found.has_places);
        ASSERT_TRUE(found.failing);
        EXPECT_EQ(found.failing->application.parameters.at("seed"), "7");
    }
}

TEST(nearby_stalls, report_that_the_function_is_missing) {
    function_runner trials = failing_at("none");
    EXPECT_FALSE(search_nearby_stalls(stall_at("buy+0x18"), sold_twice(), trials).has_places);
}

TEST(nearby_stalls, the_work_of_trials_limits_their_number) {
    const auto trials_at = [](std::uint64_t work) {
        function_runner trials = failing_at("none", work);
        return search_nearby_stalls(stall_at("sell+0x10"), sold_twice(), trials).trials;
    };
    EXPECT_EQ(trials_at(1), 512U);
    EXPECT_EQ(trials_at(1'000'000'000), 24U);
}

TEST(fewer_stalls, those_of_one_thread_are_joined_if_only_their_sum_matters) {
    function_runner trials([](const schedule& input) {
        trial_report report;
        report.met.assign(input.deviations.size(), true);
        for (const deviation& each : input.deviations) report.sites.push_back(each.site.text());
        if (delay_of(input) == 21us) {
            report.verdict = verdict::violated;
            report.violation = sold_twice();
        }
        return report;
    });
    const schedule failing = parse_schedule(
                                 "app program\n"
                                 "stall n1 at sell+0x10 #1 for 6us\n"
                                 "stall n1 at sell+0x10 #2 for 7us\n"
                                 "stall n1 at sell+0x10 #3 for 8us",
                                 "")
                                 .value();
    const shrink_outcome joined =
        with_fewer_stalls({failing, trials.run_one({&failing}), 2}, trials, {}, {});
    EXPECT_EQ(stall_count(joined.smallest), 1);
    EXPECT_EQ(delay_of(joined.smallest), 21us);
}

}  // namespace stall_places_test
