#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <functional>
#include <future>
#include <map>
#include <string>
#include <vector>

#include "raw_peer.hpp"
#include "reserved_port.hpp"
#include "socket_cluster.hpp"

// A lane has one connection for both directions, and reports each message that it cannot send.

namespace lanes_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;
using detail::frame_kind;

struct item {
    std::uint64_t number = 0;
    blob content;
};
PARTITA_MESSAGE(item, number, content)
struct note {};
PARTITA_MESSAGE(note)

/// Counts the items that arrive in the order of their numbers, from 0.
struct counter {
    using accepts = messages<item, note>;
    std::atomic<std::uint64_t>* count;
    void on_message(context&, const item& it) {
        if (it.number == *count) ++*count;
    }
    void on_message(context& self, const note& it) { self.reply(self.caller(), it); }
};

/// Runs a function as a handler, which cannot wait.
struct handler {
    using accepts = messages<note>;
    std::function<void(context&)> action;
    void on_start(context& self) { action(self); }
    void on_message(context&, const note&) {}
};

actor_id counter_on(const std::string& name) { return actor_id::named(node_id(name), "counter"); }

class lanes : public ::testing::Test {
   protected:
    /// A node whose members are n1, n2 and n3, and that dials only on request.
    socket_node_options options_of(const std::string& name, std::size_t threads = 1) {
        auto options = node_called(name, log);
        options.threads = threads;
        options.channels = {{.name = "wide", .parallelism = 3}};
        options.overlay_with = [](const peer_spec& self, std::uint64_t) {
            return std::make_unique<preset_overlay>(
                self.id, std::vector{node_id("n1"), node_id("n2"), node_id("n3")});
        };
        return options;
    }
    static std::unique_ptr<socket_node> counting_node(const socket_node_options& options,
                                                      std::atomic<std::uint64_t>& count) {
        return opened(options, [&](node& here) { here.spawn<counter>("counter", &count); });
    }
    static void send_items(socket_node& from, const std::string& to, std::uint64_t count,
                           std::size_t bytes = 0) {
        from.run([&](node& here) {
            here.spawn<handler>("", [=](context& self) {
                const blob content(std::string(bytes, 'c'));
                for (std::uint64_t number = 0; number < count; ++number)
                    self.send(counter_on(to), item{number, content});
            });
        });
    }
    static bool is_answered(socket_node& from, const std::string& to, const send_options& options) {
        std::promise<bool> answer;
        from.post([&](node& here) {
            here.spawn_fiber("", [&](fiber_context& self) {
                answer.set_value(
                    self.call<note>(counter_on(to), note{}, 1min, options).has_value());
            });
        });
        return answer.get_future().get();
    }

    log_lines log;
    const reserved_port closed_port;
    std::array<std::atomic<std::uint64_t>, 2> counts{};
};

TEST_F(lanes, reach_a_client_that_accepts_no_connections_on_every_channel) {
    // The client has the higher id or the lower one, and declares no channel.
    for (const std::string client_name : {"n1", "n3"}) {
        for (const std::size_t threads : {1U, 3U}) {
            const auto server = counting_node(options_of("n2", threads), counts[0]);
            auto options = options_of(client_name, threads);
            options.channels = {};
            options.advertise = closed_port.address();
            const auto client = counting_node(options, counts[1]);
            client->connect(server->self());
            ASSERT_TRUE(eventually([&] { return is_connected(*server, client->id()); }));
            for (const channel route : {channel(), channel("wide"), channel("undeclared")}) {
                for (const std::uint64_t key : {0U, 1U, 2U}) {
                    const send_options sending{.channel = route, .partition_key = key};
                    EXPECT_TRUE(is_answered(*server, client_name, sending)) << log.text();
                    EXPECT_TRUE(is_answered(*client, "n2", sending)) << log.text();
                }
            }
        }
    }
}

