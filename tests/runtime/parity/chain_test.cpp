// A chain, n1 - n2 - n3, whose ends are not neighbours and do not know each other.

#include "parity_program.hpp"

namespace partita::parity::chain_test {

class parity_of_a_chain : public parity {
   protected:
    /// Waits until each node is connected to exactly its neighbours.
    void start(std::function<void(node&)> boot) {
        cluster_->start(
            {.nodes = 3, .boot = std::move(boot), .overlay = linked_with_the_one_before});
        ASSERT_TRUE(cluster_->until([&] {
            return neighbours("n1") == "n2 " && neighbours("n2") == "n1 n3 " &&
                   neighbours("n3") == "n2 ";
        }));
    }

   private:
    static overlay_options linked_with_the_one_before(const std::string& name) {
        overlay_options options{.kind = overlay_kind::static_links};
        if (name != "n1") options.contacts = {contact_named(name == "n2" ? "n1" : "n2")};
        return options;
    }
    std::string neighbours(const std::string& name) {
        std::string names;
        cluster_->on(name, [&](node& here) {
            for (const node_id each : here.connected()) names += each.name() + " ";
        });
        return names;
    }
};
INSTANTIATE_TEST_SUITE_P(on, parity_of_a_chain, both_networks, network_name);

/// Broadcasts numbers from its own node and records numbers from other nodes.
struct broadcaster {
    using accepts = messages<number>;
    void on_message(context& self, const number& message) {
        if (self.sender().node == self.node()) return self.broadcast(message);
        say(self, std::to_string(message.value) + " by " + self.sender().node.name());
    }
};

TEST_P(parity_of_a_chain, a_broadcast_reaches_all_nodes_once) {
    start([](node& here) { here.spawn<broadcaster>("speaker"); });
    const auto broadcast_from = [this](const std::string& node, std::int64_t value) {
        run_on(node,
               [value](fiber_context& self) { self.send(self.local("speaker"), number{value}); });
    };
    broadcast_from("n1", 1);
    EXPECT_EQ(notes_on("n3", 1), (texts{"1 by n1"}));
    broadcast_from("n3", 2);
    EXPECT_EQ(notes_on("n1", 1), (texts{"2 by n3"}));
    broadcast_from("n2", 3);
    EXPECT_EQ(notes_on("n1", 2), (texts{"2 by n3", "3 by n2"}));
    EXPECT_EQ(notes_on("n3", 2), (texts{"1 by n1", "3 by n2"}));
    EXPECT_EQ(notes_on("n2"), (texts{"1 by n1", "2 by n3"}));
}

TEST_P(parity_of_a_chain, calls_monitors_and_their_answers_are_routed_in_both_directions) {
    start([](node& here) {
        if (is(here, "n3")) here.spawn<echo>("echo");
    });
    run_on("n1", [](fiber_context& self) {
        for (std::int64_t value = 1; value <= 3; ++value) {
            const auto answer = self.call<number>(actor_at("n3", "echo"), number{value}, 20s);
            say(self, answer ? std::to_string(answer->value) : "nothing");
        }
        self.monitor(actor_at("n3", "no_actor"));
        const auto notice = self.receive<down>(20s);
        say(self, notice ? notice->reason : "nothing");
    });
    EXPECT_EQ(notes_on("n1", 4), (texts{"1", "2", "3", "no such actor"}));
}

TEST_P(parity_of_a_chain, reliable_messages_to_its_end_keep_their_order) {
    constexpr std::int64_t count = 50;
    start([](node& here) {
        if (!is(here, "n3")) return;
        here.spawn<on_number>("end", [](context& self, const number& message) {
            say(self, std::to_string(message.value));
        });
    });
    run_on("n1", [](fiber_context& self) {
        for (std::int64_t value = 1; value <= count; ++value)
            self.send(actor_at("n3", "end"), number{value}, {.reliable = true});
    });
    texts all;
    for (std::int64_t value = 1; value <= count; ++value) all.push_back(std::to_string(value));
    EXPECT_EQ(notes_on("n3", all.size()), all);
}

/// Subscribes to the topic if its node is an end of the chain.
struct reader {
    using accepts = messages<number>;
    void on_start(context& self) {
        if (self.node() != node_id("n2")) self.subscribe("news");
    }
    void on_message(context& self, const number& message) {
        say(self, std::to_string(message.value));
    }
};

TEST_P(parity_of_a_chain, a_topic_reaches_its_subscribers_through_a_non_subscriber) {
    start([](node& here) { here.spawn<reader>("reader"); });
    const auto publish = [this](const std::string& node, std::int64_t value) {
        run_on(node, [value](fiber_context& self) { self.publish("news", number{value}); });
    };
    publish("n1", 1);
    EXPECT_EQ(notes_on("n3", 1), (texts{"1"}));
    EXPECT_EQ(notes_on("n1", 1), (texts{"1"})) << "it subscribed, too";
    publish("n2", 2);
    EXPECT_EQ(notes_on("n1", 2), (texts{"1", "2"}));
    EXPECT_EQ(notes_on("n3", 2), (texts{"1", "2"}));
    cluster_->on("n3", [](node& here) {
        here.spawn_fiber("", [](fiber_context& self) { self.stop_actor(self.local("reader")); });
    });
    publish("n3", 3);
    EXPECT_EQ(notes_on("n1", 3), (texts{"1", "2", "3"}));
    EXPECT_EQ(notes_on("n2"), texts{});
}

}  // namespace partita::parity::chain_test
