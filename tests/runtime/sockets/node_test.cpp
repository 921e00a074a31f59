#include <partita/runtime/interposition.hpp>
#include <partita/runtime/socket_node.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <future>
#include <map>

#include "socket_cluster.hpp"

namespace node_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;

struct data_message {
    std::uint64_t sender = 0;
    std::uint64_t number = 0;
    blob content;
};
PARTITA_MESSAGE(data_message, sender, number, content)
struct receipt {
    std::uint64_t number = 0;
    std::uint64_t digest = 0;
};
PARTITA_MESSAGE(receipt, number, digest)

constexpr channel wide{"wide"};

/// Answers each message with the digest of its content.
class digest_server {
   public:
    using accepts = messages<data_message>;
    void on_message(context& self, const data_message& it) {
        self.reply(self.caller(), receipt{it.number, digest_of(it.content.bytes())});
    }
};

/// Records the order in which the messages of each sender arrive.
class order_recorder {
   public:
    using accepts = messages<data_message>;
    explicit order_recorder(std::map<std::uint64_t, std::vector<std::uint64_t>>& received,
                            std::atomic<std::size_t>& count)
        : received_(received), count_(count) {}
    void on_message(context&, const data_message& it) {
        received_[it.sender].push_back(it.number);
        ++count_;
    }

   private:
    std::map<std::uint64_t, std::vector<std::uint64_t>>& received_;
    std::atomic<std::size_t>& count_;
};

/// Sends one message reliably and records the outcome.
class one_shot_sender {
   public:
    using accepts = messages<undelivered, receipt>;
    one_shot_sender(blob content, std::promise<undelivered>& outcome)
        : content_(std::move(content)), outcome_(outcome) {}
    void on_start(context& self) {
        self.send(actor_id::named(node_id("n1"), "server"), data_message{1, 1, content_},
                  {.reliable = true});
    }
    void on_message(context&, const undelivered& it) { outcome_.set_value(it); }
    void on_message(context&, const receipt&) {}

   private:
    blob content_;
    std::promise<undelivered>& outcome_;
};

std::string content_of(std::size_t bytes) {
    std::string content(bytes, ' ');
    for (std::size_t offset = 0; offset < bytes; ++offset)
        content[offset] = static_cast<char>(mix_bits(offset / 8) >> 8);
    return content;
}

void start_server(node& here) { here.spawn<digest_server>("server"); }

/// Calls the server of n1 from a fiber on that node, and waits for the receipt.
tl::expected<receipt, call_error> sent(socket_node& from, const data_message& it,
                                       const send_options& options = {}) {
    std::promise<tl::expected<receipt, call_error>> answer;
    from.post([&](node& here) {
        here.spawn_fiber("", [&](fiber_context& self) {
            answer.set_value(
                self.call<receipt>(actor_id::named(node_id("n1"), "server"), it, 10s, options));
        });
    });
    return answer.get_future().get();
}

class socket_nodes : public ::testing::Test {
   protected:
    std::unique_ptr<socket_node> second(const socket_node& first, socket_node_options options) {
        const std::vector<peer_spec> contacts{contact_at(first.self().address)};
        options.overlay_with = [contacts](const peer_spec& self, std::uint64_t incarnation) {
            return make_overlay({.contacts = contacts}, self, incarnation);
        };
        return opened(options);
    }
    bool are_connected(socket_node& one, socket_node& other) {
        return eventually(
            [&] { return is_connected(one, other.id()) && is_connected(other, one.id()); });
    }

    log_lines log;
};

TEST_F(socket_nodes, that_know_one_address_find_each_other_and_call) {
    const auto n1 = opened(node_called("n1", log), start_server);
    const auto n2 = second(*n1, node_called("n2", log));
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    const auto answer = sent(*n2, {1, 7, blob("hello")});
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->number, 7U);
    EXPECT_EQ(answer->digest, digest_of(blob("hello").bytes()));
}

