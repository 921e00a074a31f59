#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <set>

#include <function_trials.hpp>
#include <partita/schedules/codec.hpp>

namespace replay_test {

using partita::label_list;
using partita::parse_schedule;
using partita::replay_fit;
using partita::schedule;
using partita::trial_report;
using partita::verdict;
using partita::violation;
using partita::test::replay;

const violation lost{"atomic", "ok but not delivered", "n2 has nothing"};

schedule schedule_of(const std::string& lines) {
    const auto parsed = parse_schedule("app kv\n" + lines);
    EXPECT_TRUE(parsed) << (parsed ? "" : parsed.error().message);
    return parsed.value_or(schedule{});
}

/// A program reduced to a fixed list of sites, and the line whose deviation makes it fail.
struct program {
    label_list sites;
    std::string culprit;
    mutable std::vector<std::string> tried = {};

    trial_report operator()(const schedule& candidate) const {
        tried.push_back(to_text(candidate));
        trial_report report;
        report.sites = sites;
        for (const auto& each : candidate.deviations) {
            const bool met = sites.contains(each.site.text());
            report.met.push_back(met);
            if (met && to_text(each) == culprit) {
                report.verdict = verdict::violated;
                report.violation = lost;
            }
        }
        return report;
    }
};

TEST(replay, is_exact_when_every_deviation_meets_its_site) {
    const program now{{"n1 -> n2 commit #1"}, "omit n1 -> n2 commit #1"};
    const auto stored = schedule_of("omit n1 -> n2 commit #1");
    const auto outcome = replay(stored, lost, now);
    EXPECT_EQ(outcome.fit, replay_fit::exact);
    EXPECT_EQ(outcome.replayed, stored);
    EXPECT_TRUE(outcome.edits.empty());
    EXPECT_EQ(outcome.report.verdict, verdict::violated);
    EXPECT_EQ(outcome.trials, 1U);
}

TEST(replay, of_a_schedule_without_deviations_is_exact) {
    const auto outcome = replay(schedule_of("n1 write x 1"), std::nullopt, program{});
    EXPECT_EQ(outcome.fit, replay_fit::exact);
    EXPECT_EQ(outcome.trials, 1U);
}

TEST(replay, of_a_fixed_bug_is_exact_and_holds) {
    const program now{{"n1 -> n2 commit #1"}, "nothing"};
    const auto outcome = replay(schedule_of("omit n1 -> n2 commit #1"), lost, now);
    EXPECT_EQ(outcome.fit, replay_fit::exact);
    EXPECT_EQ(outcome.report.verdict, verdict::holds);
}

TEST(replay, moves_a_deviation_to_the_nearest_ordinal_that_exists) {
    const program now{{"n1 -> n2 commit #1", "n1 -> n2 commit #2", "n1 -> n2 prepare #4"},
                      "omit n1 -> n2 commit #2"};
    const auto outcome = replay(schedule_of("omit n1 -> n2 commit #4"), lost, now);
    EXPECT_EQ(outcome.fit, replay_fit::repaired);
    EXPECT_EQ(outcome.replayed, schedule_of("omit n1 -> n2 commit #2"));
    EXPECT_EQ(outcome.edits, std::vector<std::string>{
                                 "moved omit n1 -> n2 commit #4 to #2 (no fourth one any more)"});
    EXPECT_EQ(outcome.report.verdict, verdict::violated);
    EXPECT_EQ(outcome.trials, 2U);
}

TEST(replay, prefers_the_smaller_of_two_equally_near_ordinals) {
    const program now{{"a #13", "a #11"}, ""};
    EXPECT_EQ(replay(schedule_of("omit a #12"), std::nullopt, now).edits,
              std::vector<std::string>{"moved omit a #12 to #11 (no 12th one any more)"});
    const program later{{"a #25", "a #19"}, ""};
    EXPECT_EQ(replay(schedule_of("omit a #22"), std::nullopt, later).edits,
              std::vector<std::string>{"moved omit a #22 to #19 (no 22nd one any more)"});
}

TEST(replay, does_not_move_a_deviation_to_an_occupied_site) {
    const program now{{"a #1", "a #2"}, ""};
    const auto outcome = replay(schedule_of("omit a #2\nomit a #3 by 2s"), std::nullopt, now);
    EXPECT_EQ(outcome.replayed, schedule_of("omit a #2\nomit a #1 by 2s"));
    EXPECT_EQ(outcome.edits,
              std::vector<std::string>{"moved omit a #3 by 2s to #1 (no third one any more)"});
}

TEST(replay, drops_a_deviation_whose_site_does_not_exist) {
    const program now{{"n1 -> n2 commit #1"}, "omit n1 -> n2 commit #1"};
    const auto outcome = replay(
        schedule_of("crash n2 at receive n1 -> n2 prepare #1\nomit n1 -> n2 commit #1"), lost, now);
    EXPECT_EQ(outcome.fit, replay_fit::repaired);
    EXPECT_EQ(outcome.replayed, schedule_of("omit n1 -> n2 commit #1"));
    EXPECT_EQ(outcome.edits,
              std::vector<std::string>{
                  "left out crash n2 at receive n1 -> n2 prepare #1 (site not met)"});
}

TEST(replay, drops_a_deviation_when_moving_it_does_not_help) {
    struct : program {
        trial_report operator()(const schedule& candidate) const {
            auto report = program::operator()(candidate);
            const bool fails = candidate.deviations.size() == 1 && report.met[0];
            report.verdict = fails ? verdict::violated : verdict::holds;
            report.violation = fails ? std::optional{lost} : std::nullopt;
            return report;
        }
    } now;
    now.sites = {"a #1", "b #1"};
    const auto outcome = replay(schedule_of("omit a #2\nomit b #1"), lost, now);
    EXPECT_EQ(outcome.fit, replay_fit::repaired);
    EXPECT_EQ(outcome.edits, std::vector<std::string>{"left out omit a #2 (site not met)"});
    EXPECT_EQ(outcome.trials, 3U);
}

TEST(replay, finds_a_message_type_under_its_new_name) {
    const program now{{"n1 -> n2 prepare #1", "n1 -> n2 decide #1", "n1 -> n3 decide #1"},
                      "omit n1 -> n3 decide #1"};
    const auto stored = schedule_of("omit n1 -> n2 commit #1\nomit n1 -> n3 commit #2");
    const auto outcome = replay(stored, lost, now);
    EXPECT_EQ(outcome.fit, replay_fit::repaired);
    EXPECT_EQ(outcome.replayed, schedule_of("omit n1 -> n2 decide #1\nomit n1 -> n3 decide #1"));
    EXPECT_EQ(outcome.edits,
              (std::vector<std::string>{
                  "took omit n1 -> n2 commit #1 to be about n1 -> n2 decide #1 (another name)",
                  "took omit n1 -> n3 commit #2 to be about n1 -> n3 decide #1 (another name)"}));
    // Without a failure to reproduce, a renaming cannot be verified.
    EXPECT_EQ(replay(stored, std::nullopt, now).fit, replay_fit::stale);
}

TEST(replay, is_stale_when_no_repair_reproduces_the_failure) {
    const program now{{"a #1", "b #1"}, "nothing"};
    const auto stored = schedule_of("omit a #2\nomit b #1\nomit c #1");
    const auto outcome = replay(stored, lost, now);
    EXPECT_EQ(outcome.fit, replay_fit::stale);
    EXPECT_EQ(outcome.replayed, stored);
    EXPECT_EQ(outcome.edits, (std::vector<std::string>{"no repair for omit a #2 (site not met)",
                                                       "no repair for omit c #1 (site not met)"}));
    EXPECT_EQ(outcome.report.met, (std::vector<bool>{false, true, false}));
}

TEST(replay, a_different_failure_is_not_a_reproduction) {
    const program now{{"a #1"}, "omit a #1"};
    EXPECT_EQ(replay(schedule_of("omit a #2"), lost, now).fit, replay_fit::repaired);
    EXPECT_EQ(replay(schedule_of("omit a #2"), violation{"atomic", "hang", ""}, now).fit,
              replay_fit::stale);
}

TEST(replay, without_an_expected_failure_at_least_one_deviation_must_remain) {
    const program now{{"a #1"}, ""};
    EXPECT_EQ(replay(schedule_of("omit b #1"), std::nullopt, now).fit, replay_fit::stale);
    EXPECT_EQ(replay(schedule_of("omit b #1\nomit a #1"), std::nullopt, now).fit,
              replay_fit::repaired);
}

TEST(replay, prefers_one_edit_that_fixes_two_deviations) {
    // Omitting a #1 prevents b; moving a's deviation away brings b's sites back.
    const auto now = [](const schedule& candidate) {
        trial_report report;
        std::set<std::string> carried;
        for (const auto& each : candidate.deviations) {
            carried.insert(each.site.text());
        }
        report.sites = {"a #1"};
        const bool quiet = carried.contains("a #3");
        for (const auto* label : {"b #1", "c #1"}) {
            if (!quiet) {
                report.sites.push_back(label);
            }
        }
        for (const auto& each : candidate.deviations) {
            report.met.push_back(report.sites.contains(each.site.text()));
        }
        return report;
    };
    const auto outcome = replay(schedule_of("omit b #1\nomit c #1\nomit a #3"), std::nullopt, now);
    EXPECT_EQ(outcome.fit, replay_fit::repaired);
    EXPECT_EQ(outcome.replayed, schedule_of("omit b #1\nomit c #1\nomit a #1"));
    EXPECT_EQ(outcome.edits.size(), 1U);
}

/// A program that fails only under exactly these deviations, and whose trace has changed since the
/// failure was stored.
struct edited_program {
    label_list sites;
    schedule failing;
    mutable std::size_t trials = 0;

