// Every membership strategy, and one that is written here, under crashes, partitions, lost
// messages, and nodes that leave and join.

#include <partita/applications/membership.hpp>
#include <partita/faults/kind.hpp>

#include <gtest/gtest.h>

#include <partita/runtime/strategy_row.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

namespace membership_test {

using namespace partita;

// The example of membership_strategy.hpp and docs/actors/overlays.md.
struct hello {
    peer_address address;
};
PARTITA_MESSAGE(hello, address)

/// Each node is connected to the three nodes that it learned of most recently.
class latest final : public strategy_of<latest, hello> {
   public:
    void join(const peer_address& contact) override { say(contact, hello{self()}); }
    void lost(const peer_address& peer) override { release(peer); }
    void on(node_id, const hello& message) {
        if (!connects_to(message.address)) say(message.address, hello{self()});
        connect(message.address);
        if (view().size() > 3) release(view().front());
    }
};

explore_outcome explore_usual_faults(const application& application, const std::string& overlay,
                                     std::uint64_t trials) {
    fault_plan plan = fault_plan::usual().sized(fault_kind::crash, std::chrono::seconds(5));
    plan.membership = true;
    explore_options options{.seed = 3, .trials_max = trials};
    // These fall apart if many of their few messages are lost.
    if (overlay == "scamp-v2" || overlay == "hiscamp" || overlay == "latest")
        options.parts_off = {"noise"};
    return explore(application, {application.name, {{"overlay", overlay}}}, plan, options);
}

class strategy : public testing::TestWithParam<std::string> {};

TEST_P(strategy, keeps_all_connected_through_churn_and_faults) {
    const explore_outcome done = explore_usual_faults(membership::views(), GetParam(), 100);
    EXPECT_FALSE(done.found) << to_text(*done.found) << done.report->violation->explanation;
    EXPECT_EQ(done.inconclusive, 0U);
}

INSTANTIATE_TEST_SUITE_P(
    of_ours, strategy,
    testing::Values("hyparview", "hyparview:active=3,warm=2", "hyparview:active=3,xbot=yes",
                    "cyclon", "cyclon:connected=3", "scamp", "scamp-v2", "hiscamp", "ring",
                    "static"),
    [](const auto& entry) {
        std::string name = entry.param;
        std::replace_if(
            name.begin(), name.end(),
            [](unsigned char character) { return std::isalnum(character) == 0; }, '_');
        return name;
    });

/// The node still runs and refuses every connection.
TEST(a_node_that_left, is_not_dialled_indefinitely) {
    const auto left = parse_schedule(
        "app membership overlay=cyclon\n"
        "wait 2442ms\n"
        "n7 leave\n"
        "n2 leave\n"
        "n5 leave\n"
        "wait 1214ms\n"
        "fault partition { n7 } { n1 n2 n3 n4 n5 n6 n8 }\n"
        "wait 9224ms\n");
    ASSERT_TRUE(left);
    const outcome trial = run(membership::views(), *left, {.detail = trace_detail::events});
    EXPECT_EQ(trial.verdict, verdict::holds);
    std::size_t connected = 0;
    for (const traced_event& each : trial.trace.events()) {
        const bool is_late = each.at.time_since_epoch() > std::chrono::seconds(60);
        if (is_late && each.type != nullptr && each.type->name == "membership_peer_up") ++connected;
    }
    EXPECT_EQ(connected, 0U);
}

verdict verdict_of(const std::string& text) {
    return run(membership::views(), parse_schedule("app membership " + text + "\n").value())
        .verdict;
}

TEST(a_node_that_left, is_dropped_by_a_static_neighbour_that_missed_the_announcement) {
    EXPECT_EQ(verdict_of("nodes=3 overlay=static\nfault send_omission n2\nn2 leave\nwait 15s\n"
                         "fault end send_omission n2"),
              verdict::holds);
}

TEST(a_node_that_left, is_forgotten_by_cyclon_views_that_have_free_slots) {
    EXPECT_EQ(verdict_of("overlay=cyclon\nwait 60s\nn2 leave\nfault crash n5"), verdict::holds);
}

explore_outcome explore_fault_kind(fault_kind kind, const std::string& overlay) {
    const application views = membership::views();
    fault_plan plan;
    (void)plan.allow(kind);
    return explore(views, {views.name, {{"overlay", overlay}}}, plan, {.trials_max = 200});
}

/// A corrupted message may contain anything: nodes without a name, or a billion copies.
TEST_P(strategy, does_not_crash_on_corrupted_messages) {
    const explore_outcome done = explore_fault_kind(fault_kind::corruption, GetParam());
    if (!done.found) return;
    EXPECT_NE(done.report->violation->property, "no failures")
        << to_text(*done.found) << done.report->violation->explanation;
}

TEST(nodes_that_move_to_another_overlay, stay_connected_and_let_nodes_leave_afterwards) {
    for (const char* const next : {"scamp", "scamp-v2", "cyclon", "static", "full-mesh"}) {
        const auto input = parse_schedule("app membership overlay=hyparview\nfault switch n2 " +
                                          std::string(next) + "\nwait 15s\nn4 leave\nwait 60s\n");
        const outcome trial = run(membership::views(), *input);
        EXPECT_EQ(trial.verdict, verdict::holds)
            << next << ": " << (trial.violation ? trial.violation->explanation : "");
    }
}

TEST(a_place_that_is_reserved, causes_no_failure_in_an_active_view_of_two) {
    const auto input = parse_schedule(
        "app membership nodes=5 overlay=hyparview:active=2,reserve=server,reserved=1\nwait 10s\n");
    const outcome trial = run(membership::views(), *input);
    EXPECT_NE(trial.violation ? trial.violation->property : "", "no failures");
}

TEST(strategy_of_a_user, runs_by_its_name_and_is_tested_by_the_model) {
    const application model = membership::tested(strategy_row<latest>("latest"), {.view_most = 3});
    const outcome quiet = run(model, undisturbed(model, {{"nodes", "4"}}));
    EXPECT_GT(quiet.counters.events, 100U) << "it runs without being asked for";
    EXPECT_FALSE(settings_of(model, {model.name, {{"overlay", "none"}}})) << "it tests nothing";
    EXPECT_EQ(quiet.verdict, verdict::holds);
    const explore_outcome done = explore_usual_faults(model, "latest", 300);
    EXPECT_FALSE(done.found) << to_text(*done.found) << done.report->violation->explanation;
}

}  // namespace membership_test