TEST_F(lanes, let_a_client_that_accepts_no_connections_join_a_server_that_restarts) {
    const reserved_port server_port;
    const auto options_as = [&](const std::string& name, const std::string& role) {
        auto options = options_of(name, 2);
        overlay_options setup = parse_overlay("client-server:" + role).value();
        if (role == "client") setup.contacts = {contact_at(server_port.address())};
        options.overlay_with = [setup](const peer_spec& self, std::uint64_t incarnation) {
            return make_overlay(setup, self, incarnation);
        };
        options.role = role;
        if (role == "client") options.advertise = closed_port.address();
        if (role == "server") options.listen = server_port.address();
        return options;
    };
    const auto client = counting_node(options_as("n2", "client"), counts[1]);
    for (const char* start : {"first", "second"}) {
        const auto server = counting_node(options_as("n1", "server"), counts[0]);
        const auto has_route = [](socket_node& from, node_id to) {
            bool result = false;
            from.run([&](node& here) { result = here.overlay().next_hop(to).has_value(); });
            return result && is_connected(from, to);
        };
        ASSERT_TRUE(eventually([&] {
            return has_route(*client, server->id()) && has_route(*server, client->id());
        })) << start
            << log.text();
        EXPECT_TRUE(is_answered(*client, "n1", {})) << start << log.text();
        EXPECT_TRUE(is_answered(*server, "n2", {.channel = channel("other")})) << start;
    }
}

TEST_F(lanes, lose_and_reorder_nothing_when_both_nodes_dial_at_once) {
    constexpr std::uint64_t items = 200;
    for (std::size_t round = 0; round < 40; ++round) {
        counts[0] = counts[1] = 0;
        const auto n1 = counting_node(options_of("n1", 1 + round % 2), counts[0]);
        const auto n2 = counting_node(options_of("n2", 1 + round % 3), counts[1]);
        // Both have queued their items before either learns the address of the other.
        n1->connect(contact_named("n2"));
        n2->connect(contact_named("n1"));
        send_items(*n1, "n2", items);
        send_items(*n2, "n1", items);
        n1->connect(round % 4 == 0 ? contact_at(n2->self().address) : n2->self());
        n2->connect(round % 5 == 0 ? contact_at(n1->self().address) : n1->self());
        ASSERT_TRUE(eventually([&] { return counts[0] == items && counts[1] == items; }))
            << round << ": " << counts[0] << ", " << counts[1] << "\n"
            << log.text();
        constexpr std::uint64_t declared_lanes = 4;
        ASSERT_TRUE(eventually([&] { return n1->count().connections == declared_lanes; }));
    }
}

TEST_F(lanes, replace_a_connection_only_if_the_peer_has_lost_it) {
    const auto n1 = opened(options_of("n1"));
    const auto first_frame = [](const raw_socket& socket, std::uint64_t lost_turn) {
        raw_frames frames(socket);
        EXPECT_TRUE(frames.dial_as("n2", {.channel = "", .lost_turn = lost_turn}));
        return frames.receive().value();
    };
    const raw_socket first(n1->self().address);
    const std::uint64_t turn = detail::decode_turn(first_frame(first, 0).second).value();
    EXPECT_EQ(first_frame(raw_socket(n1->self().address), 0).first, frame_kind::goodbye);
    const raw_socket next(n1->self().address);
    EXPECT_GT(detail::decode_turn(first_frame(next, turn).second), turn);
    first.wait_for_close();
}

TEST_F(lanes, reach_a_node_whose_long_name_is_not_known_yet) {
    const std::string name = "a node known by its id, " + closed_port.address();
    const deaf_peer peer(name);
    const auto n1 = opened(options_of("n1"));
    ASSERT_NE(node_id(name).name(), name);
    n1->connect({node_id(name), "", peer.address(), ""});
    EXPECT_TRUE(eventually([&] { return is_connected(*n1, node_id(name)); })) << log.text();
}

TEST_F(lanes, learn_the_long_name_of_a_node_behind_a_relay) {
    const auto n1 = opened(options_of("n1"));
    const raw_socket relay(n1->self().address);
    raw_frames frames(relay);
    ASSERT_TRUE(frames.dial_as("n2"));
    const std::string name = "a node behind a relay";
    frames.send(frame_kind::node_name, std::as_bytes(std::span(name)));
    EXPECT_TRUE(eventually([&] { return node_id(name).name() == name; }));
}

