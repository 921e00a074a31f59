#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/applications/program_nodes.hpp>
#include <partita/faults/drawn_stalls.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <programs/stalls/interleaving.hpp>
#include <programs/stalls/rare_orders.hpp>

namespace partita::drawn_stalls_test {

using namespace std::chrono_literals;
using detail::place_table;
using detail::rare_orders;
using testing::ElementsAre;

constexpr int draws = 200;

place_visits visits_of(const std::string& place, place_kind kind, std::uint64_t count = 1,
                       std::uint32_t earlier_stalls = 0) {
    return {.node = "n1",
            .place = place,
            .kind = static_cast<std::uint8_t>(kind),
            .is_own_code = kind != place_kind::call,
            .first = 1,
            .last = count,
            .earlier_stalls = earlier_stalls};
}

deviation stall_at(const std::string& place) {
    return {"stall", site_label("n1 at " + place + " #1"), {"for", "1us"}};
}

stall_odds odds_for(const place_table& table, std::uint64_t seed) {
    return gen::sample(seed, [&] {
        return detail::draw_interleaving(table, detail::draw_pace(false),
                                         {.delay_max = 1ms, .stalls_max = 100});
    });
}

TEST(drawn_stalls, their_text_is_read_back) {
    place_table table;
    table.add(visits_of("shop::sell+0x10", place_kind::lock));
    drawn_stalls draw{"n1", odds_for(table, 1)};
    draw.odds.first_visit = {"shop::sell+0x20", 0, 7};
    const drawn_stalls copy = parse_drawn_stalls(to_text(draw)).value().value();
    EXPECT_EQ(to_text(copy), to_text(draw));
    EXPECT_THAT(copy.odds.functions, ElementsAre("shop::sell+0x10"));
    EXPECT_EQ(copy.odds.first_visit.value().ordinal, 7);
    EXPECT_FALSE(parse_drawn_stalls("none").value());
    for (const char* const text : {"", "n1", "n1,-,1,2,3", "n1,-,1,1,2000"})
        EXPECT_FALSE(parse_drawn_stalls(text)) << text;
}

TEST(interleaving, watches_a_bounded_number_of_visits_and_functions) {
    constexpr std::uint64_t functions = 1'000;
    constexpr std::uint64_t visits = 256;
    place_table table;
    for (std::uint64_t each = 0; each < functions; ++each)
        table.add(visits_of("step" + std::to_string(each) + "+0x0", place_kind::access, visits));
    table.add(visits_of("take+0x0", place_kind::lock));
    for (int seed = 0; seed < draws; ++seed) {
        const stall_odds odds = odds_for(table, seed);
        EXPECT_THAT(odds.functions,
                    testing::AllOf(testing::SizeIs(96), testing::Contains("take+0x0")));
        EXPECT_LE(odds.shares.back() * visits * 95 / stall_odds::whole, 600);
    }
}

TEST(interleaving, sets_no_breakpoint_if_no_survey_has_had_one) {
    place_table table;
    table.add(visits_of("futex", place_kind::call));
    for (int seed = 0; seed < draws; ++seed)
        EXPECT_THAT(odds_for(table, seed).shares, ElementsAre(stall_odds::whole, 0, 0, 0));
}

TEST(rare_orders, repeat_the_stalls_before_a_new_place_until_it_is_no_longer_rare) {
    const stall_odds odds{.shares = {0, stall_odds::whole}};
    trial_report report;
    report.drawn_stalls = {stall_at("open+0x0"), stall_at("close+0x0")};
    report.tally.places = {visits_of("take+0x0", place_kind::lock, 1, 1)};
    const schedule input{{}, {}, {stall_at("given+0x0")}};
    rare_orders orders;
    EXPECT_FALSE(orders.has_turn());
    orders.learn(input, report, odds, report.tally.places);
    ASSERT_TRUE(orders.has_turn());
    const rare_orders::order order = orders.take_turn();
    EXPECT_THAT(order.schedule.deviations,
                ElementsAre(stall_at("given+0x0"), stall_at("open+0x0")));
    EXPECT_EQ(order.visit.place, "take+0x0");
    for (int trial = 0; trial < 20; ++trial) orders.learn(input, report, odds, {});
    EXPECT_FALSE(orders.has_turn());
}

/// Each trial that draws its stalls has one, at a place that the survey has not reached.
/// If it does not fail with that stall by name, it can have the `obstacle`.
explore_outcome search_with(const std::function<bool(const schedule&)>& fails,
                            const std::optional<violation>& obstacle = {}) {
    application app = with_programs(define_application("program"));
    app.runs_programs = true;
    function_runner runner([&](const trial_request& request) {
        trial_report report;
        report.met.assign(request.base->deviations.size(), true);
        if (is_survey(request.what))
            report.tally.places = {visits_of("open+0x0", place_kind::lock)};
        if (draws_stalls(*request.base)) report.drawn_stalls = {stall_at("take+0x0")};
        if (fails(*request.base)) {
            report.verdict = verdict::violated;
            report.violation = violation{"exits", "program failed", "it aborts"};
        } else if (obstacle && request.base->deviations == std::vector{stall_at("take+0x0")}) {
            report.verdict = verdict::inconclusive;
            report.violation = obstacle;
        }
        return report;
    });
    fault_plan plan;
    (void)plan.allow(fault_kind::stall, 4);
    return explore(app, {app.name, {}}, plan, {.trials_max = 100}, runner);
}

TEST(drawn_stalls, a_counterexample_names_them) {
    const explore_outcome outcome = search_with([](const schedule& it) {
        return draws_stalls(it) || it.deviations == std::vector{stall_at("take+0x0")};
    });
    EXPECT_THAT(outcome.found.value().deviations, ElementsAre(stall_at("take+0x0")));
    EXPECT_FALSE(draws_stalls(outcome.found.value()));
    EXPECT_EQ(outcome.inconclusive, 0);
}

TEST(drawn_stalls, a_failure_that_does_not_repeat_with_their_names_is_inconclusive) {
    const explore_outcome outcome = search_with(draws_stalls);
    EXPECT_FALSE(outcome.found);
    EXPECT_EQ(outcome.trials, 100);
    const auto& [input, report] = outcome.first_inconclusive.value();
    EXPECT_TRUE(draws_stalls(input));
    EXPECT_EQ(report.violation.value().kind, "failure did not repeat");
}

TEST(drawn_stalls, an_excuse_of_their_second_run_does_not_hide_a_failure) {
    const explore_outcome outcome =
        search_with(draws_stalls, bound_violation(std::string(no_success_kind), ""));
    EXPECT_GT(outcome.without_success, 0);
    EXPECT_EQ(outcome.first_inconclusive.value().second.violation.value().kind,
              "failure did not repeat");
}

}  // namespace partita::drawn_stalls_test
