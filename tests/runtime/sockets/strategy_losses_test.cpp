// On sockets, a membership strategy gets the same events for a missing node as in simulation: one
// `lost` for each request for the node, and one for a connection that ends.

#include <partita/runtime/membership_strategy.hpp>

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <mutex>

#include "reserved_port.hpp"
#include "socket_cluster.hpp"

namespace strategy_losses_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;

struct numbered {
    int number = 0;
};
PARTITA_MESSAGE(numbered, number)

enum class request_method : std::uint8_t { connection, warmth, word };

/// The counters that the test reads. The strategy runs on the thread of its node.
struct event_counts {
    std::atomic<int> requests{0}, found{0}, lost{0}, received{0}, first_received{0};
};

/// Requests one node, and repeats the request after each loss, up to the given count.
class retrying_strategy final : public strategy_of<retrying_strategy, numbered> {
   public:
    retrying_strategy(event_counts& counts, peer_address wanted, request_method method, int most)
        : counts_(&counts), wanted_(std::move(wanted)), method_(method), most_(most) {}
    void start() override { ask(); }
    void join(const peer_address&) override {}
    void found(const peer_address&) override { ++counts_->found; }
    void lost(const peer_address& peer) override {
        if (peer != wanted_) return;
        ++counts_->lost;
        release(wanted_);
        ask();
    }
    void on(node_id, const numbered& word) {
        if (counts_->received++ == 0) counts_->first_received = word.number;
    }

   private:
    void ask() {
        if (counts_->requests == most_) return;
        const int number = ++counts_->requests;
        if (method_ == request_method::connection) connect(wanted_);
        if (method_ == request_method::warmth) keep_warm(wanted_);
        if (method_ == request_method::word) say(wanted_, numbered{number});
    }

    event_counts* counts_;
    peer_address wanted_;
    request_method method_;
    int most_;
};

struct no_word {};
PARTITA_MESSAGE(no_word)

/// Requests a connection and releases it some time later.
class releasing_strategy final : public strategy_of<releasing_strategy, no_word> {
   public:
    releasing_strategy(event_counts& counts, peer_address wanted)
        : counts_(&counts), wanted_(std::move(wanted)) {}
    void start() override {
        connect(wanted_);
        wake_after(100ms, 0);
    }
    void join(const peer_address&) override {}
    void found(const peer_address&) override { ++counts_->found; }
    void lost(const peer_address&) override { ++counts_->lost; }
    void wake(std::uint32_t) override { release(wanted_); }
    void on(node_id, const no_word&) {}

   private:
    event_counts* counts_;
    peer_address wanted_;
};

class strategy_losses : public ::testing::Test {
   protected:
    std::unique_ptr<socket_node> node_with(const std::string& name, event_counts& counts,
                                           const peer_address& wanted, request_method method,
                                           int most, const std::string& listen = "127.0.0.1:0") {
        socket_node_options options = node_called(name, log);
        options.listen = listen;
        options.timing.reconnect_least = pause;
        options.timing.reconnect_most = pause;
        options.overlay_with = [=, &counts](const peer_spec& self, std::uint64_t incarnation) {
            return make_strategy_overlay(
                std::make_unique<retrying_strategy>(counts, wanted, method, most), self,
                incarnation, {});
        };
        return opened(options);
    }

    std::unique_ptr<socket_node> releasing_node(const std::string& name, event_counts& counts,
                                                const peer_address& wanted,
                                                const std::string& listen = "127.0.0.1:0") {
        socket_node_options options = node_called(name, log);
        options.listen = listen;
        options.timing.unasked_max = 100ms;
        options.overlay_with = [=, &counts](const peer_spec& self, std::uint64_t incarnation) {
            return make_strategy_overlay(std::make_unique<releasing_strategy>(counts, wanted), self,
                                         incarnation, {});
        };
        return opened(options);
    }

    /// Waits long enough to detect an extra `lost`. A later one goes undetected.
    static void wait_for_more() { std::this_thread::sleep_for(300ms); }

    log_lines log;
    std::chrono::milliseconds pause = 20ms;
};

