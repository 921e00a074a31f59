#include <gtest/gtest.h>

#include <atomic>
#include <future>

#include <partita/runtime/membership.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/runtime/socket_node.hpp>

#include "raw_peer.hpp"
#include "socket_cluster.hpp"

// An unknown, broken or slow peer loses its connection and causes a log line. The node survives.

namespace abuse_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;
using detail::frame_kind;

struct knock {
    std::uint64_t number = 0;
    blob weight;
};
PARTITA_MESSAGE(knock, number, weight)
struct come_in {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(come_in, number)

class echo_server {
   public:
    using accepts = messages<knock>;
    void on_message(context& self, const knock& it) {
        self.reply(self.caller(), come_in{it.number});
    }
};

/// Sends more than a queue holds, and cannot wait.
class burst_sender {
   public:
    using accepts = messages<come_in>;
    burst_sender(actor_id to, blob weight) : to_(to), weight_(std::move(weight)) {}
    void on_start(context& self) {
        for (std::uint64_t index = 0; index < 100; ++index) self.send(to_, knock{index, weight_});
    }
    void on_message(context&, const come_in&) {}

   private:
    actor_id to_;
    blob weight_;
};

class a_node_on_sockets : public ::testing::Test {
   protected:
    void start(const std::function<void(socket_node_options&)>& change = {}) {
        auto options = node_called("n1", log);
        if (change) change(options);
        node_ = opened(options, [](node& here) { here.spawn<echo_server>("door"); });
    }
    [[nodiscard]] std::string address() const { return node_->self().address; }

    /// Returns true if another node can connect and gets an answer.
    [[nodiscard]] bool serves() {
        const auto guest = opened(node_called("guest", log, {contact_at(address())}));
        std::promise<bool> answered;
        guest->post([&](node& here) {
            here.spawn_fiber("", [&](fiber_context& self) {
                const auto door = actor_id::named(node_id("n1"), "door");
                bool replied = false;
                for (int time = 0; time < 100 && !replied; ++time) {
                    replied = self.call<come_in>(door, knock{1, {}}, 200ms).has_value();
                }
                answered.set_value(replied);
            });
        });
        return answered.get_future().get();
    }