    trial_report operator()(const schedule& tried) const {
        ++trials;
        trial_report report;
        report.sites = sites;
        report.trace_hash = 2;
        for (const auto& each : tried.deviations)
            report.met.push_back(sites.contains(each.site.text()));
        if (tried == failing) {
            report.verdict = verdict::violated;
            report.violation = lost;
        }
        return report;
    }
};
const partita::replay_options stored_with_another_trace{.trace_hash = 1};

/// Each stem with the ordinals 1 to `count`.
label_list numbered(std::initializer_list<std::string> stems, int count) {
    label_list sites;
    for (const auto& stem : stems) {
        for (int ordinal = 1; ordinal <= count; ++ordinal)
            sites.push_back(stem + " #" + std::to_string(ordinal));
    }
    return sites;
}

TEST(replay, finds_the_failure_at_a_neighbouring_ordinal_when_the_trace_has_changed) {
    const edited_program now{numbered({"n1 -> n2 copy"}, 2), schedule_of("omit n1 -> n2 copy #2")};
    const auto outcome =
        replay(schedule_of("omit n1 -> n2 copy #1"), lost, now, stored_with_another_trace);
    EXPECT_EQ(outcome.fit, replay_fit::repaired);
    EXPECT_EQ(outcome.replayed, now.failing);
    EXPECT_EQ(outcome.report.verdict, verdict::violated);
    EXPECT_EQ(outcome.edits, std::vector<std::string>{"moved omit n1 -> n2 copy #1 to #2 (no "
                                                      "failure as stored)"});
}

TEST(replay, finds_all_deviations_that_were_shifted) {
    struct edit {
        std::string stored;
        std::string now;
    };
    const std::vector<edit> edits{
        {"omit a #1\nomit b #1", "omit a #2\nomit b #2"},
        {"omit a #1\nomit b #1", "omit a #3\nomit b #2"},
        {"omit a #1\nomit b #4", "omit a #2\nomit b #3"},
        {"omit a #1\nomit a #2", "omit a #2\nomit a #3"},
        {"omit a #1\nomit b #1\nomit c #1", "omit a #3\nomit b #3\nomit c #3"},
        {"omit a #1\nomit b #1\nomit c #1", "omit a #2\nomit b #1\nomit c #3"},
        {"omit a #7\nomit b #2", "omit a #6\nomit b #1"},
        {"crash n2 at receive a #1 for 1s\nomit b #1",
         "crash n2 at receive a #2 for 1s\nomit b #2"},
        {"hold a #1 until b #1", "hold a #2 until b #1"},
        {"hold a #1 until b #1", "hold a #1 until b #3"},
        {"hold a #1 until b #2", "hold a #2 until b #3"},
    };
    for (const auto& [stored, failing] : edits) {
        const edited_program now{numbered({"a", "b", "c", "n2 at receive a"}, 6),
                                 schedule_of(failing)};
        const auto outcome =
            replay(schedule_of(stored), lost, std::cref(now), stored_with_another_trace);
        EXPECT_EQ(outcome.fit, replay_fit::repaired) << failing;
        EXPECT_EQ(to_text(outcome.replayed), to_text(now.failing));
        EXPECT_LE(now.trials, 100U) << failing;
    }
}

TEST(replay, names_the_message_that_an_argument_was_moved_to) {
    const edited_program now{numbered({"a", "b"}, 2), schedule_of("hold a #1 until b #2")};
    EXPECT_EQ(
        replay(schedule_of("hold a #1 until b #1"), lost, now, stored_with_another_trace).edits,
        std::vector<std::string>{"moved hold a #1 until b #1 to hold a #1 until b #2 (no "
                                 "failure as stored)"});
}

TEST(replay, of_a_fixed_bug_reports_the_number_of_neighbours_tried) {
    const edited_program now{numbered({"a"}, 3), schedule_of("nothing else #1")};
    const auto outcome = replay(schedule_of("omit a #1"), lost, now, stored_with_another_trace);
    EXPECT_EQ(outcome.fit, replay_fit::exact);
    EXPECT_EQ(outcome.report.verdict, verdict::holds);
    EXPECT_EQ(outcome.replayed, schedule_of("omit a #1"));
    EXPECT_EQ(outcome.neighbours, 2U);
    EXPECT_EQ(outcome.trials, 4U) << "one found that there is no a #4";
}

TEST(replay, tries_no_neighbours_without_a_change_or_a_failure_to_reproduce) {
    const edited_program now{numbered({"a"}, 2), schedule_of("omit a #2")};
    const auto stored = schedule_of("omit a #1");
    EXPECT_EQ(replay(stored, lost, now, {.trace_hash = 2}).trials, 1U) << "the same trace";
    EXPECT_EQ(replay(stored, lost, now).trials, 1U) << "an unknown trace";
    EXPECT_EQ(replay(stored, std::nullopt, now, stored_with_another_trace).trials, 1U);
}

TEST(replay, tries_a_bounded_number_of_neighbours) {
    const edited_program now{numbered({"a", "b", "c"}, 50), schedule_of("nothing else #1")};
    const auto stored = schedule_of("omit a #20\nomit b #20\nomit c #20");
    const auto outcome = replay(stored, lost, now, stored_with_another_trace);
    EXPECT_EQ(outcome.fit, replay_fit::exact);
    EXPECT_EQ(outcome.neighbours, 100U);
    EXPECT_EQ(outcome.trials, 101U);
}

TEST(replay, stops_at_its_trial_bound_and_reports_it) {
    const program now{{"a #1"}, "nothing"};
    const auto outcome = replay(schedule_of("omit a #2\nomit b #1\nomit c #1"), lost,
                                std::cref(now), {.trials_max = 2});
    EXPECT_EQ(outcome.fit, replay_fit::stale);
    EXPECT_EQ(outcome.trials, 2U);
    EXPECT_EQ(outcome.edits.back(), "gave up after 2 trials");
    EXPECT_EQ(now.tried.size(), 2U);
}

TEST(replay, many_missing_deviations_are_repaired_in_few_trials) {
    std::string lines = "omit z #1\n";
    program now{{"z #1"}, "omit z #1"};
    for (int index = 0; index < 40; ++index) {
        lines += "omit gone" + std::to_string(index) + " #1\n";
    }
    const auto outcome = replay(schedule_of(lines), lost, now, {.trials_max = 60});
    EXPECT_EQ(outcome.fit, replay_fit::repaired);
    EXPECT_EQ(outcome.replayed, schedule_of("omit z #1"));
    EXPECT_EQ(outcome.edits.size(), 40U);
}

TEST(replay, fits_have_names) {
    EXPECT_EQ(to_text(replay_fit::exact), "exact");
    EXPECT_EQ(to_text(replay_fit::repaired), "repaired");
    EXPECT_EQ(to_text(replay_fit::stale), "stale");
}

TEST(trial, verdicts_have_names_and_failures_are_equal_by_property_and_kind) {
    EXPECT_EQ(to_text(verdict::holds), "holds");
    EXPECT_EQ(to_text(verdict::violated), "violated");
    EXPECT_EQ(to_text(verdict::inconclusive), "inconclusive");
    EXPECT_TRUE(same_failure(lost, {"atomic", "ok but not delivered", "n3 has nothing"}));
    EXPECT_FALSE(same_failure(lost, {"atomic", "hang", "n2 has nothing"}));
    EXPECT_FALSE(same_failure(lost, {"durable", "ok but not delivered", "n2 has nothing"}));
}

RC_GTEST_PROP(replay, a_repaired_schedule_replays_exactly_and_no_schedule_is_tried_twice, ()) {
    program now;
    for (const auto* stem : {"a", "b", "c"}) {
        const auto count = *rc::gen::inRange(0, 4);
        for (int ordinal = 1; ordinal <= count; ++ordinal) {
            now.sites.push_back(stem + std::string(" #") + std::to_string(ordinal));
        }
    }
    schedule stored;
    const auto label = rc::gen::apply(
        [](const std::string& stem, int ordinal) {
            return partita::site_label(stem + " #" + std::to_string(ordinal));
        },
        rc::gen::element<std::string>("a", "b", "c"), rc::gen::inRange(1, 6));
    for (const auto& site : *rc::gen::unique<std::vector<partita::site_label>>(label)) {
        stored.deviations.push_back({"omit", site, {}});
    }
    now.culprit = *rc::gen::element<std::string>("omit a #1", "omit b #2", "omit c #3");
    const auto expected = *rc::gen::element(std::optional<violation>{}, std::optional{lost});
    const auto outcome = replay(stored, expected, std::cref(now));
    RC_LOG() << to_text(stored) << to_text(outcome.replayed);
    RC_ASSERT(std::set<std::string>(now.tried.begin(), now.tried.end()).size() == now.tried.size());
    RC_ASSERT(outcome.trials == now.tried.size());
    RC_ASSERT((outcome.fit == replay_fit::exact) == outcome.edits.empty());
    const bool all_met = std::ranges::count(outcome.report.met, false) == 0;
    RC_ASSERT(all_met == (outcome.fit != replay_fit::stale));
    if (outcome.fit == replay_fit::repaired) {
        RC_ASSERT(replay(outcome.replayed, expected, program{now}).fit == replay_fit::exact);
        RC_ASSERT(!expected ||
                  (outcome.report.violation && same_failure(*outcome.report.violation, lost)));
        RC_ASSERT(outcome.replayed.steps == stored.steps);
    }
}

}  // namespace replay_test