TEST_F(strategy_losses, are_reported_for_each_request_for_a_missing_node) {
    const reserved_port unused_port;
    for (const request_method method :
         {request_method::connection, request_method::warmth, request_method::word}) {
        event_counts counts;
        const auto n1 =
            node_with("n1", counts, {node_id("ghost"), unused_port.address()}, method, 5);
        EXPECT_TRUE(eventually([&] { return counts.lost == 5; }))
            << static_cast<int>(method) << ": " << counts.lost << "\n"
            << log.text();
        wait_for_more();
        EXPECT_EQ(counts.lost, 5) << static_cast<int>(method);
        EXPECT_EQ(counts.found, 0);
    }
}

TEST_F(strategy_losses, are_reported_promptly_despite_a_long_reconnect_interval) {
    pause = 1h;
    const reserved_port unused_port;
    event_counts counts;
    const auto n1 = node_with("n1", counts, {node_id("ghost"), unused_port.address()},
                              request_method::connection, 3);
    EXPECT_TRUE(eventually([&] { return counts.lost == 3; })) << counts.lost << "\n" << log.text();
}

TEST_F(strategy_losses, are_reported_for_a_node_without_a_known_address) {
    for (const request_method method : {request_method::connection, request_method::word}) {
        event_counts counts;
        const auto n1 = node_with("n1", counts, {node_id("ghost"), {}}, method, 3);
        EXPECT_TRUE(eventually([&] { return counts.lost == 3; })) << static_cast<int>(method);
    }
}

TEST_F(strategy_losses, match_the_messages_that_are_never_delivered) {
    reserved_port later;
    event_counts counts;
    const peer_address n2_there{node_id("n2"), later.address()};
    const auto n1 = node_with("n1", counts, n2_there, request_method::word, 1'000'000);
    ASSERT_TRUE(eventually([&] { return counts.lost >= 3; })) << log.text();
    event_counts peer_counts;
    const auto n2 = node_with("n2", peer_counts, {}, request_method::word, 0, later.address());
    ASSERT_TRUE(eventually([&] { return peer_counts.received != 0; })) << log.text();
    EXPECT_EQ(peer_counts.first_received, counts.lost + 1);
    EXPECT_EQ(peer_counts.received, 1);
}

TEST_F(strategy_losses, are_reported_once_for_a_connection_that_ends) {
    event_counts peer_counts;
    auto n2 = node_with("n2", peer_counts, {}, request_method::word, 0);
    event_counts counts;
    const auto n1 =
        node_with("n1", counts, {node_id("n2"), n2->self().address}, request_method::connection, 1);
    ASSERT_TRUE(eventually([&] { return counts.found != 0; })) << log.text();
    n2.reset();
    ASSERT_TRUE(eventually([&] { return counts.lost != 0; })) << log.text();
    wait_for_more();
    EXPECT_EQ(counts.lost, 1) << log.text();
}

TEST_F(strategy_losses, do_not_occur_while_the_other_side_wants_the_connection) {
    event_counts peer_counts;
    reserved_port place;
    const std::string address = place.address();
    event_counts counts;
    const auto n1 = releasing_node("n1", counts, {node_id("n2"), address});
    const auto n2 = node_with("n2", peer_counts, {node_id("n1"), n1->self().address},
                              request_method::connection, 1, address);
    ASSERT_TRUE(eventually([&] { return peer_counts.found != 0 && counts.found != 0; }))
        << log.text();
    wait_for_more();
    wait_for_more();
    EXPECT_TRUE(is_connected(*n1, node_id("n2")) && is_connected(*n2, node_id("n1")));
    EXPECT_EQ(peer_counts.lost, 0) << log.text();
}

TEST_F(strategy_losses, the_connection_closes_when_neither_side_wants_it) {
    event_counts peer_counts;
    event_counts counts;
    reserved_port place;
    const std::string address = place.address();
    const auto n1 = releasing_node("n1", counts, {node_id("n2"), address});
    const auto n2 = releasing_node("n2", peer_counts, {node_id("n1"), n1->self().address}, address);
    ASSERT_TRUE(eventually([&] { return peer_counts.found != 0 && counts.found != 0; }))
        << log.text();
    EXPECT_TRUE(eventually([&] {
        return !is_connected(*n1, node_id("n2")) && !is_connected(*n2, node_id("n1"));
    })) << log.text();
    wait_for_more();
    EXPECT_FALSE(is_connected(*n1, node_id("n2")) || is_connected(*n2, node_id("n1")));
}

}  // namespace strategy_losses_test