    log_lines log;
    std::unique_ptr<socket_node> node_;
};

TEST_F(a_node_on_sockets, closes_a_connection_that_sends_garbage_and_logs_one_line) {
    start([](auto& options) { options.limits.handshake_max = 300ms; });
    random_source bytes(1);
    for (int time = 0; time < 50; ++time) {
        const raw_socket stranger(address());
        std::vector<std::byte> garbage(1 + bytes.below(5'000));
        for (std::byte& each : garbage) each = static_cast<std::byte>(bytes.below(256));
        stranger.write(garbage);
        stranger.wait_for_close();
    }
    ASSERT_TRUE(eventually([&] { return log.count("a connection ended") == 50; })) << log.text();
    EXPECT_EQ(node_->count().messages_received, 0U);
    EXPECT_TRUE(serves());
}

TEST_F(a_node_on_sockets, closes_a_connection_whose_handshake_times_out) {
    start([](auto& options) { options.limits.handshake_max = 50ms; });
    const raw_socket silent(address());
    silent.wait_for_close();
    const raw_socket half(address());
    half.write(std::array<std::byte, 7>{});
    half.wait_for_close();
    EXPECT_TRUE(eventually([&] { return log.count("too long") == 2; })) << log.text();
    EXPECT_TRUE(serves());
}

TEST_F(a_node_on_sockets, accepts_no_message_before_the_handshake) {
    start();
    const raw_socket stranger(address());
    raw_frames frames(stranger);
    frames.send(frame_kind::message, std::vector<std::byte>(100));
    stranger.wait_for_close();
    EXPECT_EQ(node_->count().messages_received, 0U);
    EXPECT_TRUE(eventually([&] { return node_->count().malformed == 1; })) << log.text();
}

TEST_F(a_node_on_sockets, closes_an_established_connection_at_its_first_bad_frame) {
    start();
    const auto expect_closed_by =
        [&](const std::function<void(raw_frames&, const raw_socket&)>& send_bad_frame) {
            const raw_socket peer(address());
            raw_frames frames(peer);
            ASSERT_TRUE(frames.dial_as("n7"));
            send_bad_frame(frames, peer);
            peer.wait_for_close();
        };
    expect_closed_by(
        [](raw_frames& frames, const raw_socket&) { frames.send(frame_kind::hello, {}); });
    expect_closed_by([](raw_frames& frames, const raw_socket&) {
        frames.send(frame_kind::message, std::vector<std::byte>(10));
    });
    expect_closed_by([](raw_frames&, const raw_socket& peer) {
        // A frame that was sent before: its number is out of order.
        peer.write(detail::small_frame(frame_kind::ping, 0, {}));
    });
    expect_closed_by([](raw_frames&, const raw_socket& peer) {
        auto frame = detail::small_frame(frame_kind::ping, 2, {});
        frame[13] ^= std::byte{1};
        peer.write(frame);
    });
    EXPECT_TRUE(eventually([&] { return node_->count().malformed == 4; })) << log.text();
    EXPECT_EQ(node_->count().messages_received, 0U);
    EXPECT_TRUE(serves());
}

TEST_F(a_node_on_sockets, survives_a_peer_that_disconnects_in_the_middle_of_a_frame) {
    start();
    for (int time = 0; time < 20; ++time) {
        const raw_socket peer(address());
        raw_frames frames(peer);
        ASSERT_TRUE(frames.dial_as("n7"));
        detail::frame_header header;
        header.kind = frame_kind::message;
        header.body_bytes = 60'000'000;
        header.sequence = 2;
        peer.write(detail::encode(header));
        peer.write(std::vector<std::byte>(1'000));
    }
    EXPECT_TRUE(serves());
}

TEST_F(a_node_on_sockets, does_not_count_a_peer_that_disconnects_before_its_welcome) {
    std::atomic<bool> has_proof{false};
    std::atomic<bool> is_reset{false};
    start([&](auto& options) {
        // The node calls this after reading the proof and before writing the welcome.
        options.passes = [&](node_id, node_id) {
            has_proof = true;
            return eventually([&] { return is_reset.load(); });
        };
    });
    raw_socket peer(address());
    raw_frames frames(peer);
    detail::handshake side({.self = {"n7", 1, "", ""}, .cluster = "partita", .secret = ""}, {}, {},
                           {});
    frames.send(frame_kind::hello, side.start().body);
    const auto [kind, challenge] = frames.receive().value();
    frames.send(frame_kind::proof, side.on_frame(kind, challenge).send.value().body);
    EXPECT_TRUE(eventually([&] { return has_proof.load(); }));
    peer.reset();
    is_reset = true;

    EXPECT_TRUE(eventually([&] { return node_->count().refused == 1; })) << log.text();
    node_->run([](node&) {});  // waits until the node has handled the proof
    EXPECT_EQ(node_->count().accepted, 0U);
    EXPECT_EQ(node_->count().connections, 0U);
    node_.reset();  // its options refer to the flags
}

TEST_F(a_node_on_sockets, refuses_connections_beyond_its_limit_and_accepts_them_later) {
    start([](auto& options) { options.limits.connections_max = 8; });
    {
        std::vector<raw_socket> strangers;
        for (int count = 0; count < 12; ++count) strangers.emplace_back(address());
        EXPECT_TRUE(eventually([&] { return node_->count().refused == 4; }));
    }
    EXPECT_TRUE(serves());
}

TEST_F(a_node_on_sockets, survives_a_thousand_short_connections) {
    start();
    for (int count = 0; count < 1'000; ++count) {
        const raw_socket stranger(address());
        ASSERT_TRUE(stranger.connected()) << count;
    }
    EXPECT_TRUE(eventually([&] { return node_->count().refused == 1'000; }))
        << node_->count().refused;
    EXPECT_TRUE(serves());
}

std::vector<std::byte> message_of(const detail::message_header& header, const payload& content) {
    const auto front = detail::encode(header);
    std::vector<std::byte> body(front.begin(), front.end());
    body.insert(body.end(), content.bytes().begin(), content.bytes().end());
    return body;
}

TEST_F(a_node_on_sockets, keeps_serving_when_a_member_announces_100000_fake_members) {
    start([](auto& options) { options.timing = {}; });
    const raw_socket peer(address());
    raw_frames frames(peer);
    ASSERT_TRUE(frames.dial_as("n7"));
    membership_news news;
    for (int number = 0; number < 100'000; ++number) {
        membership_record& record = news.records.emplace_back();
        record.node = contact_named("x" + std::to_string(number));
        record.node.address = "127.0.0.1:1";
        record.incarnation = 1;
    }
    payload content;
    encode(content, checked(std::move(news)));
    detail::message_header header;
    header.source = {node_id("n7"), 1};
    header.destination = actor_id::named(node_id("n1"), membership_name);
    header.type = message_type_of<membership_news>.hash;
    frames.send(frame_kind::message, message_of(header, content));
    std::size_t members = 0;
    EXPECT_TRUE(eventually([&] {
        node_->run([&](node& here) { members = here.members().size(); });
        return members > 100;
    }));
    EXPECT_LT(members, 2'000U);
    EXPECT_TRUE(serves());
}

TEST_F(a_node_on_sockets, rejects_a_message_with_a_forged_source_node) {
    start();
    const raw_socket peer(address());
    raw_frames frames(peer);
    ASSERT_TRUE(frames.dial_as("n7"));
    detail::message_header header;
    header.source = {node_id("n8"), 1};
    header.destination = actor_id::named(node_id("n1"), "door");
    header.type = message_type_of<come_in>.hash;
    payload content;
    encode(content, come_in{1});
    frames.send(frame_kind::message, message_of(header, content));
    peer.wait_for_close();
    EXPECT_TRUE(eventually([&] { return node_->count().malformed == 1; })) << log.text();
    EXPECT_EQ(node_->count().messages_received, 0U);
}

TEST_F(a_node_on_sockets, keeps_its_memory_bounded_when_a_peer_never_reads) {
    const deaf_peer deaf("n9");
    constexpr std::size_t bound = 4 << 20;
    start([&](auto& options) {
        options.limits.queue_bytes_max = bound;
        options.overlay_with = [](const peer_spec& self, std::uint64_t) {
            return std::make_unique<preset_overlay>(self.id, std::vector{node_id("n9")});
        };
    });
    node_->connect({node_id("n9"), "n9", deaf.address(), ""});
    ASSERT_TRUE(eventually([&] { return is_connected(*node_, node_id("n9")); })) << log.text();
    const blob weight(std::string(100'000, 'w'));
    const auto to = actor_id::named(node_id("n9"), "nobody");
    // The fiber outlives this function, so the data that it uses must too.
    const auto sent = std::make_shared<std::atomic<int>>(0);
    node_->post([=](node& here) {
        here.spawn_fiber("patient", [=](fiber_context& self) {
            for (;;) {
                self.send(to, knock{1, weight});
                ++*sent;
            }
        });
    });
    // The fiber blocks when the queue is half full. The kernel buffers hold more.
    ASSERT_TRUE(eventually([&] { return *sent > 10; }));
    int before = 0;
    EXPECT_TRUE(eventually([&] {
        const int now = *sent;
        std::this_thread::sleep_for(20ms);
        return std::exchange(before, now) == now;
    }));
    EXPECT_LE(node_->count().queued_bytes, bound);
    EXPECT_EQ(node_->count().messages_shed, 0U);
    // A sender that cannot wait loses messages when the queue is full. The node keeps running.
    node_->run([&](node& here) { here.spawn<burst_sender>("", to, weight); });
    EXPECT_TRUE(eventually([&] { return node_->count().messages_shed != 0; }));
    EXPECT_LE(node_->count().queued_bytes, bound + weight.size());
}

TEST_F(a_node_on_sockets, disconnects_from_a_silent_peer) {
    const deaf_peer deaf("n9");
    start([&](auto& options) {
        options.timing.silence_max = 50ms;
        options.overlay_with = [](const peer_spec& self, std::uint64_t) {
            return std::make_unique<preset_overlay>(self.id, std::vector{node_id("n9")});
        };
    });
    node_->connect({node_id("n9"), "n9", deaf.address(), ""});
    // Sending to the peer does not count as evidence that it is alive.
    node_->post([](node& here) {
        here.spawn_fiber("", [](fiber_context& self) {
            for (;; self.sleep(10ms)) self.send(actor_id::named(node_id("n9"), "x"), come_in{1});
        });
    });
    EXPECT_TRUE(eventually([&] { return log.count("no sign of life") != 0; })) << log.text();
    EXPECT_TRUE(eventually([&] { return deaf.greeted() >= 2; })) << "it is dialled again";
}

}  // namespace abuse_test
