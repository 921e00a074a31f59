#include "connections.hpp"

#include <gtest/gtest.h>

#include <vector>

#include <partita/runtime/overlay.hpp>
#include <small_world.hpp>

namespace connections_test {

using namespace partita;
using partita::detail::connection_table;
using partita::test::small_world;
using places = std::vector<connection_table::host_index>;
using pairs = std::vector<connection_table::pair>;

void connect(connection_table& table, std::uint32_t one, std::uint32_t other) {
    EXPECT_TRUE(table.complete(other, one, table.begin(one, other)));
}

TEST(connection_table, has_one_connection_per_pair_regardless_of_the_requester) {
    connection_table table;
    table.want(3, 1, "n2:1");
    table.want(1, 3, "");
    table.want(2, 3, "");
    EXPECT_EQ(table.wanting(3), (places{1, 2}));
    EXPECT_EQ(table.address(3, 1), "n2:1");
    EXPECT_EQ(table.missing(), (pairs{{3, 1}, {1, 3}, {2, 3}}));
    connect(table, 1, 3);
    EXPECT_EQ(table.begin(3, 1), 0U) << "there is one";
    EXPECT_TRUE(table.up(3, 1));
    EXPECT_EQ(table.missing(), (pairs{{2, 3}}));
    table.unwant(2, 3);
    EXPECT_FALSE(table.is_any_missing());
    EXPECT_TRUE(table.close(3, 1));
    EXPECT_FALSE(table.close(3, 1));
    EXPECT_TRUE(table.is_any_missing()) << "both want it back";
}

TEST(connection_table, forgets_a_crashed_node_but_keeps_requests_for_it) {
    connection_table table;
    table.want(2, 1, "");
    table.want(3, 2, "");
    connect(table, 2, 1);
    connect(table, 2, 3);
    connect(table, 1, 3);
    const std::uint64_t attempt = table.begin(2, 9);
    EXPECT_EQ(table.forget(2), (places{1, 3}));
    EXPECT_FALSE(table.complete(2, 9, attempt));
    EXPECT_FALSE(table.wants(2, 1));
    EXPECT_EQ(table.wanting(2), (places{3}));
    EXPECT_EQ(table.all_up(), (pairs{{1, 3}}));
}

/// A change costs a few messages per node, regardless of the number of connections.
TEST(membership, costs_a_few_messages_per_node_and_none_per_connection) {
    constexpr int nodes = 40;
    std::vector<peer_spec> all;
    for (int number = 1; number <= nodes; ++number)
        all.push_back(contact_named("n" + std::to_string(number)));
    world_options options;
    options.overlay = [all](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay({overlay_kind::full_mesh, overlay_role::none, all}, self, incarnation);
    };
    small_world it(
        nodes, [](node&) {}, options);
    const auto sends = [&] {
        return std::ranges::count(it->trace().events(), event_kind::send, &traced_event::kind);
    };
    it.finish();
    const auto at_first = sends();
    EXPECT_LE(at_first, 7 * nodes);
    it.crash("n30");
    it.finish();
    EXPECT_EQ(sends(), at_first) << "a crash is no change of who belongs";
    it.restart("n30");
    it.finish();
    EXPECT_LE(sends(), at_first + 4 * nodes);
    it.crash("n1");
    it.finish();
    it->find(node_id("n7"))->leave(node_id("n1"));
    it.finish();
    EXPECT_LE(sends(), at_first + 8 * nodes) << "the next hub does as well";
    for (const char* id : {"n2", "n30", "n40"}) {
        EXPECT_EQ(it->find(node_id(id))->members().size(), nodes - 1U);
        EXPECT_EQ(it->find(node_id(id))->connected().size(), nodes - 2U);
    }
}

/// The link is cut in one direction first and in the other later. The first silence closes the
/// connection. The second must not close the next connection.
TEST(membership, a_new_connection_is_not_closed_by_an_earlier_silence) {
    using namespace std::chrono_literals;
    const node_id n1("n1");
    const node_id n2("n2");
    bool to_n1 = true;
    bool to_n2 = true;
    world_options options;
    options.overlay = [](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay({.contacts = {contact_named("n1")}}, self, incarnation);
    };
    options.passes = [&](node_id, node_id to) { return to == n1 ? to_n1 : to_n2; };
    small_world it(
        2, [](node&) {}, options);
    it->run_for(1s);
    ASSERT_EQ(it->find(n1)->connected(), std::vector{n2});
    to_n1 = false;
    it->links_changed();
    it->run_for(6s);
    to_n2 = false;
    it->links_changed();
    it->run_for(5s);
    EXPECT_TRUE(it->find(n1)->connected().empty());
    to_n1 = to_n2 = true;
    it->links_changed();
    it->run_for(30s);
    EXPECT_EQ(it->find(n1)->connected(), std::vector{n2});
    EXPECT_EQ(it->find(n2)->connected(), std::vector{n1});
}

}  // namespace connections_test