TEST_F(socket_nodes, do_not_run_an_action_after_reporting_that_they_stopped) {
    std::promise<void> resume;
    std::promise<void> drained;
    std::atomic<bool> ran = false;
    const auto n1 = opened(node_called("n1", log));
    n1->post([&](node&) { resume.get_future().wait(); });
    n1->stop();
    EXPECT_FALSE(n1->run([&](node&) { ran = true; }));
    n1->post([&](node&) { drained.set_value(); });
    resume.set_value();
    drained.get_future().wait();
    EXPECT_FALSE(ran);
}

TEST_F(socket_nodes, use_calendar_time) {
    const auto n1 = opened(node_called("n1", log));
    std::promise<duration> outcome;
    n1->post([&](node& here) {
        here.spawn_fiber(
            "", [&](fiber_context& self) { outcome.set_value(self.now().time_since_epoch()); });
    });
    // Even if its clock is inaccurate, this machine was not started in 1970.
    constexpr auto year = std::chrono::hours(24 * 365);
    const duration calendar = std::chrono::system_clock::now().time_since_epoch();
    EXPECT_LT(std::chrono::abs(outcome.get_future().get() - calendar), year);
}

TEST_F(socket_nodes, carry_contents_of_every_size_intact) {
    const auto n1 = opened(node_called("n1", log), start_server);
    const auto n2 = second(*n1, node_called("n2", log));
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    for (const std::size_t bytes : {0UL, 1UL, 100UL, 4'095UL, 4'096UL, 16'383UL, 16'384UL, 65'537UL,
                                    131'072UL, 1'000'001UL, 8'388'608UL, 20'000'000UL}) {
        const blob content(content_of(bytes));
        const auto answer = sent(*n2, {1, bytes, content});
        ASSERT_TRUE(answer) << bytes;
        EXPECT_EQ(answer->number, bytes);
        EXPECT_EQ(answer->digest, digest_of(content.bytes())) << bytes;
    }
}

TEST_F(socket_nodes, refuse_an_oversized_message_and_deliver_later_ones) {
    auto options = node_called("n1", log);
    options.limits.frame_bytes_max = 5'000;
    const auto n1 = opened(options, start_server);
    options.name = "n2";
    const auto n2 = second(*n1, options);
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    const blob too_long(content_of(5'000));
    n2->run([&](node& here) {
        here.spawn_fiber("", [&](fiber_context& self) {
            self.send(actor_id::named(node_id("n1"), "server"), data_message{1, 1, too_long});
        });
    });
    EXPECT_TRUE(sent(*n2, {1, 2, blob(content_of(4'800))}));
    std::promise<undelivered> outcome;
    n2->run([&](node& here) { here.spawn<one_shot_sender>("", too_long, outcome); });
    const undelivered report = outcome.get_future().get();
    EXPECT_EQ(report.tries, 0U);
    EXPECT_EQ(report.reason, "longer than a message may be");
    EXPECT_EQ(n1->count().malformed, 0U) << log.text();
    EXPECT_TRUE(eventually([&] {
        return log.count("(longer than a message may be): data_m") != 0;
    })) << log.text();
}

TEST_F(socket_nodes, compress_and_decompress_on_a_compressed_channel) {
    auto options = node_called("n1", log);
    options.channels = {{.name = "wide", .compression = 3}};
    const auto n1 = opened(options, start_server);
    options.name = "n2";
    const auto n2 = second(*n1, options);
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    for (const std::string& text : {std::string(3'000'000, 'z'), content_of(200'000),
                                    std::string("short"), std::string(300, 'y')}) {
        const auto answer = sent(*n2, {1, 1, blob(text)}, {.channel = wide});
        ASSERT_TRUE(answer);
        EXPECT_EQ(answer->digest, digest_of(blob(text).bytes()));
    }
}

TEST_F(socket_nodes, keep_the_order_of_each_sender_over_eight_connections) {
    std::map<std::uint64_t, std::vector<std::uint64_t>> received;
    std::atomic<std::size_t> count{0};
    auto options = node_called("n1", log);
    options.channels = {{.name = "wide", .parallelism = 8}};
    const auto n1 =
        opened(options, [&](node& here) { here.spawn<order_recorder>("ledger", received, count); });
    options.name = "n2";
    const auto n2 = second(*n1, options);
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    constexpr std::uint64_t senders = 20;
    constexpr std::uint64_t messages_each = 200;
    n2->post([&](node& here) {
        for (std::uint64_t sender = 0; sender < senders; ++sender) {
            here.spawn_fiber("", [=](fiber_context& self) {
                const auto to = actor_id::named(node_id("n1"), "ledger");
                for (std::uint64_t number = 0; number < messages_each; ++number) {
                    const blob content(content_of(number % 7 == 0 ? 50'000 : 10));
                    self.send(to, data_message{sender, number, content}, {.channel = wide});
                    if (number % 20 == 0) self.sleep(1ms);
                }
            });
        }
    });
    ASSERT_TRUE(eventually([&] { return count == senders * messages_each; })) << count;
    n1->run([&](node&) {
        for (const auto& [sender, numbers] : received) {
            EXPECT_TRUE(std::is_sorted(numbers.begin(), numbers.end())) << sender;
            EXPECT_EQ(numbers.size(), messages_each);
        }
    });
}

/// Busy-waits, so that time passes inside a handler.
void spend(duration time) {
    const auto until = std::chrono::steady_clock::now() + time;
    while (std::chrono::steady_clock::now() < until) {
    }
}

/// Delays the first message briefly, and takes longer than that delay to handle the second.
void hold_the_first(node& here, direction where) {
    here.hooks().install("late", [where](direction way, const envelope& message) {
        data_message it;
        if (way != where || message.type->hash != message_type_of<data_message>.hash ||
            !decode(message.payload, it)) {
            return disposition::pass();
        }
        if (it.number == 0) return disposition::hold(1ms, "late");
        if (it.number == 1) spend(3ms);
        return disposition::pass();
    });
}

class hooks_of_socket_nodes : public socket_nodes,
                              public ::testing::WithParamInterface<direction> {};

TEST_P(hooks_of_socket_nodes, keep_later_messages_behind_a_held_one) {
    std::map<std::uint64_t, std::vector<std::uint64_t>> received;
    std::atomic<std::size_t> count{0};
    const auto n1 = opened(node_called("n1", log), [&](node& here) {
        here.spawn<order_recorder>("ledger", received, count);
    });
    const auto n2 = second(*n1, node_called("n2", log));
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    (GetParam() == direction::send ? n2 : n1)->run([](node& here) {
        hold_the_first(here, GetParam());
    });
    n2->run([](node& here) {
        here.spawn_fiber("", [](fiber_context& self) {
            for (std::uint64_t number = 0; number < 4; ++number)
                self.send(actor_id::named(node_id("n1"), "ledger"), data_message{1, number, {}});
        });
    });
    ASSERT_TRUE(eventually([&] { return count == 4; })) << count;
    n1->run([&](node&) { EXPECT_EQ(received[1], (std::vector<std::uint64_t>{0, 1, 2, 3})); });
}

INSTANTIATE_TEST_SUITE_P(when, hooks_of_socket_nodes,
                         ::testing::Values(direction::send, direction::receive),
                         [](const auto& param_info) {
                             return param_info.param == direction::send ? "sending" : "receiving";
                         });

TEST_F(socket_nodes, queue_messages_until_there_is_a_connection) {
    const auto both = [](const peer_spec& self, std::uint64_t) {
        return std::make_unique<preset_overlay>(self.id, std::vector{node_id("n1"), node_id("n2")});
    };
    auto options = node_called("n1", log);
    options.overlay_with = both;
    auto n1 = opened(options, start_server);
    const peer_spec first = n1->self();
    n1.reset();
    options.name = "n2";
    const auto n2 = opened(options);
    n2->connect(first);
    std::promise<tl::expected<receipt, call_error>> answer;
    n2->post([&](node& here) {
        here.spawn_fiber("", [&](fiber_context& self) {
            const auto server_id = actor_id::named(node_id("n1"), "server");
            answer.set_value(self.call<receipt>(server_id, data_message{1, 1, blob("early")}, 9s));
        });
    });
    ASSERT_TRUE(eventually([&] { return log.count("no connection to") != 0; }));
    options.name = "n1";
    options.listen = first.address;
    n1 = opened(options, start_server);
    EXPECT_TRUE(answer.get_future().get());
}

TEST_F(socket_nodes, reconnect_when_a_peer_restarts_and_report_down_and_up) {
    auto n1 = opened(node_called("n1", log), start_server);
    const std::string address = n1->self().address;
    const auto n2 = second(*n1, node_called("n2", log));
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    std::atomic<int> ups{0};
    std::atomic<int> downs{0};
    n2->run([&](node& here) {
        here.on_up([&](node_id) { ++ups; }, {.node = node_id("n1")});
        here.on_down([&](node_id, std::string_view) { ++downs; }, {.node = node_id("n1")});
    });
    for (int time = 1; time <= 3; ++time) {
        // A lane that ends its handshake after the other has closed would report the peer again.
        ASSERT_TRUE(eventually([&] {
            return n1->count().connections == 2 && n2->count().connections == 2;
        })) << log.text();
        ASSERT_TRUE(sent(*n2, {1, 1, blob("before")})) << log.text();
        n1.reset();
        ASSERT_TRUE(eventually([&] { return downs == time; })) << log.text();
        auto options = node_called("n1", log);
        options.listen = address;
        n1 = opened(options, start_server);
        ASSERT_TRUE(eventually([&] { return ups == time; })) << log.text();
        ASSERT_TRUE(sent(*n2, {1, 1, blob("again")})) << log.text();
    }
}

TEST_F(socket_nodes, stay_disconnected_during_a_partition_and_reconnect_after_it) {
    std::atomic<bool> cut{false};
    const auto on_that_network = [&](const std::string& name) {
        auto options = node_called(name, log);
        options.timing.silence_max = 200ms;
        options.timing.reconnect_most = 100ms;
        // Cutting one direction is enough.
        options.passes = [&](node_id from, node_id) { return !cut || from == node_id("n2"); };
        return options;
    };
    const auto n1 = opened(on_that_network("n1"), start_server);
    const auto n2 = second(*n1, on_that_network("n2"));
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    cut = true;
    EXPECT_TRUE(eventually([&] { return !is_connected(*n1, n2->id()); })) << log.text();
    EXPECT_TRUE(eventually([&] { return !is_connected(*n2, n1->id()); })) << log.text();
    std::this_thread::sleep_for(300ms);
    EXPECT_FALSE(is_connected(*n1, n2->id()));
    cut = false;
    EXPECT_TRUE(are_connected(*n1, *n2)) << log.text();
}

TEST_F(socket_nodes, with_different_secrets_refuse_each_other_and_log_the_reason) {
    auto options = node_called("n1", log);
    options.security.secret = "the secret of the first node";
    const auto n1 = opened(options, start_server);
    options.name = "n2";
    options.security.secret = "another secret, of the second";
    const auto n2 = second(*n1, options);
    ASSERT_TRUE(eventually([&] { return n1->count().refused != 0; }));
    EXPECT_FALSE(is_connected(*n1, n2->id()));
    EXPECT_EQ(n1->count().messages_received, 0U);
    EXPECT_NE(log.count("secret"), 0U) << log.text();
}

TEST_F(socket_nodes, of_different_clusters_refuse_each_other) {
    const auto n1 = opened(node_called("n1", log), start_server);
    auto options = node_called("n2", log);
    options.cluster = "elsewhere";
    const auto n2 = second(*n1, options);
    ASSERT_TRUE(eventually([&] { return n1->count().refused != 0; }));
    EXPECT_FALSE(is_connected(*n1, n2->id()));
    EXPECT_NE(log.count("cluster"), 0U) << log.text();
}

TEST_F(socket_nodes, report_which_option_is_invalid) {
    const auto n1 = opened(node_called("n1", log));
    const auto error_of = [&](auto&& change) {
        auto options = node_called("n2", log);
        change(options);
        const auto result = socket_node::open(options, {});
        return result ? std::string("opened") : result.error();
    };
    const auto has = [](const std::string& text, const std::string& part) {
        return text.find(part) != std::string::npos;
    };
    const std::string taken = n1->self().address;
    EXPECT_PRED2(has, error_of([&](auto& setup) { setup.listen = taken; }), "in use");
    EXPECT_PRED2(has, error_of([](auto& setup) { setup.listen = "nonsense"; }), "host:port");
    EXPECT_PRED2(has, error_of([](auto& setup) { setup.listen = "127.0.0.1:99999"; }), "65535");
    EXPECT_PRED2(has, error_of([](auto& setup) { setup.name = ""; }), "name");
    const std::string endless(256, 'x');
    EXPECT_PRED2(has, error_of([&](auto& setup) { setup.name = endless; }), "node name");
    EXPECT_PRED2(has, error_of([&](auto& setup) { setup.cluster = endless; }), "cluster name");
    EXPECT_PRED2(has, error_of([&](auto& setup) { setup.channels = {{.name = endless}}; }),
                 "channel name");
    EXPECT_PRED2(has, error_of([](auto& setup) { setup.threads = 0; }), "threads");
    EXPECT_PRED2(has, error_of([](auto& setup) {
                     setup.threads = 2;
                     setup.clock = [] { return time_point{}; };
                 }),
                 "one thread");
    EXPECT_PRED2(has, error_of([](auto& setup) { setup.security.secret = "short"; }), "secret");
    EXPECT_PRED2(has,
                 error_of([](auto& setup) { setup.channels = {{.name = "x", .parallelism = 0}}; }),
                 "parallelism");
    EXPECT_PRED2(has, error_of([](auto& setup) {
                     setup.security.tls = tls_options{"/none/a", "/none/b", "/none/c"};
                 }),
                 "/none/");
}

TEST_F(socket_nodes, run_actors_of_one_node_on_several_threads) {
    std::array<std::atomic<bool>, 6> has_route{};
    std::atomic<int> answers{0};
    std::array<std::atomic<int>, 4> errors{};  // by call_error
    auto options = node_called("n1", log);
    options.threads = 3;
    options.channels = {{.name = "wide", .parallelism = 4}};
    const auto n1 = opened(options, start_server);
    options.name = "n2";
    const auto n2 = second(*n1, options);
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    // The other threads learn the routes slightly later than the first.
    ASSERT_TRUE(eventually([&] {
        for (std::size_t thread = 0; thread < 3; ++thread) {
            n2->post_to(thread, [&has_route, thread](node& here) {
                has_route[thread] = here.overlay().next_hop(node_id("n1")).has_value();
            });
            n1->post_to(thread, [&has_route, thread](node& here) {
                has_route[3 + thread] = here.overlay().next_hop(node_id("n2")).has_value();
            });
        }
        return std::all_of(has_route.begin(), has_route.end(),
                           [](const auto& each) { return each.load(); });
    }));
    for (std::size_t thread = 0; thread < 3; ++thread) {
        n2->post_to(thread, [&](node& here) {
            here.spawn_fiber("", [&](fiber_context& self) {
                for (std::uint64_t number = 0; number < 100; ++number) {
                    const auto answer =
                        self.call<receipt>(actor_id::named(node_id("n1"), "server"),
                                           data_message{1, number, blob(content_of(number * 100))},
                                           10s, {.channel = wide});
                    if (answer && answer->number == number) ++answers;
                    if (!answer) ++errors.at(static_cast<std::size_t>(answer.error()));
                }
            });
        });
    }
    EXPECT_TRUE(eventually([&] { return answers == 300; }))
        << answers << ", timeouts " << errors[0] << ", no actor " << errors[1] << ", node down "
        << errors[2] << "\n"
        << log.text();
}

TEST_F(socket_nodes, deliver_local_messages_when_only_a_timer_wakes_them) {
    const auto n1 = opened(node_called("n1", log));
    std::promise<std::string> outcome;
    n1->post([&](node& here) {
        here.spawn_fiber("", [&](fiber_context& self) {
            self.sleep(50ms);
            self.monitor(actor_id::named(node_id("n2"), "nobody"));
            outcome.set_value(self.receive<down>()->reason);
        });
    });
    auto reason = outcome.get_future();
    ASSERT_EQ(reason.wait_for(20s), std::future_status::ready) << "it sleeps";
    EXPECT_FALSE(reason.get().empty());
}

}  // namespace node_test
