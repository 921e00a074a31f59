#include <partita/studies/overlay_study.hpp>

#include <gtest/gtest.h>

namespace overlay_study_test {

using namespace partita;

overlay_study study_of(std::size_t nodes, overlay_kind kind) {
    return overlay_study(
        {.nodes = nodes, .overlay = [kind](const peer_spec& self, std::uint64_t incarnation) {
             return make_overlay({.kind = kind}, self, incarnation);
         }});
}

/// Returns the number of hops to the root, through the nodes that forwarded the message.
std::size_t depth_of(const std::vector<view_graph::place>& parents, view_graph::place node) {
    std::size_t steps = 0;
    while (parents[node] != node && steps <= parents.size()) {
        node = parents[node];
        ++steps;
    }
    return steps;
}

TEST(overlay_study, measures_the_tree_that_broadcasts_build) {
    constexpr std::size_t nodes = 200;
    overlay_study study = study_of(nodes, overlay_kind::hyparview);
    study.join_all();
    study.run(10);
    const view_graph views = study.views();
    const std::size_t spare = views.edges() / 2 - (nodes - 1);

    const auto first = study.broadcast(3);
    EXPECT_EQ(first.delivered, nodes);
    EXPECT_EQ(first.messages, nodes - 1 + 2 * spare);
    EXPECT_EQ(first.refused, 2 * spare);
    const auto second = study.broadcast(3);
    EXPECT_EQ(second.delivered, nodes);
    EXPECT_EQ(second.messages, nodes - 1);
    EXPECT_EQ(second.announced, 2 * spare);

    std::size_t deepest = 0;
    for (view_graph::place each = 0; each < nodes; ++each) {
        const view_graph::place parent = second.parents[each];
        ASSERT_LT(parent, nodes) << each;
        const auto& near = views.view(each);
        EXPECT_TRUE(each == 3 || std::count(near.begin(), near.end(), parent) == 1) << each;
        deepest = std::max(deepest, depth_of(second.parents, each));
    }
    EXPECT_EQ(deepest, second.hops);
    EXPECT_EQ(first.parents, second.parents);
}

TEST(overlay_study, measures_delivery_before_and_after_tree_repair) {
    overlay_study study = study_of(200, overlay_kind::hyparview);
    study.join_all();
    study.run(10);
    for (view_graph::place root = 0; root < 10; ++root) (void)study.broadcast(root);
    study.crash_some(60);
    view_graph::place from = 0;
    while (study.nodes().find(study.names()[from]) == nullptr) ++from;
    EXPECT_EQ(study.up(), 140U);
    EXPECT_LT(study.broadcast(from, std::chrono::milliseconds(20)).delivered, 140U);
    EXPECT_EQ(study.broadcast(from).delivered, 140U);
}

TEST(overlay_study, measures_one_message_per_node_in_a_full_mesh) {
    overlay_study study = study_of(10, overlay_kind::full_mesh);
    study.join_all();
    study.run(3);
    const auto result = study.broadcast(4);
    EXPECT_EQ(result.messages, 9U);
    EXPECT_EQ(result.hops, 1U);
    EXPECT_EQ(result.parents, std::vector<view_graph::place>(10, 4));
}

}  // namespace overlay_study_test
