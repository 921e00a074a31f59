#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include <partita/runtime/membership.hpp>

#include <overlay_cluster.hpp>
#include <partita/runtime/membership.hpp>

// What one member can do to the others by what it says of members.

namespace overlay_claims_test {

using namespace partita;
using namespace partita::test;

membership_record record_of(int number, std::uint64_t life, bool left = false) {
    membership_record made;
    made.node = spec(number);
    made.incarnation = life;
    made.left = left;
    return made;
}

overlay_actions hear(overlay& who, node_id from, std::vector<membership_record> records) {
    const auto news = overlay_message::of(n(1), checked(membership_news{std::move(records)}));
    return who.handle(peer_said{from, news.type, &news.content});
}

/// Who is claimed to be gone hears of it from n3, and says to n1 what is true.
void correct(overlay& first, overlay& second, const membership_record& claim) {
    (void)second.handle(peer_found{spec(3), 1});
    (void)hear(second, n(3), {claim});
    membership_news told;
    ASSERT_TRUE(decode(second.handle(peer_found{spec(1), 1}).messages.at(0).content, told));
    (void)hear(first, n(2), told.records);
}

TEST(gossiped_mesh, nobody_removes_a_node_for_good_by_what_he_claims) {
    const auto first = make_overlay({}, spec(1), 1);
    const auto second = make_overlay({}, spec(2), 1);
    (void)hear(*first, n(2), {record_of(2, 1)});
    ASSERT_EQ(first->members(), nodes({1, 2}));
    membership_record claim = record_of(2, UINT64_MAX, true);
    claim.joining = UINT64_MAX;
    (void)hear(*first, n(3), {claim});
    EXPECT_EQ(first->members(), nodes({1, 2})) << "no node ever said that of itself";
    // The greatest that is believed from others is less than what the node itself may answer.
    claim.incarnation = std::uint64_t{1} << 53;
    claim.joining = std::uint64_t{1} << 32;
    (void)hear(*first, n(3), {claim});
    EXPECT_EQ(first->members(), nodes({1}));
    correct(*first, *second, claim);
    EXPECT_EQ(first->members(), nodes({1, 2}));
    (void)hear(*first, n(3), {claim});
    EXPECT_EQ(first->members(), nodes({1, 2}));
}

TEST(gossiped_mesh, hears_of_itself_whatever_its_peers_believe) {
    const auto first = make_overlay({}, spec(1), std::uint64_t{1} << 50);  // started later
    const auto second = make_overlay({}, spec(2), 1);
    (void)hear(*first, n(2), {record_of(2, 1)});
    const membership_record claim =
        record_of(2, (std::uint64_t{1} << 50) + (std::uint64_t{1} << 51) - 10, true);
    (void)hear(*first, n(3), {claim});
    ASSERT_EQ(first->members(), nodes({1}));
    correct(*first, *second, claim);
    EXPECT_EQ(first->members(), nodes({1, 2}));
}

TEST(gossiped_mesh, believes_in_so_many_members_as_it_can_look_for) {
    peer_spec self = spec(1);
    self.address = "127.0.0.1:1";  // on sockets, that is
    const auto first = make_overlay({}, self, 1);
    std::vector<membership_record> invented;
    for (int number = 10; number < 20'000; ++number) invented.push_back(record_of(number, 1));
    const std::size_t wanted = hear(*first, n(3), invented).connect.size();
    EXPECT_GE(wanted, 500U);
    EXPECT_LE(wanted, 1'100U);
    (void)first->handle(peer_found{spec(2), 1});
    (void)hear(*first, n(2), {record_of(2, 1)});
    const auto& members = first->members();
    EXPECT_TRUE(std::binary_search(members.begin(), members.end(), n(2))) << "it is there";
}

}  // namespace overlay_claims_test
