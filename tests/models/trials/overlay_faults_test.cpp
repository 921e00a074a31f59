#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <partita/faults/nemesis.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/schedules/codec.hpp>
#include <small_world.hpp>

namespace overlay_faults_test {

using namespace partita;
using namespace partita::test;
using numbers = std::vector<std::int64_t>;
using words = std::vector<std::string>;

/// n1 and n2 are servers; n3 and n4 are clients of both. From 5 s on, n3 sends n4 one number per
/// second. A nemesis is attached to every node.
class served_world {
   public:
    explicit served_world(int count, const std::vector<std::string>& deviations = {}) {
        world_options options;
        options.overlay = [](const peer_spec& self, std::uint64_t incarnation) {
            const bool serves = self.name == "n1" || self.name == "n2";
            return make_overlay({overlay_kind::client_server,
                                 serves ? overlay_role::server : overlay_role::client,
                                 {contact_named("n1"), contact_named("n2")}},
                                self, incarnation);
        };
        options.event_done = [this] { nemesis_->after_event(); };
        world_ = std::make_unique<world>(options, space_);
        nemesis_environment outside;
        outside.after_others = true;
        outside.control = &world_->control();
        outside.events = &world_->events();
        outside.now = [this] { return world_->now(); };
        outside.find = [this](node_id id) -> node* { return world_->find(id); };
        outside.after = [this](duration delay, std::function<void()> action) {
            world_->after(delay, std::move(action));
        };
        decision_set taken;
        for (const std::string& line : deviations) {
            const deviation each = parse_schedule("app x\n" + line).value().deviations.at(0);
            taken.push_back(actions_.add(parse_action(each).value(), each.site));
        }
        choices_ = std::make_unique<scripted_chooser>(std::move(taken));
        choices_->take_labels();
        nemesis_ = std::make_unique<nemesis>(std::move(outside), rewrites_, actions_);
        nemesis_->ask(*choices_, {true, true});
        world_->start({node_id("n1"), node_id("n2"), node_id("n3"), node_id("n4")},
                      [this, count](node& here) { boot(here, count); });
    }

    world& operator*() { return *world_; }
    world* operator->() { return world_.get(); }
    void finish() {
        world_->run_until([] { return false; }, time_point::max());
    }
    void inject(const fault_step& it) { ASSERT_TRUE(nemesis_->inject(it)); }
    [[nodiscard]] numbers arrived() const {
        numbers all;
        for (const auto& each : world_->trace().notes<number>()) all.push_back(each.value.value);
        return all;
    }
    [[nodiscard]] const scripted_chooser& choices() const { return *choices_; }
    [[nodiscard]] const nemesis& faults() const { return *nemesis_; }
    /// Returns the site labels of the application's messages.
    [[nodiscard]] words labels() const {
        words all = choices_->labels().strings();
        std::erase_if(all, [](const std::string& each) {
            return each.find(" number #") == std::string::npos;
        });
        return all;
    }

   private:
    void boot(node& here, int count) {
        nemesis_->attach(here);
        if (is(here, "n4")) here.spawn<recorder>("recorder");
        if (!is(here, "n3")) return;
        here.spawn_fiber("sender", [count](fiber_context& self) {
            self.sleep(5s);
            for (int value = 1; value <= count; ++value) {
                self.send(actor_at("n4", "recorder"), number{value});
                self.sleep(1s);
            }
        });
    }

    workspace space_;
    std::vector<message_rewrite> rewrites_;
    action_table actions_;
    std::unique_ptr<scripted_chooser> choices_;
    std::unique_ptr<world> world_;
    std::unique_ptr<nemesis> nemesis_;
};

TEST(relayed_message, has_its_sites_at_its_two_ends_only) {
    served_world it(2);
    it.finish();
    EXPECT_EQ(it.arrived(), (numbers{1, 2}));
    EXPECT_EQ(it.labels(), (words{"n3 at send n3 -> n4 number #1", "n3 -> n4 number #1",
                                  "n4 at receive n3 -> n4 number #1", "n1 after n3 -> n4 number #1",
                                  "n2 after n3 -> n4 number #1", "n3 after n3 -> n4 number #1",
                                  "n4 after n3 -> n4 number #1", "n3 at send n3 -> n4 number #2",
                                  "n3 -> n4 number #2", "n4 at receive n3 -> n4 number #2",
                                  "n1 after n3 -> n4 number #2", "n2 after n3 -> n4 number #2",
                                  "n3 after n3 -> n4 number #2", "n4 after n3 -> n4 number #2"}));
}

TEST(relayed_message, is_omitted_and_duplicated_by_its_own_label) {
    served_world it(3, {"omit n3 -> n4 number #1", "duplicate n3 -> n4 number #2"});
    it.finish();
    EXPECT_EQ(it.choices().met_count(), 2U);
    EXPECT_EQ(it.arrived(), (numbers{2, 2, 3}));
}

TEST(relayed_message, crashes_its_final_receiver_and_not_the_relaying_server) {
    served_world it(2, {"crash n4 at receive n3 -> n4 number #1"});
    it.finish();
    EXPECT_EQ(it.faults().faulty(), std::vector{node_id("n4")});
    EXPECT_TRUE(it.arrived().empty());
}

TEST(partition, between_a_client_and_the_servers_cuts_the_relay_until_it_heals) {
    served_world it(6);
    it->run_for(6500ms);
    const fault_step cut = partition({"n3"}, {"n1", "n2"});
    it.inject(cut);
    it->run_for(2s);
    it.inject(end(cut));
    it.finish();
    EXPECT_EQ(it.arrived(), (numbers{1, 2, 5, 6}));
}

TEST(partition, between_two_clients_cuts_nothing_since_no_link_joins_them) {
    served_world it(2);
    it.inject(partition({"n3"}, {"n4"}));
    it.finish();
    EXPECT_EQ(it.arrived(), (numbers{1, 2}));
}

TEST(partition, during_the_join_heals) {
    served_world it(0);
    it.inject(partition({"n1", "n3"}, {"n2", "n4"}));
    it->run_for(30s);
    const auto members = [&](const char* id) { return it->find(node_id(id))->members().size(); };
    EXPECT_EQ(members("n3"), 2U);
    it.inject(heal());
    it.finish();
    for (const char* id : {"n1", "n2", "n3", "n4"}) EXPECT_EQ(members(id), 4U);
}

}  // namespace overlay_faults_test
