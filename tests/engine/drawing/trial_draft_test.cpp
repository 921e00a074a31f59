#include <gmock/gmock.h>

#include <partita/applications/processes.hpp>
#include <partita/faults/kind.hpp>

#include "sample_trials.hpp"
#include "search/trial_draft.hpp"

namespace partita::detail::trial_draft_test {

using namespace std::chrono_literals;
using sample_trials::lines_of;
using testing::ElementsAre;

struct drafts : testing::Test {
    drafts() {
        plan.allow(fault_kind::disk).allow(fault_kind::freeze, 1);
        plan.tolerance = 1;
        plan.allows_full_stop = true;
    }

    bool add(fault_kind kind, const char* node, duration time, std::vector<node_id> others = {}) {
        return draft.add(
            {{time, node_step(kind, node_id(node)), 2s}, kind, node_id(node), std::move(others)});
    }
    bool kill(const char* node, duration time) { return add(fault_kind::kill, node, time); }

    const application app =
        process_cluster()
            .load({"a.cluster",
                   "app processes\nnode a: true\nnode b: true\nnode c: true\nready a: true\n"
                   "workload: kv\nadapter: true\n"})
            .value();
    const schedule first = undisturbed(app, {});
    fault_plan plan = fault_plan::of(fault_kind::kill);
    const explore_options options;
    const search_space space{{app, first.application, plan, options, first}};
    trial_draft draft{space};
};

TEST_F(drafts, a_fault_ends_before_the_next_begins) {
    EXPECT_TRUE(kill("n2", 3s));
    EXPECT_TRUE(kill("n1", 1s));
    EXPECT_FALSE(kill("n3", 4s));
    EXPECT_THAT(lines_of(draft.to_schedule()),
                ElementsAre("wait 1s", "fault kill n1", "wait 2s", "fault restart n1",
                            "fault kill n2", "wait 2s", "fault restart n2"));
}

TEST_F(drafts, a_kind_keeps_to_its_number) {
    EXPECT_TRUE(add(fault_kind::freeze, "n1", 1s));
    EXPECT_FALSE(add(fault_kind::freeze, "n1", 9s));
    EXPECT_FALSE(add(fault_kind::crash, "n1", 9s));
}

TEST_F(drafts, only_a_full_stop_may_exceed_the_tolerance) {
    EXPECT_FALSE(add(fault_kind::kill, "n1", 1s, {node_id("n2")}));
    EXPECT_TRUE(add(fault_kind::kill, "n1", 1s, {node_id("n2"), node_id("n3")}));
    plan.allows_full_stop = false;
    (void)draft.take_faults();
    EXPECT_FALSE(add(fault_kind::kill, "n1", 1s, {node_id("n2"), node_id("n3")}));
}

TEST_F(drafts, under_a_given_tolerance_a_node_is_faulty_until_it_is_ready) {
    plan.allows_full_stop = false;
    EXPECT_TRUE(kill("n1", 1s));
    EXPECT_FALSE(kill("n2", 9s));
    draft.work.steps.emplace(5s, space.offer.ready_step.value());
    EXPECT_FALSE(kill("n2", 5s));
    EXPECT_TRUE(kill("n2", 9s));
}

TEST_F(drafts, a_node_is_faulty_from_a_disk_error_until_it_restarts) {
    const deviation error{"fail", site_label("n1 at sync log #1"), {}};
    EXPECT_TRUE(draft.add({{1s, error, 0s}, fault_kind::disk, node_id("n1")}));
    EXPECT_FALSE(kill("n2", 9s));
    EXPECT_TRUE(kill("n1", 5s));
    EXPECT_TRUE(kill("n2", 9s));
}

TEST_F(drafts, a_step_ends_an_ambush_that_has_no_length) {
    const fault_form form{fault_kind::kill, "kill"};
    const deviation line = with_window({"kill", site_label("n1 at sync log #1"), {}}, {1s, 2s});
    drafted_fault ambush{{1s, line, 2s}, fault_kind::kill, node_id("n1")};
    ambush.ambush_form = &form;
    EXPECT_TRUE(draft.add(ambush));
    EXPECT_FALSE(kill("n2", 2s));
    EXPECT_THAT(lines_of(draft.to_schedule()),
                ElementsAre("wait 3s", "fault restart n1", "kill n1 at sync log #1 during 1s..2s"));
}

}  // namespace partita::detail::trial_draft_test
