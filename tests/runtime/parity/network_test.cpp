#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <mutex>
#include <thread>

#include "tcp_proxy.hpp"
#include "test_cluster.hpp"

// Two nodes with a bad network between them: n1 sends numbers to n2, and all of them arrive, once
// and in order.

namespace partita::parity::network_test {

using namespace std::chrono_literals;
using testing::eventually;

struct data_message {
    std::uint64_t value = 0;
    blob content;
};
PARTITA_MESSAGE(data_message, value, content)

/// The received values, readable from another thread.
class arrivals {
   public:
    void add(std::uint64_t value) {
        const std::lock_guard guard(mutex_);
        values_.push_back(value);
    }
    [[nodiscard]] std::vector<std::uint64_t> values() const {
        const std::lock_guard guard(mutex_);
        return values_;
    }
    [[nodiscard]] std::size_t count() const { return values().size(); }

   private:
    mutable std::mutex mutex_;
    std::vector<std::uint64_t> values_;
};

struct receiver {
    using accepts = messages<data_message>;
    arrivals* destination;
    void on_message(context&, const data_message& it) { destination->add(it.value); }
};

std::vector<std::uint64_t> up_to(std::uint64_t last) {
    std::vector<std::uint64_t> all(last);
    for (std::uint64_t index = 0; index < last; ++index) all[index] = index + 1;
    return all;
}

class two_nodes_on_a_bad_network : public ::testing::Test {
   protected:
    /// n1 listens on 1 behind a proxy on 11, n2 on 2 behind one on 12.
    void start(const std::function<void(socket_node_options&)>& change = {}) {
        n1_ = node(1, change);
        n2_ = node(2, change);
        n2_->run([this](partita::node& here) { here.spawn<receiver>("taker", &received_); });
        connect(*n1_, 2);
        ASSERT_TRUE(eventually([this] { return connected(); })) << log_.text();
    }
    [[nodiscard]] bool connected() {
        return testing::is_connected(*n1_, node_id("n2")) &&
               testing::is_connected(*n2_, node_id("n1"));
    }
    /// Starts a fiber on n1 that sends 1 to `last`.
    void send_numbers(std::uint64_t last, std::size_t bytes, duration pause,
                      const send_options& sending) {
        n1_->post([=, this](partita::node& here) {
            here.spawn_fiber("", [=, this](fiber_context& self) {
                const blob content(std::string(bytes, 'p'));
                for (std::uint64_t value = 1; value <= last; ++value) {
                    self.send(test::actor_at("n2", "taker"), data_message{value, content}, sending);
                    ++sent_;
                    if (pause > duration{0}) self.sleep(pause);
                }
            });
        });
    }

    tcp_proxy proxy_of_n1{own_address(11), own_address(1)};
    tcp_proxy proxy_of_n2{own_address(12), own_address(2)};
    arrivals received_;
    std::atomic<std::uint64_t> sent_{0};
    testing::log_lines log_;
    std::unique_ptr<socket_node> n1_;
    std::unique_ptr<socket_node> n2_;

