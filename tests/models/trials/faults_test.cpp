#include <gtest/gtest.h>

#include <partita/faults/kind.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/explore.hpp>

#include <relay_application.hpp>

namespace faults_test {

using namespace partita;
using namespace partita::test;
using stored_list = std::vector<std::pair<std::int64_t, std::int64_t>>;

/// Runs these lines over the relay; every deviation must meet its site.
outcome run_lines(const std::string& lines, const std::string& parameters = "") {
    const application app = relay_application();
    outcome observed = run(app, schedule_of("app relay " + parameters + "\n" + lines));
    EXPECT_NE(observed.verdict, verdict::inconclusive)
        << (observed.violation ? observed.violation->explanation : "");
    for (const bool met : observed.met) EXPECT_TRUE(met) << lines;
    return observed;
}
std::string answers(const outcome& trial) {
    std::string all;
    for (const operation& each : trial.history)
        all += (all.empty() ? "" : "; ") + to_text(each.response);
    return all;
}

TEST(faults, nothing_happens_in_the_undisturbed_run) {
    const outcome observed = run_lines("n1 put 7");
    EXPECT_EQ(answers(observed), "ok 7");
    EXPECT_EQ(stored_at(observed), (stored_list{{7, 1}}));
    EXPECT_EQ(
        observed.sites,
        (label_list{"n1 at command #1", "n2 at command #1", "n1 at send n1 -> n2 put #1",
                    "n1 -> n2 put #1", "n1 after n1 at command #1", "n2 after n1 at command #1",
                    "n2 at receive n1 -> n2 put #1", "n2 at send n2 -> n1 stored #1",
                    "n2 -> n1 stored #1", "n1 after n1 -> n2 put #1", "n2 after n1 -> n2 put #1",
                    "n1 at receive n2 -> n1 stored #1", "n1 after n2 -> n1 stored #1",
                    "n2 after n2 -> n1 stored #1", "n1 at end #1", "n2 at end #1"}));
}

TEST(faults, windows_of_omission_drop_the_matching_messages) {
    EXPECT_EQ(stored_at(run_lines(
                  "fault send_omission n1\nn1 tell 1\nfault end send_omission n1\nn1 tell 2")),
              (stored_list{{2, 1}}));
    EXPECT_EQ(stored_at(run_lines("fault receive_omission n2\nn1 tell 1\nwait 1s")),
              (stored_list{}));
    EXPECT_EQ(stored_at(run_lines("fault receive_omission n2 n3\nn1 tell 1", "nodes=3")),
              (stored_list{{1, 1}}));
    EXPECT_EQ(answers(run_lines("fault omission n1\nn1 put 1\nfault resolve_all\nn1 put 2")),
              "unknown timeout; ok 2");
    EXPECT_EQ(answers(run_lines("fault send_omission n2\nn1 put 1")), "unknown timeout");
}

TEST(faults, windows_of_delay_keep_lanes_in_order) {
    EXPECT_EQ(stored_at(run_lines(
                  "fault egress_delay n1 300ms\nn1 tell 1\nfault end egress_delay n1\nn1 tell 2")),
              (stored_list{{1, 301}, {2, 301}}));
    EXPECT_EQ(stored_at(run_lines("fault ingress_delay n2 300ms\nn1 tell 1\nwait 100ms\nfault end "
                                  "ingress_delay n2\nn1 tell 2")),
              (stored_list{{1, 301}, {2, 301}}));
    EXPECT_EQ(stored_at(run_lines("fault link_delay n1 n2 300ms\nn1 tell 1")),
              (stored_list{{1, 301}}));
    EXPECT_EQ(stored_at(run_lines("fault link_delay n1 n3 300ms\nn1 tell 1", "nodes=3")),
              (stored_list{{1, 1}}));
}

TEST(faults, windows_of_reordering_duplication_and_corruption) {
    std::string many = "fault reordering n1 10ms\n";
    for (int value = 1; value <= 9; ++value) many += "n1 tell " + std::to_string(value) + "\n";
    const auto arrivals = stored_at(run_lines(many));
    ASSERT_EQ(arrivals.size(), 9U);
    std::vector<std::int64_t> values;
    for (const auto& [value, when] : arrivals) {
        values.push_back(value);
        EXPECT_LE(when, 11);
    }
    EXPECT_FALSE(std::is_sorted(values.begin(), values.end()));
    EXPECT_EQ(stored_at(run_lines(
                  "fault duplication n1\nn1 tell 1\nfault end duplication n1\nn1 tell 2")),
              (stored_list{{1, 1}, {1, 1}, {2, 1}}));
    EXPECT_EQ(stored_at(run_lines(
                  "fault corruption n1 bit 3\nn1 tell 1\nfault end corruption n1\nn1 tell 2")),
              (stored_list{{9, 1}, {2, 1}}));
    EXPECT_NE(stored_at(run_lines("fault corruption n1\nn1 tell 1")), (stored_list{{1, 1}}));
}

TEST(faults, partitions_separate_groups_until_healed) {
    EXPECT_EQ(
        stored_at(run_lines("fault partition { n1 } { n2 }\nn1 tell 1\nfault heal\nn1 tell 2")),
        (stored_list{{2, 1}}));
    EXPECT_EQ(stored_at(run_lines("fault partition { n1 n2 } { n3 }\nn1 tell 1", "nodes=3")),
              (stored_list{{1, 1}}));
    EXPECT_EQ(stored_at(run_lines("fault partition { n1 } { n3 }\nn1 tell 1", "nodes=3")),
              (stored_list{{1, 1}}))
        << "n2 is in no group";
    EXPECT_EQ(
        answers(run_lines(
            "fault one_way { n2 } { n1 }\nn1 put 1\nfault end one_way { n2 } { n1 }\nn1 put 2")),
        "unknown timeout; ok 2");
    EXPECT_EQ(stored_at(run_lines("fault one_way { n2 } { n1 }\nn1 tell 1")),
              (stored_list{{1, 1}}));
}

TEST(faults, a_deviation_does_not_carry_a_message_through_a_partition) {
    for (const char* action : {"delay n1 -> n2 put #1 by 1s", "duplicate n1 -> n2 put #1",
                               "reorder n1 -> n2 put #1 by 1s", "corrupt n1 -> n2 put #1 bit 1"}) {
        EXPECT_TRUE(
            stored_at(run_lines(std::string("fault partition { n1 } { n2 }\nn1 tell 1\n") + action))
                .empty())
            << action;
    }
}

TEST(faults, nodes_crash_restart_pause_and_resume) {
    EXPECT_EQ(answers(run_lines("fault crash n2\nn1 put 1\nfault restart n2\nn1 put 2")),
              "unknown timeout; ok 2");
    EXPECT_EQ(answers(run_lines("fault crash n1\nn1 put 1\nfault resolve_all\nn1 put 2")),
              "unknown node down; ok 2");
    EXPECT_EQ(answers(run_lines("fault pause n2\nn1 put 1\nfault resume n2\nwait 1ms\nn1 put 2")),
              "unknown timeout; ok 2");
    EXPECT_EQ(answers(run_lines("fault pause n1\nn1 put 1\nfault resume n1\nn1 put 2")),
              "unknown node paused; ok 2");
}

TEST(faults, evidence_lists_crashed_and_down_nodes) {
    std::vector<node_id> crashed;
    std::vector<node_id> down;
    const application app = relay_application().always("looks", "", [&](const evidence& observed) {
        crashed = observed.crashed;
        down = observed.down;
        return std::optional<finding>{};
    });
    (void)run(app, schedule_of("app relay nodes=4\nfault crash n2\nfault restart n2\nfault crash "
                               "n3\nfault crash n2\nfault restart n2\nfault crash n4"));
    EXPECT_EQ(crashed, (std::vector{node_id("n2"), node_id("n3"), node_id("n4")}));
    EXPECT_EQ(down, (std::vector{node_id("n3"), node_id("n4")}));
}

TEST(faults, resolve_all_heals_or_crashes_the_isolated_nodes) {
    EXPECT_EQ(answers(run_lines("fault omission n2\nfault resolve_all_with_crash\nn1 put 1")),
              "unknown timeout");
    EXPECT_EQ(
        answers(run_lines(
            "fault partition { n1 n2 } { n3 }\nfault resolve_all_with_crash\nn3 put 1\nn1 put 2",
            "nodes=3")),
        "unknown node down; ok 2");
    EXPECT_EQ(answers(run_lines("fault partition { n1 } { n2 }\nfault pause n2\nfault crash "
                                "n2\nfault resolve_all\nn1 put 1")),
              "ok 1");
}

TEST(faults, the_settle_phase_ends_all_faults) {
    const outcome observed = run_lines("fault pause n2\nn1 tell 1\nwait 5s");
    EXPECT_EQ(stored_at(observed), (stored_list{{1, 5000}}));
}

TEST(faults, deviations_apply_to_single_messages) {
    const auto run_with = [](const std::string& action) {
        return run_lines("n1 put 7\nn1 tell 8\n" + action);
    };
    EXPECT_EQ(answers(run_with("omit n1 -> n2 put #1")), "unknown timeout; ok");
    EXPECT_EQ(answers(run_with("omit n2 -> n1 stored #1")), "unknown timeout; ok");
    EXPECT_EQ(stored_at(run_with("delay n1 -> n2 put #1 by 1500ms")),
              (stored_list{{7, 1501}, {8, 1501}}));
    EXPECT_EQ(stored_at(run_with("reorder n1 -> n2 put #1 by 1500ms")),
              (stored_list{{8, 1001}, {7, 1501}}));
    EXPECT_EQ(stored_at(run_with("duplicate n1 -> n2 put #1")),
              (stored_list{{7, 1}, {7, 1}, {8, 3}}));
    EXPECT_EQ(stored_at(run_with("corrupt n1 -> n2 put #1 bit 3")), (stored_list{{15, 1}, {8, 3}}));
    EXPECT_EQ(stored_at(run_with("rewrite n1 -> n2 put #1 as negative")),
              (stored_list{{-7, 1}, {8, 3}}));
}

TEST(faults, a_node_crashes_before_the_named_event) {
    const auto run_with = [](const std::string& action) {
        return run_lines("n1 put 7\nn1 put 8\n" + action);
    };
    EXPECT_EQ(stored_at(run_with("crash n2 at receive n1 -> n2 put #1")), (stored_list{}));
    const outcome sent = run_with("crash n2 at send n2 -> n1 stored #1 for 200ms");
    EXPECT_EQ(stored_at(sent), (stored_list{{7, 1}, {8, 1001}}));
    EXPECT_EQ(answers(sent), "unknown timeout; ok 8");
    EXPECT_EQ(answers(run_with("crash n1 at receive n2 -> n1 stored #1 for 1s")),
              "unknown node down; unknown node down");
    EXPECT_EQ(answers(run_with("crash n1 at send n1 -> n2 put #1")),
              "unknown node down; unknown node down");
}

TEST(faults, a_client_that_crashes_at_its_send_has_an_unknown_outcome) {
    EXPECT_EQ(answers(run_lines("n1 tell 7\ncrash n1 at send n1 -> n2 put #1")),
              "unknown node down");
}

TEST(faults, a_node_pauses_before_the_named_event) {
    EXPECT_EQ(
        stored_at(run_lines("n1 tell 7\nn1 tell 8\npause n2 at receive n1 -> n2 put #1 for 300ms")),
        (stored_list{{7, 301}, {8, 301}}));
    EXPECT_EQ(answers(run_lines("n1 put 7\npause n2 at send n2 -> n1 stored #1 for 2s")),
              "unknown timeout");
    EXPECT_EQ(answers(run_lines("n1 put 7\npause n2 at send n2 -> n1 stored #1 for 500ms")),
              "ok 7");
}

TEST(faults, a_node_is_isolated_starting_at_the_named_event) {
    EXPECT_EQ(
        answers(run_lines("n1 put 7\nn1 put 8\nisolate n2 at receive n1 -> n2 put #1 for 500ms")),
        "unknown timeout; ok 8");
    EXPECT_EQ(answers(run_lines("n1 put 7\nn1 put 8\nisolate n2 at receive n1 -> n2 put #1")),
              "unknown timeout; unknown timeout");
}

TEST(faults, the_application_can_define_custom_faults) {
    std::string injected;
    const auto strike = [&](node& here, const std::vector<std::string>& words,
                            bool ends) -> result<void> {
        injected += here.id().name() + (ends ? "-" : "+");
        if (words == std::vector<std::string>{"bad"})
            return fail(error_code::bad_input, "no such trick");
        return {};
    };
    const application app = relay_application()
                                .custom_fault({.usage = "nasty NODE [HOW]", .strike = strike})
                                .custom_fault({.usage = "flood", .strike = strike});
    const auto after = [&](const std::string& lines) {
        injected.clear();
        const outcome observed = run(app, schedule_of("app relay nodes=3\n" + lines));
        return injected +
               (observed.verdict == verdict::holds ? "" : " " + observed.violation->kind);
    };
    EXPECT_EQ(after("fault nasty n2\nfault end nasty n2"), "n2+n2-");
    EXPECT_EQ(after("fault flood"), "n1+n2+n3+n1-n2-n3-") << "ends with the steps";
    EXPECT_EQ(after("fault crash n1\nfault flood\nfault resolve_all\nn2 put 1"), "n2+n3+n2-n3-");
    for (const char* wrong :
         {"nasty n1 bad", "nasty", "nasty n1 a b", "nasty now", "nasty n9", "flood n1"}) {
        EXPECT_NE(after("fault " + std::string(wrong)).find("bad schedule"), std::string::npos)
            << wrong;
    }
}

TEST(faults, of_the_application_are_drawn_with_their_arguments) {
    const application app =
        relay_application()
            .custom_fault({.usage = "nasty NODE HOW",
                           .strike = [](node&, const auto&, bool) -> result<void> { return {}; },
                           .words = one_of({"a", "b"})})
            .always("is kind", "no node is nasty", [](const evidence& observed) {
                const auto& events = observed.trace.events();
                const bool nasty = std::any_of(events.begin(), events.end(), [](const auto& each) {
                    return each.kind == event_kind::fault;
                });
                return nasty ? std::optional<finding>({"nasty", ""}) : std::nullopt;
            });
    const explore_outcome observed =
        explore(app, {"relay", {}}, fault_plan::of(fault_kind::custom, 1), {.seed = 1});
    ASSERT_TRUE(observed.found);
    local_runner trials(app);
    const schedule smallest = shrink(*observed.found, trials).smallest;
    ASSERT_EQ(smallest.steps.size(), 1U) << to_text(smallest);
    const std::string text = to_text(smallest);
    const bool has_words = text.find("fault nasty n") != std::string::npos ||
                           text.find(" with nasty ") != std::string::npos;
    EXPECT_TRUE(has_words) << text;
}

TEST(faults, late_copies_arrive_after_messages_sent_in_the_meantime) {
    EXPECT_EQ(stored_at(run_lines("n1 tell 1\nwait 5ms\nn1 tell 2\n"
                                  "duplicate n1 -> n2 put #1 by 20ms")),
              (stored_list{{1, 1}, {2, 6}, {1, 21}}));
    EXPECT_EQ(stored_at(run_lines("fault late_copies n1 10ms\nn1 tell 1\nn1 tell 2")),
              (stored_list{{1, 1}, {2, 1}, {1, 11}, {2, 11}}));
}

TEST(faults, maximal_durations_do_not_overflow) {
    EXPECT_EQ(stored_at(run_lines("fault egress_delay n1 9223372036854775807ns\nn1 tell 1\nwait "
                                  "9223372036854775807ns\nwait 1s"))
                  .size(),
              1U);
}

}  // namespace faults_test
