#include "parity_program.hpp"

namespace partita::parity::overlay_test {

class parity_of_overlays : public parity {
   protected:
    /// Waits until each of these nodes has this member list.
    bool have_members(const texts& nodes, const std::string& members) {
        return cluster_->until([&] {
            for (const std::string& node : nodes) {
                std::string view;
                cluster_->on(node, [&](partita::node& here) {
                    for (const node_id each : here.members()) view += each.name() + " ";
                });
                if (view != members) return false;
            }
            return true;
        });
    }
};
INSTANTIATE_TEST_SUITE_P(on, parity_of_overlays, both_networks, network_name);

overlay_options mesh_with(std::vector<peer_spec> contacts) {
    return {.contacts = std::move(contacts), .exchange_every = 50ms};
}

/// All nodes except n1 have n1 as their contact.
overlay_options joining_n1(const std::string& name) {
    if (name == "n1") return mesh_with({});
    return mesh_with({contact_named("n1")});
}

TEST_P(parity_of_overlays, four_nodes_that_know_one_become_a_mesh) {
    cluster_->start({.nodes = 4, .overlay = joining_n1});
    EXPECT_TRUE(have_members({"n1", "n2", "n3", "n4"}, "n1 n2 n3 n4 "));
}

TEST_P(parity_of_overlays, a_node_that_leaves_is_forgotten_and_may_join_again) {
    cluster_->start({.nodes = 4, .overlay = joining_n1});
    ASSERT_TRUE(have_members({"n1", "n2", "n3", "n4"}, "n1 n2 n3 n4 "));
    cluster_->on("n4", [](node& here) { here.leave(here.id()); });
    EXPECT_TRUE(have_members({"n1", "n2", "n3"}, "n1 n2 n3 "));
    run_on("n4", [again = cluster_->contact("n2")](fiber_context& self) {
        while (!self.sync_join(again, 1s)) {
        }
        say(self, "joined");
    });
    EXPECT_EQ(notes_on("n4", 1), (texts{"joined"}));
    EXPECT_TRUE(have_members({"n1", "n2", "n3", "n4"}, "n1 n2 n3 n4 "));
    cluster_->on("n1", [](node& here) { here.leave(node_id("n3")); });
    EXPECT_TRUE(have_members({"n1", "n2", "n4"}, "n1 n2 n4 "));
}

TEST_P(parity_of_overlays, a_node_that_stops_stays_a_member_and_is_found_again) {
    cluster_->start({.nodes = 3, .overlay = joining_n1});
    ASSERT_TRUE(have_members({"n1", "n2", "n3"}, "n1 n2 n3 "));
    cluster_->stop("n3");
    EXPECT_TRUE(have_members({"n1", "n2"}, "n1 n2 n3 "));
    cluster_->restart("n3");
    EXPECT_TRUE(have_members({"n1", "n2", "n3"}, "n1 n2 n3 "));
}

/// n1 and n2 are servers; n3 and n4 are clients of both.
overlay_options two_servers(const std::string& name) {
    const bool serves = name == "n1" || name == "n2";
    overlay_options options = mesh_with({contact_named("n1")});
    if (!serves) options.contacts.push_back(contact_named("n2"));
    options.kind = overlay_kind::client_server;
    options.role = serves ? overlay_role::server : overlay_role::client;
    return options;
}

TEST_P(parity_of_overlays, clients_reach_each_other_over_servers_and_over_another_when_one_fails) {
    cluster_->start({.nodes = 4,
                     .boot =
                         [](node& here) {
                             if (is(here, "n4")) here.spawn<echo>("echo");
                         },
                     .overlay = two_servers});
    run_on("n3", [](fiber_context& self) {
        self.register_name("caller");
        for (;;) {
            const auto request = self.receive<number>();
            while (!self.call<number>(actor_at("n4", "echo"), *request, 100ms)) {
            }
            bool direct = false;
            for (const node_id each : self.connected()) direct = direct || each == node_id("n4");
            say(self, std::to_string(request->value) + (direct ? " direct" : " relayed"));
        }
    });
    const auto ask = [&](int value) {
        run_on("n3",
               [value](fiber_context& self) { self.send(self.local("caller"), number{value}); });
    };
    ask(1);
    EXPECT_EQ(notes_on("n3", 1), (texts{"1 relayed"}));
    cluster_->stop("n1");
    ask(2);
    EXPECT_EQ(notes_on("n3", 2), (texts{"1 relayed", "2 relayed"}));
    cluster_->restart("n1");
    cluster_->stop("n2");
    ask(3);
    EXPECT_EQ(notes_on("n3", 3), (texts{"1 relayed", "2 relayed", "3 relayed"}));
}

}  // namespace partita::parity::overlay_test
