// Clients that know the servers only.

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <overlay_cluster.hpp>

namespace guest_test {

using namespace partita;
using namespace partita::test;

const overlay_options server{overlay_kind::client_server, overlay_role::server, {}};
const overlay_options client{overlay_kind::client_server, overlay_role::client, {}};
const overlay_options guest{overlay_kind::client_server, overlay_role::guest, {}};

/// n1 and n2 are servers, n3 and n4 are guests that joined n1, and n5 is a client.
void start_with_guests(cluster& it) {
    for (int number = 1; number <= 5; ++number) {
        it.start(number, number <= 2 ? server : number <= 4 ? guest : client);
        if (number > 1) it.join(number, 1);
    }
    ASSERT_TRUE(it.settle());
}

TEST(guest, knows_the_servers_and_is_known_to_all_others) {
    cluster it;
    start_with_guests(it);
    for (const int number : {3, 4}) {
        EXPECT_EQ(it.members(number), number == 3 ? nodes({1, 2, 3}) : nodes({1, 2, 4}));
        EXPECT_EQ(it.overlay_of(number).neighbours(), nodes({1, 2}));
        EXPECT_FALSE(it.overlay_of(number).knows_all());
    }
    for (const int number : {1, 2, 5}) EXPECT_EQ(it.members(number), nodes({1, 2, 3, 4, 5}));
    EXPECT_FALSE(it.connected(3, 4) || it.connected(3, 5));
    EXPECT_TRUE(it.at_rest());
}

TEST(guest, is_reached_over_any_server_that_is_up) {
    cluster it;
    start_with_guests(it);
    for (const int from : {3, 5}) {
        const auto hop = it.overlay_of(from).next_hop(n(4));
        ASSERT_TRUE(hop == n(1) || hop == n(2)) << from;
        EXPECT_EQ(it.overlay_of(*hop == n(1) ? 1 : 2).next_hop(n(4)), n(4));
    }
    (void)it.overlay_of(1).handle(peer_lost{n(4)});
    EXPECT_EQ(it.overlay_of(1).next_hop(n(4)), n(2)) << "that one says that it has it";
    it.stop(1);
    EXPECT_EQ(it.overlay_of(3).next_hop(n(4)), n(2));
    it.stop(2);
    EXPECT_EQ(it.overlay_of(3).next_hop(n(4)), std::nullopt);
}

TEST(guest, learns_of_new_servers_but_not_of_new_clients) {
    cluster it;
    start_with_guests(it);
    it.start(6, guest);
    it.join(6, 2);
    while (it.packets() != 0 || !it.connected(2, 6)) {
        ASSERT_TRUE(it.settle());
    }
    EXPECT_EQ(it.members(3), nodes({1, 2, 3}));
    it.start(7, server);
    it.join(7, 2);
    ASSERT_TRUE(it.settle());
    EXPECT_EQ(it.members(3), nodes({1, 2, 3, 7}));
    EXPECT_TRUE(it.connected(3, 7) && it.connected(6, 7));
    EXPECT_TRUE(it.at_rest());
}

TEST(guest, leaves_is_removed_and_joins_again) {
    cluster it;
    start_with_guests(it);
    for (const int requester : {3, 2}) {
        it.leave(requester, 3);
        ASSERT_TRUE(it.settle());
        EXPECT_EQ(it.members(3), nodes({3})) << requester;
        EXPECT_EQ(it.members(5), nodes({1, 2, 4, 5})) << requester;
        EXPECT_FALSE(it.connected(1, 3) || it.connected(2, 3)) << requester;
        it.join(3, 2);
        ASSERT_TRUE(it.settle());
        EXPECT_EQ(it.members(3), nodes({1, 2, 3})) << requester;
        EXPECT_EQ(it.members(5), nodes({1, 2, 3, 4, 5})) << requester;
    }
    it.leave(1, 1);
    ASSERT_TRUE(it.settle());
    EXPECT_EQ(it.members(3), nodes({2, 3})) << "a server may leave, too";
    EXPECT_FALSE(it.connected(1, 3));
}

/// Despite losses and duplicates, all nodes converge within a few periods.
RC_GTEST_PROP(guest, converges_after_losses_and_restarts, (std::uint64_t seed)) {
    random_source random(seed);
    cluster it;
    for (int number = 1; number <= 6; ++number) {
        it.start(number, number <= 2 ? server : guest);
        if (number > 1) it.join(number, number == 2 ? 1 : 1 + static_cast<int>(random.below(2)));
    }
    for (int faults = 0; faults < 60; ++faults) {
        if (random.chance(1, 10)) {
            const int one = 1 + static_cast<int>(random.below(6));
            it.stop(one);
            it.start(one, one <= 2 ? server : guest);
            it.join(one, one <= 2 ? 3 - one : 1);
        }
        it.cut([&](const auto&) { return random.chance(1, 3); });
        RC_ASSERT(it.settle(&random));
        if (random.chance(1, 4)) it.tick();
    }
    it.heal();
    for (int turns = 0; turns < 20 && !it.at_rest(); ++turns) {
        RC_ASSERT(it.settle(&random));
        it.tick();
    }
    RC_ASSERT(it.settle(&random));
    RC_ASSERT(it.at_rest());
    for (const int number : {1, 2}) RC_ASSERT(it.members(number) == nodes({1, 2, 3, 4, 5, 6}));
    for (const int number : {3, 4, 5, 6}) RC_ASSERT(it.members(number) == nodes({1, 2, number}));
}

}  // namespace guest_test