   private:
    std::unique_ptr<socket_node> node(int number,
                                      const std::function<void(socket_node_options&)>& change) {
        auto options = testing::node_called("n" + std::to_string(number), log_);
        options.listen = own_address(number);
        options.advertise = own_address(10 + number);
        options.overlay_with = [](const peer_spec& self, std::uint64_t) {
            return std::make_unique<preset_overlay>(self.id,
                                                    std::vector{node_id("n1"), node_id("n2")});
        };
        if (change) change(options);
        return testing::opened(options);
    }
    static void connect(socket_node& from, int to) {
        const std::string name = "n" + std::to_string(to);
        from.connect({node_id(name), name, own_address(10 + to), ""});
    }
};

TEST_F(two_nodes_on_a_bad_network, reliable_messages_survive_repeated_resets) {
    start();
    constexpr std::uint64_t last = 400;
    send_numbers(last, 2'000, 2ms, {.reliable = true});
    constexpr std::size_t resets_min = 3;
    while (sent_ < last || proxy_of_n1.resets() + proxy_of_n2.resets() < resets_min) {
        proxy_of_n2.reset_all();
        proxy_of_n1.reset_all();
        std::this_thread::sleep_for(40ms);
    }
    EXPECT_TRUE(eventually([this] { return received_.count() >= last; })) << received_.count();
    EXPECT_EQ(received_.values(), up_to(last));
}

TEST_F(two_nodes_on_a_bad_network, plain_messages_may_be_lost_by_resets_but_keep_their_order) {
    start();
    constexpr std::uint64_t last = 400;
    send_numbers(last, 2'000, 1ms, {});
    while (sent_ < last) {
        proxy_of_n1.reset_all();
        proxy_of_n2.reset_all();
        std::this_thread::sleep_for(30ms);
    }
    ASSERT_TRUE(eventually([this] { return connected(); }));
    // A final marker: all outstanding messages arrive before it.
    send_numbers(1, 0, duration{0}, {.reliable = true});
    ASSERT_TRUE(
        eventually([this] { return received_.count() != 0 && received_.values().back() == 1; }));
    auto values = received_.values();
    values.pop_back();
    EXPECT_TRUE(std::is_sorted(values.begin(), values.end()));
    EXPECT_EQ(std::adjacent_find(values.begin(), values.end()), values.end());
    EXPECT_GT(values.size(), 20U);
}

TEST_F(two_nodes_on_a_bad_network, a_half_open_connection_is_detected_and_reopened) {
    start([](auto& options) {
        options.timing.silence_max = 200ms;
        options.limits.handshake_max = 500ms;
    });
    constexpr std::uint64_t last = 300;
    send_numbers(last, 100, 1ms, {.reliable = true});
    ASSERT_TRUE(eventually([this] { return received_.count() > 10; }));
    proxy_of_n1.freeze(true);
    proxy_of_n2.freeze(true);
    EXPECT_TRUE(eventually([this] { return !testing::is_connected(*n1_, node_id("n2")); }));
    EXPECT_TRUE(eventually([this] { return !testing::is_connected(*n2_, node_id("n1")); }));
    EXPECT_GT(log_.count("no sign of life"), 0U) << log_.text();
    proxy_of_n1.freeze(false);
    proxy_of_n2.freeze(false);
    EXPECT_TRUE(eventually([this] { return received_.count() >= last; })) << received_.count();
    EXPECT_EQ(received_.values(), up_to(last));
    EXPECT_TRUE(eventually([this] { return connected(); }));
}

TEST_F(two_nodes_on_a_bad_network, a_slow_peer_makes_senders_wait_and_loses_nothing) {
    // More than the kernel buffers hold.
    constexpr std::size_t queue = 256 * 1024;
    constexpr std::size_t content = 32 * 1024;
    start([](auto& options) { options.limits.queue_bytes_max = queue; });
    proxy_of_n1.limit(1'500'000);
    proxy_of_n2.limit(1'500'000);
    constexpr std::uint64_t last = 150;
    send_numbers(last, content, duration{0}, {});
    std::uint64_t most = 0;
    bool waited = false;
    EXPECT_TRUE(eventually([&] {
        const std::uint64_t queued = n1_->count().queued_bytes;
        most = std::max(most, queued);
        waited = waited || (received_.count() != 0 && sent_ < last);
        return received_.count() >= last;
    })) << received_.count();
    EXPECT_EQ(received_.values(), up_to(last));
    EXPECT_TRUE(waited);
    EXPECT_LE(most, queue / 2 + 2 * content);
    EXPECT_EQ(n1_->count().messages_shed, 0U);
}

TEST_F(two_nodes_on_a_bad_network, a_port_in_use_gives_one_clear_error) {
    start();
    auto options = testing::node_called("n3", log_);
    options.listen = own_address(1);
    const auto refused = socket_node::open(options, {});
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().find("in use"), std::string::npos) << refused.error();
    EXPECT_NE(refused.error().find(own_address(1)), std::string::npos) << refused.error();
    n1_.reset();
    EXPECT_TRUE(socket_node::open(options, {})) << "the port of a node that stopped is free";
}

}  // namespace partita::parity::network_test
