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

/// Says a number to all others when it is asked to, and notes what it hears, and from whom.
struct speaker {
    using accepts = messages<number, tick>;
    void on_message(context& self, const number& heard) {
        self.note(heard);
        self.note(word{self.sender().node.name()});
    }
    void on_message(context& self, const tick&) { self.broadcast(number{7}); }
};

void speaks(node& here) { here.spawn<speaker>("speaker"); }

void ask(small_world& it, std::string_view id) {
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

/// Each node is linked with the one before it, and the first with the last if it is a ring.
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

/// Runs a fiber on a node that runs already.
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

TEST(broadcast, reaches_all_nodes_once_where_each_knows_a_few) {
    constexpr int nodes = 40;
    small_world it(nodes, speaks, over(overlay_kind::hyparview, {contact_named("n1")}));
    it->run_for(60s);
    for (const char* const root : {"n7", "n7", "n30"}) {
        const std::size_t before = sent(it, "number");
        ask(it, root);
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

TEST(broadcast, is_a_message_to_each_where_all_are_known) {
    small_world it(5, speaks);
    ask(it, "n2");
    it.finish();
    EXPECT_EQ(sent(it, "number"), 4U);
    EXPECT_EQ(it.numbers("n5"), numbers{7});
}

TEST(broadcast, reaches_all_though_each_node_lost_the_first_copy) {
    small_world it(12, speaks, over(overlay_kind::hyparview, {contact_named("n1")}));
    it->run_for(60s);
    ask(it, "n1");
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
    ask(it, "n1");
    it->run_for(30s);
    for (int each = 2; each <= 12; ++each)
        EXPECT_EQ(it.numbers("n" + std::to_string(each)), (numbers{7, 7})) << each;
}

// ---- messages to nodes that are no neighbours ---------------------------------------------------

void records(node& here) { here.spawn<recorder>("recorder"); }

void send_numbers(small_world& it, std::string_view from, std::string_view to,
                  const numbers& values) {
    on(it, from, [to = at(to, "recorder"), values](fiber_context& self) {
        for (const std::int64_t each : values) self.send(to, number{each});
    });
}

TEST(way, is_found_once_and_kept) {
    small_world it(5, records, line_of(5));
    it->run_for(1s);
    send_numbers(it, "n1", "n5", {1, 2, 3});
    it->run_for(1s);
    EXPECT_EQ(it.numbers("n5"), (numbers{1, 2, 3}));
    EXPECT_EQ(sent(it, "way_answer"), 1U);
    EXPECT_EQ(sent(it, "way_question"), 4U);
    send_numbers(it, "n1", "n5", {4});
    send_numbers(it, "n5", "n1", {5});
    it->run_for(10ms);
    EXPECT_EQ(it.numbers("n5"), (numbers{1, 2, 3, 4}));
    EXPECT_EQ(it.numbers("n1"), numbers{5});
    EXPECT_EQ(sent(it, "way_question"), 4U) << "the way back is known as well";
}

TEST(way, is_found_anew_when_a_node_on_it_is_gone) {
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

TEST(way, to_nobody_is_given_up) {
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
        self.send(at("n5", "recorder"), number{1}, {.reliable = true, .causal = true});
        (void)self.monitor(at("n5", "recorder"));
        const down told = *self.receive<down>();
        self.note(word{told.actor.node.name() + " " + told.reason});
    });
    it->run_for(60s);
    EXPECT_EQ(it.numbers("n5"), numbers{1});
    EXPECT_TRUE(it.words().empty());
    it.crash("n5");
    it->run_for(20s);
    EXPECT_EQ(it.words(), std::vector<std::string>{"n5 node down"});
}

// ---- topics ------------------------------------------------------------------------------------

/// Notes what is published under "news", from the start if its node is one of these.
struct reader {
    using accepts = messages<number, tick>;
    bool reads = false;
    void on_start(context& self) {
        if (reads) self.subscribe("news");
    }
    void on_message(context& self, const number& heard) { self.note(heard); }
    void on_message(context& self, const tick&) { self.subscribe("news"); }
};

void publish(small_world& it, std::string_view from, std::int64_t value) {
    on(it, from, [value](fiber_context& self) { self.publish("news", number{value}); });
    it->run_for(1s);
}

void reads_on_some(node& here) { here.spawn<reader>("reader", is(here, "n3") || is(here, "n9")); }

TEST(topic, reaches_its_subscribers_and_passes_few_others) {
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

TEST(topic, is_passed_on_by_servers_to_those_clients_that_want_it) {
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
