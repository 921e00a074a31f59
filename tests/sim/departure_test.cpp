// Removals, and changes of a ring, among nodes with long names.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <partita/runtime/names.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <small_world.hpp>

namespace departure_test {

using namespace partita;
using namespace partita::test;

node_id member(int number) {
    const std::string name = "chat-node-" + std::to_string(number);
    remember_name(name);
    return node_id(name);
}

/// Each node has the first `contacts` nodes as its contacts. The first node is the server.
class cluster {
   public:
    cluster(const std::string& overlay, int size, int contacts, duration start = 15s) {
        overlay_options choice = overlay_for_all(overlay).value();
        for (int number = 1; number <= contacts; ++number)
            choice.contacts.push_back(contact_named(member(number).name()));
        world_options options;
        options.overlay = [choice](const peer_spec& self, std::uint64_t incarnation) {
            overlay_options own = choice;
            own.role = self.id == member(1) ? overlay_role::server : overlay_role::client;
            return make_overlay(own, self, incarnation);
        };
        for (int number = 1; number <= size; ++number) ids_.push_back(member(number));
        world_ = std::make_unique<world>(options, *space_);
        world_->start(ids_, [](node&) {});
        world_->run_for(start);
    }

    world* operator->() { return world_.get(); }
    node& at(int number) { return *world_->find(member(number)); }

    /// How many other running nodes have the node among their members.
    int listings_of(int number) {
        return static_cast<int>(std::ranges::count_if(ids_, [&](node_id id) {
            node* const other = world_->find(id);
            if (other == nullptr || id == member(number)) return false;
            return std::ranges::count(other->members(), member(number)) != 0;
        }));
    }

    /// How many nodes the first can reach through members(), as a broadcast does.
    std::size_t reach() {
        std::vector<node_id> reached{ids_.front()};
        for (std::size_t index = 0; index < reached.size(); ++index) {
            for (const node_id each : world_->find(reached[index])->members()) {
                if (std::ranges::count(reached, each) == 0) reached.push_back(each);
            }
        }
        return reached.size();
    }

   private:
    std::unique_ptr<workspace> space_ = std::make_unique<workspace>();
    std::unique_ptr<world> world_;
    std::vector<node_id> ids_;
};

/// `static` is missing, because its nodes know only their own links.
class removal : public testing::TestWithParam<std::string> {
   protected:
    cluster it{GetParam(), 8, GetParam() == "ring" ? 8 : 1};
};

TEST_P(removal, of_a_running_node_lasts_until_it_joins) {
    it.at(2).leave(member(5));
    it->run_for(60s);
    EXPECT_EQ(it.listings_of(5), 0);
    EXPECT_EQ(it.at(5).connected(), std::vector<node_id>{});
    it.at(5).join(contact_named(member(1).name()));
    it->run_for(30s);
    EXPECT_GT(it.listings_of(5), 0);
}

TEST_P(removal, of_a_crashed_node_lasts_until_it_restarts) {
    it->control().crash(member(5));
    it->run_for(1s);
    it.at(2).leave(member(5));
    it->run_for(30s);
    EXPECT_EQ(it.listings_of(5), 0);
    it->control().restart(member(5));
    it->run_for(30s);
    EXPECT_GT(it.listings_of(5), 0);
}

TEST_P(removal, of_an_unreachable_node_lasts_when_it_is_back) {
    it->control().pause(member(5));
    it->run_for(30s);
    it.at(2).leave(member(5));
    it->run_for(30s);
    it->control().resume(member(5));
    it->run_for(60s);
    EXPECT_EQ(it.listings_of(5), 0);
    EXPECT_EQ(it.at(5).connected(), std::vector<node_id>{});
}

INSTANTIATE_TEST_SUITE_P(overlays, removal,
                         testing::Values("full-mesh", "client-server", "ring", "hyparview",
                                         "cyclon", "scamp", "scamp-v2", "hiscamp"),
                         [](const auto& entry) {
                             std::string name = entry.param;
                             std::ranges::replace(name, '-', '_');
                             return name;
                         });

TEST(ring_members, include_a_node_that_joins_later) {
    cluster it("ring", 5, 4);
    EXPECT_EQ(it.listings_of(5), 4);
    EXPECT_EQ(it.at(5).members(), it.at(1).members());
}

TEST(ring_members, are_learned_again_after_a_restart) {
    cluster it("ring", 5, 4);
    it.at(2).leave(member(2));
    it->run_for(1s);
    it->control().crash(member(3));
    it->control().restart(member(3));
    it->run_for(15s);
    EXPECT_EQ(it.listings_of(2), 0);
    EXPECT_EQ(it.listings_of(5), 3);
}

TEST(ring_members, are_not_sent_while_they_are_the_initial_ones) {
    cluster it("ring", 4, 4);
    it->control().crash(member(3));
    it->control().restart(member(3));
    it->run_for(15s);
    for (const traced_event& each : it->trace().events())
        EXPECT_TRUE(each.type == nullptr || each.type->name != "ring_records");
}

TEST(long_names, survive_switches_from_partial_views_to_a_mesh_and_a_ring) {
    cluster it("hyparview:active=3", 8, 1);
    for (const char* next : {"full-mesh", "ring"}) {
        ASSERT_TRUE(switch_overlay(it.at(2), next));
        it->run_for(30s);
        for (int number = 1; number <= 8; ++number) EXPECT_EQ(it.listings_of(number), 7) << next;
    }
}

/// Broadcasts follow members().
TEST(directed_links, make_a_node_that_is_in_no_view_a_member_of_its_neighbours) {
    cluster it("cyclon:connected=1", 12, 1);
    for (int number = 1; number <= 12; ++number) EXPECT_GT(it.listings_of(number), 0) << number;
}

TEST(directed_links, reach_all_nodes_after_several_quick_restarts) {
    struct outage {
        int victim;
        duration length;
        duration pause;
    };
    cluster it("hiscamp", 4, 4, 3s);
    for (const outage& each :
         {outage{3, 1s, 100ms}, outage{1, 0s, 1100ms}, outage{4, 1s, 5ms}, outage{3, 0s, 3100ms}}) {
        it->control().crash(member(each.victim));
        it->run_for(each.length);
        it->control().restart(member(each.victim));
        it->run_for(each.pause);
    }
    for (int round = 0; round < 8; ++round) {
        EXPECT_EQ(it.reach(), 4U) << round;
        it->run_for(3s);
    }
}

}  // namespace departure_test