TEST_F(lanes, count_and_log_each_message_that_they_drop) {
    auto options = options_of("n1");
    options.limits.queue_bytes_max = 10 * (1'000 + 300);
    auto n1 = opened(options);
    n1->connect(contact_named("n2"));
    send_items(*n1, "n2", 25, 1'000);
    send_items(*n1, "n3", 1);
    const std::map<std::string, std::uint64_t> losses{{"not connected", 1},
                                                      {"send queue full", 15}};
    EXPECT_TRUE(eventually([&] { return n1->count().losses == losses; })) << log.text();
    EXPECT_TRUE(eventually([&] { return log.count("(not connected): item") == 1; })) << log.text();
    n1.reset();
    EXPECT_EQ(log.count("n1: dropped 10 messages (disconnected): item"), 1U) << log.text();
}

TEST_F(lanes, of_another_thread_have_a_bounded_queue) {
    std::promise<void> resume;
    auto options = options_of("n1", 2);
    options.limits.queue_bytes_max = 10 * (1'000 + 300);
    const auto n1 = opened(options);
    n1->post_to(1, [&](node&) { resume.get_future().wait(); });
    // Of two neighbouring lanes, one belongs to the blocked thread.
    n1->run([](node& here) {
        here.spawn<handler>("", [](context& self) {
            for (std::uint64_t number = 0; number < 50; ++number) {
                self.send(counter_on("n2"), item{number, blob(std::string(1'000, 'c'))},
                          {.channel = channel("wide"), .partition_key = number % 2});
            }
        });
    });
    EXPECT_TRUE(eventually([&] { return n1->count().losses["queue between threads full"] == 15; }));
    resume.set_value();
}

TEST_F(lanes, are_acknowledged_only_when_the_peer_has_room_for_their_bytes) {
    const auto n1 = opened(options_of("n1"));
    const auto n2 = counting_node(options_of("n2"), counts[1]);
    const auto send = [&](std::uint64_t number, std::size_t bytes) {
        n1->run([&](node& here) {
            here.spawn<handler>("", [&](context& self) {
                self.send(counter_on("n2"), item{number, blob(std::string(bytes, 'c'))});
            });
        });
    };
    const auto is_acknowledged = [&] {
        bool answer = false;
        n1->run([&](node&) { answer = n1->is_acknowledged(0); });
        return answer;
    };
    n1->connect(n2->self());
    send(0, 1);
    ASSERT_TRUE(eventually([&] { return counts[1] == 1; }));
    std::promise<void> blocked;
    std::promise<void> resume;
    n2->post([&](node&) {
        blocked.set_value();
        resume.get_future().wait();
    });
    blocked.get_future().wait();
    send(1, 32 << 20);
    EXPECT_TRUE(eventually([&] { return !is_acknowledged(); }));
    resume.set_value();
    EXPECT_TRUE(eventually([&] { return counts[1] == 2 && is_acknowledged(); }));
}

TEST_F(lanes, on_a_monotonic_channel_keep_the_newest_message_of_each_type) {
    auto options = options_of("n1");
    options.channels = {{.name = "", .monotonic = true, .send_window = 1h}};
    const auto n1 = opened(options);
    options.name = "n2";
    const auto n2 = counting_node(options, counts[1]);
    n1->connect(n2->self());
    n1->run([](node& here) {
        here.spawn<handler>("", [](context& self) {
            for (const std::uint64_t number : {0U, 7U, 7U, 1U})
                self.send(counter_on("n2"), item{number, {}});
            self.send(counter_on("n2"), note{});
        });
    });
    EXPECT_TRUE(eventually([&] { return counts[1] == 2; })) << counts[1];
    EXPECT_EQ(n1->count().messages_shed, 2U);
    EXPECT_TRUE(n1->count().losses.empty());
}

}  // namespace lanes_test
