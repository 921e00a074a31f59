#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include <partita/runtime/membership.hpp>

#include <overlay_cluster.hpp>
#include <partita/runtime/membership.hpp>

// How the claims of one member about other members affect the cluster.

namespace overlay_claims_test {

using namespace partita;
using namespace partita::test;

membership_record record_of(int number, std::uint64_t incarnation, bool left = false) {
    membership_record record;
    record.node = spec(number);
    record.incarnation = incarnation;
    record.left = left;
    return record;
}

overlay_actions receive_news(overlay& receiver, node_id from,
                             std::vector<membership_record> records) {
    const auto news = overlay_message::of(n(1), checked(membership_news{std::move(records)}));
    return receiver.handle(peer_said{from, news.type, &news.content});
}

/// The node that is claimed to have left learns this from n3 and sends n1 a correction.
void correct(overlay& first, overlay& second, const membership_record& claim) {
    (void)second.handle(peer_found{spec(3), 1});
    (void)receive_news(second, n(3), {claim});
    membership_news correction;
    ASSERT_TRUE(decode(second.handle(peer_found{spec(1), 1}).messages.at(0).content, correction));
    (void)receive_news(first, n(2), correction.records);
}

TEST(gossiped_mesh, a_false_claim_cannot_remove_a_node_permanently) {
    const auto first = make_overlay({}, spec(1), 1);
    const auto second = make_overlay({}, spec(2), 1);
    (void)receive_news(*first, n(2), {record_of(2, 1)});
    ASSERT_EQ(first->members(), nodes({1, 2}));
    membership_record claim = record_of(2, UINT64_MAX, true);
    claim.joining = UINT64_MAX;
    (void)receive_news(*first, n(3), {claim});
    EXPECT_EQ(first->members(), nodes({1, 2})) << "no node ever said that of itself";
    // The largest value accepted from others is below the largest that the node may answer with.
    claim.incarnation = std::uint64_t{1} << 53;
    claim.joining = std::uint64_t{1} << 32;
    (void)receive_news(*first, n(3), {claim});
    EXPECT_EQ(first->members(), nodes({1}));
    correct(*first, *second, claim);
    EXPECT_EQ(first->members(), nodes({1, 2}));
    (void)receive_news(*first, n(3), {claim});
    EXPECT_EQ(first->members(), nodes({1, 2}));
}

TEST(gossiped_mesh, corrects_a_claim_about_itself_from_a_peer_that_started_later) {
    const auto first = make_overlay({}, spec(1), std::uint64_t{1} << 50);  // started later
    const auto second = make_overlay({}, spec(2), 1);
    (void)receive_news(*first, n(2), {record_of(2, 1)});
    const membership_record claim =
        record_of(2, (std::uint64_t{1} << 50) + (std::uint64_t{1} << 51) - 10, true);
    (void)receive_news(*first, n(3), {claim});
    ASSERT_EQ(first->members(), nodes({1}));
    correct(*first, *second, claim);
    EXPECT_EQ(first->members(), nodes({1, 2}));
}

TEST(gossiped_mesh, limits_the_number_of_members_learned_from_gossip) {
    peer_spec self = spec(1);
    self.address = "127.0.0.1:1";  // as on sockets
    const auto first = make_overlay({}, self, 1);
    std::vector<membership_record> invented;
    for (int number = 10; number < 20'000; ++number) invented.push_back(record_of(number, 1));
    const std::size_t wanted = receive_news(*first, n(3), invented).connect.size();
    EXPECT_GE(wanted, 500U);
    EXPECT_LE(wanted, 1'100U);
    (void)first->handle(peer_found{spec(2), 1});
    (void)receive_news(*first, n(2), {record_of(2, 1)});
    const auto& members = first->members();
    EXPECT_TRUE(std::binary_search(members.begin(), members.end(), n(2))) << "it is there";
}

}  // namespace overlay_claims_test
