#include <gtest/gtest.h>

#include <overlay_cluster.hpp>

namespace static_overlay_test {

using namespace partita;
using namespace partita::test;

const overlay_options links{overlay_kind::static_links, overlay_role::none, {}};

TEST(static_overlay, joining_creates_a_link_and_does_not_share_other_members) {
    cluster it;
    for (int number = 1; number <= 3; ++number) it.start(number, links);
    it.join(1, 2);
    it.join(3, 2);
    ASSERT_TRUE(it.settle());
    EXPECT_EQ(it.members(1), nodes({1, 2}));
    EXPECT_EQ(it.members(2), nodes({1, 2, 3}));
    EXPECT_EQ(it.members(3), nodes({2, 3}));
    EXPECT_EQ(it.overlay_of(1).next_hop(n(3)), std::nullopt);
    EXPECT_EQ(it.overlay_of(1).next_hop(n(2)), n(2));
}

TEST(static_overlay, either_side_ends_a_link) {
    for (const int requester : {1, 2}) {
        cluster it;
        for (int number = 1; number <= 3; ++number) it.start(number, links);
        it.join(1, 2);
        it.join(3, 2);
        ASSERT_TRUE(it.settle());
        it.leave(requester, 3 - requester);
        ASSERT_TRUE(it.settle());
        EXPECT_EQ(it.members(1), nodes({1}));
        EXPECT_EQ(it.members(2), nodes({2, 3}));
        EXPECT_FALSE(it.connected(1, 2));
    }
}

TEST(static_overlay, a_node_that_leaves_ends_all_its_links) {
    cluster it;
    for (int number = 1; number <= 3; ++number) it.start(number, links);
    it.join(1, 2);
    it.join(3, 2);
    ASSERT_TRUE(it.settle());
    it.leave(2, 2);
    ASSERT_TRUE(it.settle());
    for (int number = 1; number <= 3; ++number) EXPECT_EQ(it.members(number), nodes({number}));
}

TEST(static_overlay, a_lost_unlink_is_resent_when_the_peer_reconnects) {
    cluster it;
    it.start(1, links);
    it.start(2, links);
    it.join(1, 2);
    ASSERT_TRUE(it.settle());
    it.cut([](const auto&) { return true; });
    it.leave(2, 1);
    while (it.packets() != 0) it.deliver(0);
    EXPECT_EQ(it.members(1), nodes({1, 2})) << "it knows nothing yet";
    it.heal();
    ASSERT_TRUE(it.settle());
    EXPECT_EQ(it.members(1), nodes({1}));
    EXPECT_EQ(it.members(2), nodes({2}));
    it.join(1, 2);
    ASSERT_TRUE(it.settle());
    EXPECT_EQ(it.members(2), nodes({1, 2})) << "a new join counts";
}

TEST(static_overlay, a_link_survives_a_lost_connection_and_a_crash_of_the_joined_node) {
    cluster it;
    it.start(1, links);
    it.start(2, links);
    it.join(1, 2);
    ASSERT_TRUE(it.settle());
    it.lose_connection(1, 2);
    EXPECT_EQ(it.members(2), nodes({1, 2}));
    ASSERT_TRUE(it.settle());
    it.stop(2);
    EXPECT_EQ(it.members(1), nodes({1, 2}));
    it.start(2, links);
    ASSERT_TRUE(it.settle());
    EXPECT_EQ(it.members(2), nodes({1, 2}));
}

}  // namespace static_overlay_test
