// Who sees whom, as `partita members --graph` tells it.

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
    std::vector<node_id> made;
    for (std::string each; in >> each;) made.emplace_back(each);
    return made;
}

/// Nodes that are connected with those behind them, and know all of these as members.
cluster_view view(const std::vector<std::pair<std::string, std::string>>& connected,
                  const std::string& members, const std::string& silent = {}) {
    cluster_view made;
    for (const auto& [node, others] : connected)
        made.views.push_back({node_id(node), node + ":1", true, nodes(members), nodes(others), {}});
    made.silent = nodes(silent);
    return made;
}

std::vector<std::string> wrong_with(const cluster_view& seen) {
    std::vector<std::string> lines;
    for (const cli::graph_finding& each : findings_in(seen)) lines.push_back(each.explanation);
    return lines;
}

TEST(member_graph, nothing_is_wrong_where_each_reaches_each) {
    const cluster_view mesh = view({{"a", "b c"}, {"b", "a c"}, {"c", "a b"}}, "a b c");
    EXPECT_THAT(wrong_with(mesh), IsEmpty());
    EXPECT_EQ(graph_text(mesh), "a: b c\nb: a c\nc: a b\n");
    // Over others is enough, and one node is a cluster.
    EXPECT_THAT(wrong_with(view({{"a", "b"}, {"b", "a c"}, {"c", "b"}}, "a b c")), IsEmpty());
    EXPECT_THAT(wrong_with(view({{"a", ""}}, "a")), IsEmpty());
}

TEST(member_graph, names_who_is_isolated_apart_or_silent) {
    EXPECT_THAT(wrong_with(view({{"a", "b"}, {"b", "a"}, {"c", ""}}, "a b c")),
                ElementsAre("c is isolated: it has no connections"));
    EXPECT_THAT(
        wrong_with(view({{"a", "b"}, {"b", "a"}, {"c", "d"}, {"d", "c"}}, "a b c d")),
        ElementsAre("connected only to each other: a b", "connected only to each other: c d"));
    const cluster_view down = view({{"a", "b c"}, {"b", "a"}}, "a b c", "c");
    EXPECT_THAT(wrong_with(down), ElementsAre("c does not answer but is known to a b"));
    // An existing connection is shown even if its other end does not answer.
    EXPECT_EQ(graph_text(down), "a: b c\nb: a\nc: (does not answer)\n");
}

TEST(member_graph, tells_each_one_sided_pair_once_where_there_are_most) {
    // First no node can dial d; then d can dial no node.
    EXPECT_THAT(wrong_with(view({{"a", "b"}, {"b", "a"}, {"d", "a b"}}, "a b d")),
                ElementsAre("d sees a b, but not the reverse"));
    EXPECT_THAT(wrong_with(view({{"a", "b d"}, {"b", "a d"}, {"d", ""}}, "a b d")),
                ElementsAre("d is seen by a b, but not the reverse"));
}

TEST(member_graph, names_who_runs_and_is_no_member) {
    cluster_view removed = view({{"a", "b"}, {"b", "a"}}, "a b");
    removed.views[0].members = nodes("a");
    EXPECT_THAT(wrong_with(removed), ElementsAre("b is running but is not in the view of a"));
    removed.views[0].knows_all = false;  // a few neighbours are all that it is to know
    EXPECT_THAT(wrong_with(removed), IsEmpty());
}

TEST(member_graph, what_further_nodes_say_is_added) {
    cluster_view seen = view({{"a", "b"}, {"b", "a"}}, "a b c", "c");
    merge(seen, view({{"c", "a"}, {"a", "b"}}, "a b c", "b"));
    EXPECT_EQ(graph_text(seen), "a: b\nb: a\nc: a\n");
    EXPECT_THAT(seen.silent, IsEmpty());
}

TEST(member_graph, a_large_mesh_is_short) {
    cluster_view seen;
    std::vector<node_id> all;
    for (int number = 1; number <= 40; ++number) all.emplace_back("n" + std::to_string(number));
    for (const node_id each : all) seen.views.push_back({each, "", true, all, all, {}});
    std::erase(seen.views[0].connected, all[2]);
    const std::string text = graph_text(seen);
    EXPECT_EQ(text.substr(0, text.find("n3")), "n1: all others but ");
    EXPECT_NE(text.find("\nn2: all 39 others\n"), std::string::npos) << text;
}

TEST(member_graph, is_drawn_by_graphviz_and_read_by_machines) {
    const cluster_view seen = view({{"a", "b"}, {"b", "a"}, {"d", "a"}}, "a b d e", "e");
    EXPECT_EQ(graph_dot(seen),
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
