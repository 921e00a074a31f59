// The tables of papers at a small fraction of their size. This is too small for the papers' ranges,
// but the effect that each table shows is still visible.

#include <partita/studies/tables.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>

namespace tables_test {

using namespace partita;

/// Returns the measured values by row name. Of two rows with the same name, keeps the first.
std::map<std::string, double> table(std::string_view name, double scale = 0.03) {
    std::map<std::string, double> rows;
    const auto& all = published_tables();
    const auto found = std::find_if(all.begin(), all.end(),
                                    [&](const published_table& each) { return each.name == name; });
    if (found == all.end()) return rows;
    found->make({.scale = scale,
                 .row = [&](const study_row& each) { rows.emplace(each.what, each.ours); }});
    return rows;
}

void expect_within(double least, double most, const std::map<std::string, double>& rows,
                   const std::string& row_name) {
    const auto found = rows.find(row_name);
    ASSERT_NE(found, rows.end()) << row_name;
    EXPECT_GE(found->second, least) << row_name;
    EXPECT_LE(found->second, most) << row_name;
}

TEST(published_tables, plumtree_sends_each_node_one_message_once_the_tree_has_grown) {
    const auto rows = table("plumtree");
    expect_within(299, 299, rows, "second: N - 1 messages");
    expect_within(0, 0, rows, "  grafts and prunes");
    expect_within(3, 7, rows, "  hops to the last");
    expect_within(100, 100, rows, "any sender: delivered, %");
    expect_within(0, 0.02, rows, "  redundant messages a delivery");
}

TEST(published_tables, routes_lead_from_any_node_to_any_other) {
    const auto rows = table("routes");
    expect_within(100, 100, rows, "first calls: answered, %");
    expect_within(1, 300, rows, "  events for each call");
    expect_within(100, 100, rows, "after a fifth has crashed: answered, %");
}

TEST(published_tables, plumtree_churn_reaches_all_remaining_nodes) {
    const auto rows = table("plumtree-churn");
    expect_within(99.9, 100, rows, "delivered, %");
    expect_within(99, 100, rows, "delivered, %, the worst of them");
}

TEST(published_tables, xbot_finds_nearer_neighbours_and_keeps_their_number) {
    const auto rows = table("xbot");
    expect_within(20, 60, rows, "length of a link, % of one at random");
    expect_within(4.9, 5, rows, "neighbours, mean");
    expect_within(99, 100, rows, "links known to both ends, %");
    expect_within(100, 100, rows, "flood: delivered, %");
}

TEST(published_tables, gossip_over_cyclon_misses_few_until_half_crash) {
    const auto rows = table("cyclon-gossip");
    expect_within(96, 99.5, rows, "to 4 each: delivered, %");
    expect_within(99, 100, rows, "to 6 each: delivered, %");
    expect_within(50, 90, rows, "half crash, to 4 each: mean, %");
}

TEST(published_tables, gossip_over_scamp_reaches_all_nodes_when_sent_to_the_whole_view) {
    const auto rows = table("scamp-gossip");
    expect_within(0.6, 1.2, rows, "view, mean, c = 4: share of 5 ln n");
    expect_within(92, 99.5, rows, "to 4 each: delivered, %");
    expect_within(100, 100, rows, "to all of the view: delivered, %");
}

/// A random graph of degree five stays connected until three quarters of its nodes are removed.
TEST(published_tables, hyparview_stays_connected_until_most_nodes_are_removed) {
    const auto rows = table("hyparview");
    expect_within(95, 100, rows, "40 % gone, not noticed: reached, %");
    expect_within(65, 95, rows, "60 % gone, not noticed: reached, %");
    expect_within(0, 20, rows, "80 % gone, not noticed: reached, %");
}

TEST(published_tables, hyparview_heals_within_a_few_cycles) {
    const auto rows = table("hyparview-crashes");
    expect_within(99, 100, rows, "50 % crash: delivered, %");
    expect_within(0, 2, rows, "50 % crash: cycles until all get it");
    expect_within(0, 3, rows, "80 % crash: cycles until all get it");
}

}  // namespace tables_test
