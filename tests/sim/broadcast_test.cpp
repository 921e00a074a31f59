#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/interposition.hpp>
#include <partita/runtime/overlay.hpp>
#include <small_world.hpp>

namespace broadcast_test {

using namespace partita;
using namespace partita::test;
using numbers = std::vector<std::int64_t>;

/// Broadcasts a number on each tick. Records each number it receives, and its sender.
struct broadcaster {
    using accepts = messages<number, tick>;
    void on_message(context& self, const number& message) {
        self.note(message);
        self.note(word{self.sender().node.name()});
    }
    void on_message(context& self, const tick&) { self.broadcast(number{7}); }
};

void spawn_broadcaster(node& here) { here.spawn<broadcaster>("speaker"); }

void broadcast_from(small_world& it, std::string_view id) {
    it->find(node_id(id))->spawn<starter>("", [](context& self) {
        self.send(self.local("speaker"), tick{});
    });
}

world_options over(overlay_kind kind, const std::vector<peer_spec>& contacts) {
    world_options options;
    options.overlay = [=](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay({.kind = kind, .contacts = contacts}, self, incarnation);
    };
    return options;
}

/// Links each node to the previous one. In a ring, also links the first node to the last.
world_options line_of(int nodes, bool is_ring = false) {
    world_options options;
    options.overlay = [=](const peer_spec& self, std::uint64_t incarnation) {
        const int number = std::stoi(self.name.substr(1));
        std::vector<peer_spec> contacts;
        if (number > 1) contacts.push_back(contact_named("n" + std::to_string(number - 1)));
        if (is_ring && number == 1) contacts.push_back(contact_named("n" + std::to_string(nodes)));
        return make_overlay({.kind = overlay_kind::static_links, .contacts = contacts}, self,
                            incarnation);
    };
    return options;
}

/// Runs a fiber on a node that is already running.
void on(small_world& it, std::string_view id, fiber_function body) {
    it->find(node_id(id))->spawn_fiber("", std::move(body));
}

std::size_t sent(small_world& it, std::string_view type) {
    std::size_t count = 0;
    for (const traced_event& each : it->trace().events()) {
        count += each.kind == event_kind::send && each.type->name == type ? 1 : 0;
    }
    return count;
}

TEST(broadcast, reaches_all_nodes_once_over_partial_views) {
    constexpr int nodes = 40;
    small_world it(nodes, spawn_broadcaster, over(overlay_kind::hyparview, {contact_named("n1")}));
    it->run_for(60s);
    for (const char* const root : {"n7", "n7", "n30"}) {
        const std::size_t before = sent(it, "number");
        broadcast_from(it, root);
        it->run_for(1s);
        EXPECT_GE(sent(it, "number") - before, nodes - 1U);
    }
    for (int each = 1; each <= nodes; ++each) {
        const std::string id = "n" + std::to_string(each);
        const std::size_t own = id == "n7" ? 2 : id == "n30" ? 1 : 0;
        EXPECT_EQ(it.numbers(id).size(), 3 - own) << id;
    }
    const std::vector<std::string> senders = it.words();
    EXPECT_EQ(std::set(senders.begin(), senders.end()), (std::set<std::string>{"n30", "n7"}));
}

TEST(broadcast, sends_one_message_per_node_in_a_full_mesh) {
    small_world it(5, spawn_broadcaster);
    broadcast_from(it, "n2");
    it.finish();
    EXPECT_EQ(sent(it, "number"), 4U);
    EXPECT_EQ(it.numbers("n5"), numbers{7});
}

TEST(broadcast, reaches_all_nodes_when_each_loses_the_first_copy) {
    small_world it(12, spawn_broadcaster, over(overlay_kind::hyparview, {contact_named("n1")}));
    it->run_for(60s);
    broadcast_from(it, "n1");
    it->run_for(1s);
    for (int each = 1; each <= 12; ++each) {
        it->find(node_id("n" + std::to_string(each)))
            ->hooks()
            .install("lossy", [lost = 0](direction way, const envelope& message) mutable {
                const bool drops = way == direction::receive &&
                                   *message.type == message_type_of<number> && lost++ == 0;
                return drops ? disposition::drop("lost") : disposition::pass();
            });
    }
    broadcast_from(it, "n1");
    it->run_for(30s);
    for (int each = 2; each <= 12; ++each)
        EXPECT_EQ(it.numbers("n" + std::to_string(each)), (numbers{7, 7})) << each;
}

TEST(broadcast, does_not_return_to_its_node_after_a_restart) {
    small_world it(3, spawn_broadcaster, line_of(3));
    it->run_for(1s);
    broadcast_from(it, "n3");
    it->run_for(1s);
    it.crash("n3");
    it.restart("n3");
    it->run_for(2min);
    EXPECT_EQ(it.numbers("n1"), numbers{7});
    EXPECT_EQ(it.numbers("n3"), numbers{});
}

TEST(broadcast, is_repaired_after_a_minute_of_losses_that_close_no_connection) {
    constexpr int nodes = 20;
    small_world it(nodes, spawn_broadcaster,
                   over(overlay_kind::static_links, {contact_named("n1")}));
    it->run_for(1s);
    const time_point end = it->now() + 59s;
    it->find(node_id("n1"))->hooks().install("lossy", [&](direction, const envelope&) {
        return it->now() < end ? disposition::drop("lost") : disposition::pass();
    });
    broadcast_from(it, "n1");
    it->run_for(80s);
    for (int each = 2; each <= nodes; ++each)
        EXPECT_EQ(it.numbers("n" + std::to_string(each)), numbers{7}) << each;
}

// ---- messages to nodes that are not neighbours --------------------------------------------------

void records(node& here) { here.spawn<recorder>("recorder"); }

void send_numbers(small_world& it, std::string_view from, std::string_view to,
                  const numbers& values) {
    on(it, from, [to = actor_at(to, "recorder"), values](fiber_context& self) {
        for (const std::int64_t each : values) self.send(to, number{each});
    });
}

TEST(way, is_found_once_and_cached) {
    small_world it(5, records, line_of(5));
    it->run_for(1s);
    send_numbers(it, "n1", "n5", {1, 2, 3});
    it->run_for(1s);
    EXPECT_EQ(it.numbers("n5"), (numbers{1, 2, 3}));
    EXPECT_EQ(sent(it, "way_answer"), 1U);
    EXPECT_EQ(sent(it, "way_survey"), 4U);
    send_numbers(it, "n1", "n5", {4});
    send_numbers(it, "n5", "n1", {5});
    it->run_for(10ms);
    EXPECT_EQ(it.numbers("n5"), (numbers{1, 2, 3, 4}));
    EXPECT_EQ(it.numbers("n1"), numbers{5});
    EXPECT_EQ(sent(it, "way_lookup"), 4U) << "the way back is known as well";
}

TEST(way, is_found_again_when_a_node_on_it_crashes) {
    small_world it(6, records, line_of(6, true));
    it->run_for(1s);
    send_numbers(it, "n1", "n3", {1});
    it->run_for(1s);
    it.crash("n2");
    it->run_for(1s);
    send_numbers(it, "n1", "n3", {2});
    it->run_for(5s);
    EXPECT_EQ(it.numbers("n3"), (numbers{1, 2}));
}

TEST(way, to_a_crashed_node_fails_with_no_route) {
    small_world it(3, records, line_of(3));
    it->run_for(1s);
    it.crash("n3");
    it->run_for(1s);
    send_numbers(it, "n1", "n3", {1});
    it->run_for(10s);
    EXPECT_EQ(it.texts(event_kind::drop).back(), "no route");
}

TEST(way, a_crash_records_the_loss_of_all_messages_that_waited_for_it) {
    small_world it(3, records, line_of(3));
    it->run_for(1s);
    it->find(node_id("n1"))->hooks().install("crash", [&](direction, const envelope& message) {
        if (message.type == &message_type_of<number>) it.crash("n1");
        return disposition::pass();
    });
    send_numbers(it, "n1", "n3", {1, 2, 3, 4});
    it->run_for(1s);
    EXPECT_EQ(std::ranges::count(it.texts(event_kind::drop), "node crashed"), 4);
}

TEST(way, carries_reliable_messages_calls_and_monitors) {
    small_world it(5, records, line_of(5));
    it->run_for(1s);
    on(it, "n1", [](fiber_context& self) {
        self.send(actor_at("n5", "recorder"), number{1}, {.reliable = true, .causal = true});
        (void)self.monitor(actor_at("n5", "recorder"));
        const down notice = *self.receive<down>();
        self.note(word{notice.actor.node.name() + " " + notice.reason});
    });
    it->run_for(60s);
    EXPECT_EQ(it.numbers("n5"), numbers{1});
    EXPECT_TRUE(it.words().empty());
    it.crash("n5");
    it->run_for(20s);
    EXPECT_EQ(it.words(), std::vector<std::string>{"n5 node down"});
}

// ---- topics ------------------------------------------------------------------------------------

/// Records messages published under "news". Subscribes at start if `reads`, or on a tick.
struct reader {
    using accepts = messages<number, tick>;
    bool reads = false;
    void on_start(context& self) {
        if (reads) self.subscribe("news");
    }
    void on_message(context& self, const number& message) { self.note(message); }
    void on_message(context& self, const tick&) { self.subscribe("news"); }
};

void publish(small_world& it, std::string_view from, std::int64_t value) {
    on(it, from, [value](fiber_context& self) { self.publish("news", number{value}); });
    it->run_for(1s);
}

void reads_on_some(node& here) { here.spawn<reader>("reader", is(here, "n3") || is(here, "n9")); }

TEST(topic, reaches_its_subscribers_through_few_other_nodes) {
    small_world it(30, reads_on_some, over(overlay_kind::hyparview, {contact_named("n1")}));
    it->run_for(60s);
    for (std::int64_t value = 1; value <= 8; ++value) publish(it, "n5", value);
    const std::size_t before = sent(it, "number");
    publish(it, "n5", 9);
    EXPECT_EQ(it.numbers("n3"), (numbers{1, 2, 3, 4, 5, 6, 7, 8, 9}));
    EXPECT_EQ(it.numbers("n9"), it.numbers("n3"));
    EXPECT_EQ(it.numbers("n20"), numbers{});
    EXPECT_LT(sent(it, "number") - before, 12U);
    on(it, "n20", [](fiber_context& self) { self.send(self.local("reader"), tick{}); });
    it->run_for(1s);
    publish(it, "n5", 10);
    EXPECT_EQ(it.numbers("n20"), numbers{10});
}

TEST(topic, is_forwarded_by_servers_only_to_subscribed_clients) {
    world_options options;
    options.overlay = [](const peer_spec& self, std::uint64_t incarnation) {
        const bool serves = self.id == node_id("n1");
        return make_overlay({overlay_kind::client_server,
                             serves ? overlay_role::server : overlay_role::client,
                             {contact_named("n1")}},
                            self, incarnation);
    };
    small_world it(10, reads_on_some, options);
    it->run_for(30s);
    publish(it, "n5", 1);
    const std::size_t before = sent(it, "number");
    publish(it, "n5", 2);
    EXPECT_EQ(it.numbers("n3"), (numbers{1, 2}));
    EXPECT_EQ(it.numbers("n9"), (numbers{1, 2}));
    EXPECT_EQ(sent(it, "number") - before, 3U) << "to the server, and from it to two";
}

}  // namespace broadcast_test
