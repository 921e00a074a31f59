#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <partita/runtime/delivery.hpp>
#include <partita/runtime/overlay.hpp>
#include <small_world.hpp>

// One rule for every queue: a fiber waits, and another sender is notified.
namespace back_pressure_test {

using namespace partita;
using namespace partita::test;

constexpr std::int64_t total = 2'000;
constexpr queue_limits small{
    .mailbox = 20'000, .unacknowledged = 20'000, .window = 4'000, .cache = 20'000};

struct tally {
    std::map<std::string, std::int64_t> received;  // by node
    std::int64_t notices = 0;
    std::uint64_t logged = 0;
    std::uint64_t mailbox_peak = 0;
};

world_options limited(tally& counts, const queue_limits& limits = small) {
    world_options options;
    options.node.limits = limits;
    options.events_max = 10'000'000;
    options.detail = trace_detail::notes;
    options.node.on_loss = [&counts](std::string_view, const std::string&, std::uint64_t count) {
        counts.logged += count;
    };
    return options;
}

/// Links each node to the previous one.
world_options in_a_line(world_options options) {
    options.overlay = [](const peer_spec& self, std::uint64_t incarnation) {
        const int place = std::stoi(self.name.substr(1));
        std::vector<peer_spec> contacts;
        if (place > 1) contacts.push_back(contact_named("n" + std::to_string(place - 1)));
        return make_overlay({.kind = overlay_kind::static_links, .contacts = contacts}, self,
                            incarnation);
    };
    return options;
}

/// Starts `reader`, which subscribes to `news` and needs `pause` for each number.
world::start_function slow_readers(tally& counts, duration pause = 1ms) {
    return [&counts, pause](node& here) {
        here.spawn_fiber("reader", [&counts, &here, pause](fiber_context& self) {
            self.subscribe("news");
            while (self.receive<number>()) {
                ++counts.received[self.node().name()];
                counts.mailbox_peak =
                    std::max(counts.mailbox_peak, static_cast<running_node&>(here).mailbox_bytes());
                self.sleep(pause);
            }
        });
    };
}

struct burst_handler {
    using accepts = messages<undelivered>;
    tally* counts;
    std::function<void(context&)> send;
    void on_start(context& self) {
        for (std::int64_t each = 0; each < total; ++each) send(self);
    }
    void on_message(context&, const undelivered&) { ++counts->notices; }
};

void burst_from_fiber(small_world& it, std::string_view id, std::function<void(context&)> send) {
    it->find(node_id(id))->spawn_fiber("", [send = std::move(send)](fiber_context& self) {
        for (std::int64_t each = 0; each < total; ++each) send(self);
    });
}

TEST(back_pressure, reaches_a_sending_fiber_from_a_slow_mailbox) {
    for (const char* const target : {"n1", "n2", "n4"}) {  // local, direct and relayed
        for (const bool reliable : {false, true}) {
            tally counts;
            small_world it(4, slow_readers(counts), in_a_line(limited(counts)));
            it->run_for(1s);
            burst_from_fiber(it, "n1", [&](context& self) {
                self.send(actor_at(target, "reader"), number{}, {.reliable = reliable});
            });
            it.finish();
            EXPECT_EQ(counts.received[target], total) << target << reliable;
            EXPECT_LE(counts.mailbox_peak, small.mailbox) << target << reliable;
            EXPECT_EQ(counts.logged, 0U);
        }
    }
}

TEST(back_pressure, many_waiting_fibers_keep_a_slow_reader_busy) {
    for (const char* const target : {"n1", "n2"}) {
        for (const bool reliable : {false, true}) {
            tally counts;
            small_world it(2, slow_readers(counts), limited(counts));
            std::vector<actor_id> senders;
            senders.reserve(total);
            for (std::int64_t each = 0; each < total; ++each) {
                senders.push_back(
                    it->find(node_id("n1"))->spawn_fiber("", [&](fiber_context& self) {
                        self.send(actor_at(target, "reader"), number{}, {.reliable = reliable});
                    }));
            }
            // The line goes on without those that end in it.
            it->find(node_id("n1"))->spawn<starter>("", [&](context& self) {
                for (std::size_t each = 0; each < senders.size() / 2; ++each)
                    self.stop_actor(senders[each], end_reason::kill);
            });
            it->run_for(total * 1ms * 2 / 3);
            EXPECT_GE(counts.received[target], total / 2) << target << reliable;
        }
    }
}

TEST(back_pressure, a_caller_that_refills_the_queue_at_once_does_not_starve_a_waiting_fiber) {
    tally counts;
    small_world it(
        2, [](node&) {}, limited(counts));
    it->find(node_id("n2"))->spawn_fiber("server", [](fiber_context& self) {
        while (self.receive<word>()) self.reply(self.caller(), tick{});
    });
    std::int64_t calls = 0;
    it->find(node_id("n1"))->spawn_fiber("", [&](fiber_context& self) {
        const word long_text{std::string(small.unacknowledged, 'x')};
        for (; calls < total; ++calls)
            (void)self.call<tick>(actor_at("n2", "server"), long_text, 5s, {.reliable = true});
    });
    std::int64_t calls_before = total;
    it->find(node_id("n1"))->spawn_fiber("", [&](fiber_context& self) {
        self.send(actor_at("n2", "server"), word{}, {.reliable = true});
        calls_before = calls;
    });
    it.finish();
    EXPECT_EQ(calls, total);
    EXPECT_LT(calls_before, total / 10);
}

TEST(back_pressure, fibers_that_have_waited_for_a_link_do_not_overfill_a_mailbox) {
    tally counts;
    world_options options = limited(counts);
    options.link = {.bandwidth = 1'000'000, .queue_bytes_max = 50'000};
    small_world it(2, slow_readers(counts, 10ms), options);
    node& sender = *it->find(node_id("n1"));
    sender.spawn<starter>("", [](context& self) {
        self.send(actor_at("n2", "missing"), word{std::string(100'000, 'x')});
    });
    for (std::int64_t each = 0; each < total; ++each) {
        sender.spawn_fiber(
            "", [](fiber_context& self) { self.send(actor_at("n2", "reader"), number{}); });
    }
    it.finish();
    EXPECT_EQ(counts.received["n2"], total);
    EXPECT_LE(counts.mailbox_peak, small.mailbox);
}

TEST(back_pressure, a_reliable_message_may_need_longer_than_the_limit_of_absence) {
    tally counts;
    world_options options = limited(counts, {});
    options.link = {.bandwidth = 1'000};
    small_world it(
        2, [](node& here) { here.spawn<recorder>("recorder"); }, options);
    it->find(node_id("n1"))->spawn<starter>("", [](context& self) {
        self.send(actor_at("n2", "recorder"), word{std::string(500'000, 'x')}, {.reliable = true});
        self.send(actor_at("n2", "recorder"), number{1}, {.reliable = true});
    });
    it.finish();
    EXPECT_EQ(it.numbers("n2"), std::vector<std::int64_t>{1});
    EXPECT_EQ(counts.logged, 0U);
}

TEST(back_pressure, a_handler_is_notified_of_each_message_that_it_loses) {
    for (const char* const target : {"n1", "n2", "n4"}) {
        for (const bool reliable : {false, true}) {
            tally counts;
            world_options options = in_a_line(limited(counts));
            options.link = {.bandwidth = 1'000'000, .queue_bytes_max = 50'000};
            small_world it(4, slow_readers(counts), options);
            it->run_for(1s);
            it->find(node_id("n1"))->spawn<burst_handler>("", &counts, [&](context& self) {
                self.send(actor_at(target, "reader"), number{}, {.reliable = reliable});
            });
            it.finish();
            EXPECT_GT(counts.notices, 0) << target << reliable;
            EXPECT_EQ(counts.received[target] + counts.notices, total) << target << reliable;
            EXPECT_EQ(counts.logged, static_cast<std::uint64_t>(counts.notices));
        }
    }
}

TEST(back_pressure, a_fiber_can_receive_its_notices_at_any_later_time) {
    tally counts;
    small_world it(2, slow_readers(counts), limited(counts, {}));
    it.crash("n2");
    it->find(node_id("n1"))->spawn_fiber("", [&](fiber_context& self) {
        for (std::int64_t each = 0; each < total; ++each)
            self.send(actor_at("n2", "reader"), number{}, {.reliable = true});
        self.sleep(1h);
        while (self.receive<undelivered>(1s)) ++counts.notices;
    });
    it.finish();
    EXPECT_EQ(counts.notices, total);
}

TEST(back_pressure, a_call_to_a_full_mailbox_ends_at_its_timeout) {
    tally counts;
    small_world it(2, slow_readers(counts, 1h), limited(counts));
    burst_from_fiber(it, "n1",
                     [](context& self) { self.send(actor_at("n2", "reader"), number{}); });
    it->run_for(1s);
    duration waited{};
    it->find(node_id("n1"))->spawn_fiber("", [&](fiber_context& self) {
        const time_point start = self.now();
        EXPECT_FALSE(self.call<number>(actor_at("n2", "reader"), number{}, 3s));
        waited = self.now() - start;
    });
    it->run_for(10s);
    EXPECT_EQ(waited, 3s);
}

TEST(back_pressure, slow_subscribers_and_narrow_links_slow_all_publishers) {
    tally counts;
    world_options options = limited(counts);
    options.link = {.bandwidth = 20'000, .queue_bytes_max = 8'000};
    options.latency = *parse_latency("uniform:1ms..20ms");
    options.overlay = [](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay({.kind = overlay_kind::hyparview, .contacts = {contact_named("n1")}},
                            self, incarnation);
    };
    small_world it(8, slow_readers(counts, 20ms), options);
    it->run_for(30s);
    for (const char* const id : {"n1", "n4", "n8"})
        burst_from_fiber(it, id, [](context& self) { self.publish("news", number{}); });
    it->run_for(10min);
    ASSERT_EQ(counts.received.size(), 8U);
    for (const auto& [id, count] : counts.received) EXPECT_EQ(count, 3 * total) << id;
    EXPECT_LE(counts.mailbox_peak, 2 * small.mailbox);
}

TEST(back_pressure, a_publishing_handler_is_notified_of_what_it_cannot_queue) {
    tally counts;
    small_world it(3, slow_readers(counts), limited(counts));
    it->find(node_id("n1"))->spawn<burst_handler>("", &counts, [](context& self) {
        self.publish("news", number{});
    });
    it.finish();
    EXPECT_GT(counts.notices, 0);
    for (const char* const id : {"n1", "n2", "n3"})
        EXPECT_EQ(counts.received[id] + counts.notices, total) << id;
}

TEST(back_pressure, a_reliable_topic_waits_for_a_node_that_is_away_for_two_minutes) {
    tally counts;
    small_world it(3, slow_readers(counts), limited(counts));
    it.pause("n3");
    burst_from_fiber(it, "n1",
                     [](context& self) { self.publish("news", number{}, {.reliable = true}); });
    it->run_for(2min);
    it.resume("n3");
    it.finish();
    for (const char* const id : {"n1", "n2", "n3"}) EXPECT_EQ(counts.received[id], total) << id;
    EXPECT_LE(counts.mailbox_peak, small.mailbox);
}

TEST(back_pressure, a_stuck_subscriber_stops_a_slow_publisher_too) {
    tally counts;
    small_world it(2, slow_readers(counts, 24h), in_a_line(limited(counts)));
    std::int64_t published = 0;
    it->find(node_id("n1"))->spawn_fiber("", [&](fiber_context& self) {
        for (; published < total; ++published) {
            self.sleep(20s);
            self.publish("news", number{});
        }
    });
    it->run_for(5h);
    EXPECT_LT(published, 100);
}

TEST(back_pressure, holds_for_many_topics_together) {
    tally counts;
    world_options options = in_a_line(limited(counts));
    options.link = {.bandwidth = 1'000, .queue_bytes_max = 1'000'000};
    small_world it(2, slow_readers(counts), options);
    it->run_for(1s);
    std::int64_t published = 0;
    burst_from_fiber(it, "n1", [&](context& self) {
        self.publish("topic " + std::to_string(published), number{});
        ++published;
    });
    it->run_for(1s);
    EXPECT_LT(published, 200);
    it->run_for(2h);
    EXPECT_EQ(published, total);
}

TEST(back_pressure, a_full_topic_does_not_block_the_subscriber_that_publishes_on_another) {
    tally counts;
    small_world it(2, slow_readers(counts), in_a_line(limited(counts)));
    it->find(node_id("n1"))->spawn_fiber("", [](fiber_context& self) {
        self.subscribe("raw");
        while (self.receive<number>()) self.publish("news", number{});
    });
    it->run_for(1s);
    burst_from_fiber(it, "n1", [](context& self) { self.publish("raw", number{}); });
    it->run_for(10min);
    EXPECT_EQ(counts.received["n2"], total);
}

TEST(back_pressure, a_full_mailbox_does_not_delay_the_quorum_of_a_multicall) {
    tally counts;
    small_world it(3, slow_readers(counts, 1h), limited(counts));
    it->find(node_id("n3"))->spawn_fiber("echo", [](fiber_context& self) {
        while (self.receive<number>()) self.reply(self.caller(), number{});
    });
    burst_from_fiber(it, "n1",
                     [](context& self) { self.send(actor_at("n2", "reader"), number{}); });
    it->run_for(1s);
    duration waited = 1h;
    it->find(node_id("n1"))->spawn_fiber("", [&](fiber_context& self) {
        const time_point start = self.now();
        const std::vector targets{actor_at("n2", "reader"), actor_at("n3", "echo")};
        EXPECT_TRUE(self.multicall<number>(targets, number{}, 3s, {.quorum = 1})[1].answer);
        waited = self.now() - start;
        counts.notices += self.receive<undelivered>(1s) ? 1 : 0;
    });
    it->run_for(10s);
    EXPECT_LT(waited, 1s);
    EXPECT_EQ(counts.notices, 1);
}

struct insistent {
    using accepts = messages<undelivered>;
    tally* counts;
    static void on_start(context& self) { self.send(actor_at("absent", "reader"), number{}); }
    void on_message(context& self, const undelivered&) const {
        ++counts->notices;
        on_start(self);
    }
};

TEST(back_pressure, time_passes_while_a_sender_retries_on_each_notice) {
    tally counts;
    small_world it(2, slow_readers(counts), limited(counts));
    it->find(node_id("n1"))->spawn<insistent>("", &counts);
    it->run_for(1s);
    EXPECT_GT(counts.notices, 1);
    EXPECT_LE(counts.notices, 100);
}

TEST(back_pressure, a_tree_refuses_reliable_delivery) {
    tally counts;
    small_world it(2, slow_readers(counts), in_a_line(limited(counts)));
    burst_from_fiber(it, "n1",
                     [](context& self) { self.publish("news", number{}, {.causal = true}); });
    EXPECT_TRUE(it.end_text().starts_with("exception: a reliable or causal message to all"));
}

TEST(mailbox, keeps_the_order_of_all_types_that_a_fiber_selects) {
    std::vector<std::size_t> order;
    small_world it(1, [&](node& here) {
        here.spawn_fiber("", [&](fiber_context& self) {
            self.send(self.self(), word{});
            self.send(self.self(), tick{});
            self.send(self.self(), number{});
            self.send(self.self(), word{});
            self.sleep(1ms);
            while (const auto next = self.receive<number, word>(1ms))
                order.push_back(next->index());
        });
    });
    it.finish();
    EXPECT_EQ(order, (std::vector<std::size_t>{1, 0, 1}));
}

TEST(limits, are_parsed_or_drawn) {
    EXPECT_EQ(parse_limits("usual").value(), queue_limits{});
    EXPECT_EQ(parse_limits("mailbox=4KB,absence=20s").value(),
              (queue_limits{.mailbox = 4'000, .absence = 20s}));
    EXPECT_NE(parse_limits("drawn", 1).value(), parse_limits("drawn", 2).value());
    for (const char* const text :
         {"", "mailbox", "mailbox=0B", "box=1KB", "absence=0s", "cache=1KB,"})
        EXPECT_FALSE(parse_limits(text)) << text;
}

}  // namespace back_pressure_test
