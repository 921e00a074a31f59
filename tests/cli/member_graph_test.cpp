// The graph of connections that `partita members --graph` prints.

#include <cli/nodes/member_graph.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

namespace partita::test::member_graph_test {

using cli::cluster_view;
using testing::ElementsAre;
using testing::IsEmpty;

std::vector<node_id> nodes(const std::string& names) {
    std::istringstream in(names);
    std::vector<node_id> result;
    for (std::string each; in >> each;) result.emplace_back(each);
    return result;
}

/// Builds a view from pairs of a node and its connections. Every node knows all `members`.
cluster_view view(const std::vector<std::pair<std::string, std::string>>& connected,
                  const std::string& members, const std::string& silent = {}) {
    cluster_view result;
    for (const auto& [node, others] : connected)
        result.views.push_back(
            {node_id(node), node + ":1", true, nodes(members), nodes(others), {}});
    result.silent = nodes(silent);
    return result;
}

std::vector<std::string> problems_in(const cluster_view& cluster) {
    std::vector<std::string> lines;
    for (const cli::graph_finding& each : findings_in(cluster)) lines.push_back(each.explanation);
    return lines;
}

TEST(member_graph, reports_nothing_when_all_nodes_reach_each_other) {
    const cluster_view mesh = view({{"a", "b c"}, {"b", "a c"}, {"c", "a b"}}, "a b c");
    EXPECT_THAT(problems_in(mesh), IsEmpty());
    EXPECT_EQ(graph_text(mesh), "a: b c\nb: a c\nc: a b\n");
    // Indirect connections are enough, and a single node is a valid cluster.
    EXPECT_THAT(problems_in(view({{"a", "b"}, {"b", "a c"}, {"c", "b"}}, "a b c")), IsEmpty());
    EXPECT_THAT(problems_in(view({{"a", ""}}, "a")), IsEmpty());
}

TEST(member_graph, reports_isolated_split_and_silent_nodes) {
    EXPECT_THAT(problems_in(view({{"a", "b"}, {"b", "a"}, {"c", ""}}, "a b c")),
                ElementsAre("c is isolated: it has no connections"));
    EXPECT_THAT(
        problems_in(view({{"a", "b"}, {"b", "a"}, {"c", "d"}, {"d", "c"}}, "a b c d")),
        ElementsAre("connected only to each other: a b", "connected only to each other: c d"));
    const cluster_view down = view({{"a", "b c"}, {"b", "a"}}, "a b c", "c");
    EXPECT_THAT(problems_in(down), ElementsAre("c does not answer but is known to a b"));
    // An existing connection is shown even if its other end does not answer.
    EXPECT_EQ(graph_text(down), "a: b c\nb: a\nc: (does not answer)\n");
}

TEST(member_graph, groups_one_sided_connections_by_the_node_with_the_most) {
    // First no node can dial d; then d can dial no node.
    EXPECT_THAT(problems_in(view({{"a", "b"}, {"b", "a"}, {"d", "a b"}}, "a b d")),
                ElementsAre("d sees a b, but not the reverse"));
    EXPECT_THAT(problems_in(view({{"a", "b d"}, {"b", "a d"}, {"d", ""}}, "a b d")),
                ElementsAre("d is seen by a b, but not the reverse"));
}

TEST(member_graph, reports_running_nodes_that_are_not_members) {
    cluster_view removed = view({{"a", "b"}, {"b", "a"}}, "a b");
    removed.views[0].members = nodes("a");
    EXPECT_THAT(problems_in(removed), ElementsAre("b is running but is not in the view of a"));
    removed.views[0].knows_all = false;  // a partial view needs only a few neighbours
    EXPECT_THAT(problems_in(removed), IsEmpty());
}

TEST(member_graph, merges_the_views_of_more_nodes) {
    cluster_view cluster = view({{"a", "b"}, {"b", "a"}}, "a b c", "c");
    merge(cluster, view({{"c", "a"}, {"a", "b"}}, "a b c", "b"));
    EXPECT_EQ(graph_text(cluster), "a: b\nb: a\nc: a\n");
    EXPECT_THAT(cluster.silent, IsEmpty());
}

TEST(member_graph, abbreviates_a_large_mesh) {
    cluster_view cluster;
    std::vector<node_id> all;
    for (int number = 1; number <= 40; ++number) all.emplace_back("n" + std::to_string(number));
    for (const node_id each : all) cluster.views.push_back({each, "", true, all, all, {}});
    std::erase(cluster.views[0].connected, all[2]);
    const std::string text = graph_text(cluster);
    EXPECT_EQ(text.substr(0, text.find("n3")), "n1: all others but ");
    EXPECT_NE(text.find("\nn2: all 39 others\n"), std::string::npos) << text;
}

TEST(member_graph, exports_graphviz_and_json) {
    const cluster_view cluster = view({{"a", "b"}, {"b", "a"}, {"d", "a"}}, "a b d e", "e");
    EXPECT_EQ(graph_dot(cluster),
              "digraph members {\n"
              "  \"a\";\n"
              "  \"a\" -> \"b\" [dir=both];\n"
              "  \"b\";\n"
              "  \"d\";\n"
              "  \"d\" -> \"a\" [color=red];\n"
              "  \"e\" [style=dashed];\n"
              "}\n");
    const cluster_view one = view({{"a", ""}}, "a");
    EXPECT_EQ(graph_json(one, {{"silent", "e", "why"}}),
              R"({"nodes":[{"node":"a","address":"a:1","members":["a"],"connected":[]}],)"
              R"("silent":[],"findings":[{"kind":"silent","node":"e","explanation":"why"}]})");
}

}  // namespace partita::test::member_graph_test
