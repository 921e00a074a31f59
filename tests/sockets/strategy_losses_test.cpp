// What a membership strategy hears, on sockets, of a node that is not there: the same as in
// simulation. One `lost` each time it asks for the node, and one for a connection that ends.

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

enum class asks_by : std::uint8_t { connection, warmth, word };

/// What the test sees of a strategy, which lives on the thread of its node.
struct account {
    std::atomic<int> asked{0}, found{0}, lost{0}, heard{0}, first_heard{0};
};

/// Requests one node, and repeats the request after each loss, up to the given count.
class insistent final : public strategy_of<insistent, numbered> {
   public:
    insistent(account& told, peer_address wanted, asks_by how, int most)
        : told_(&told), wanted_(std::move(wanted)), how_(how), most_(most) {}
    void start() override { ask(); }
    void join(const peer_address&) override {}
    void found(const peer_address&) override { ++told_->found; }
    void lost(const peer_address& gone) override {
        if (gone != wanted_) return;
        ++told_->lost;
        release(wanted_);
        ask();
    }
    void on(node_id, const numbered& word) {
        if (told_->heard++ == 0) told_->first_heard = word.number;
    }

   private:
    void ask() {
        if (told_->asked == most_) return;
        const int number = ++told_->asked;
        if (how_ == asks_by::connection) connect(wanted_);
        if (how_ == asks_by::warmth) keep_warm(wanted_);
        if (how_ == asks_by::word) say(wanted_, numbered{number});
    }

    account* told_;
    peer_address wanted_;
    asks_by how_;
    int most_;
};

struct no_word {};
PARTITA_MESSAGE(no_word)

/// Asks for a connection, and some time later no longer.
class wavering final : public strategy_of<wavering, no_word> {
   public:
    wavering(account& told, peer_address wanted) : told_(&told), wanted_(std::move(wanted)) {}
    void start() override {
        connect(wanted_);
        wake_after(100ms, 0);
    }
    void join(const peer_address&) override {}
    void found(const peer_address&) override { ++told_->found; }
    void lost(const peer_address&) override { ++told_->lost; }
    void wake(std::uint32_t) override { release(wanted_); }
    void on(node_id, const no_word&) {}

   private:
    account* told_;
    peer_address wanted_;
};

class strategy_losses : public ::testing::Test {
   protected:
    std::unique_ptr<socket_node> node_with(const std::string& name, account& told,
                                           const peer_address& wanted, asks_by how, int most,
                                           const std::string& listen = "127.0.0.1:0") {
        socket_node_options options = node_called(name, log);
        options.listen = listen;
        options.timing.reconnect_least = pause;
        options.timing.reconnect_most = pause;
        options.overlay_with = [=, &told](const peer_spec& self, std::uint64_t incarnation) {
            return make_strategy_overlay(std::make_unique<insistent>(told, wanted, how, most), self,
                                         incarnation, {});
        };
        return opened(options);
    }

    std::unique_ptr<socket_node> wavering_node(const std::string& name, account& told,
                                               const peer_address& wanted,
                                               const std::string& listen = "127.0.0.1:0") {
        socket_node_options options = node_called(name, log);
        options.listen = listen;
        options.timing.unasked_max = 100ms;
        options.overlay_with = [=, &told](const peer_spec& self, std::uint64_t incarnation) {
            return make_strategy_overlay(std::make_unique<wavering>(told, wanted), self,
                                         incarnation, {});
        };
        return opened(options);
    }

    /// Long enough for one `lost` too many to be seen; one that comes later is missed.
    static void wait_for_more() { std::this_thread::sleep_for(300ms); }

    log_lines log;
    std::chrono::milliseconds pause = 20ms;
};

TEST_F(strategy_losses, are_told_each_time_that_a_node_is_asked_for) {
    const reserved_port nobody;
    for (const asks_by how : {asks_by::connection, asks_by::warmth, asks_by::word}) {
        account told;
        const auto n1 = node_with("n1", told, {node_id("ghost"), nobody.address()}, how, 5);
        EXPECT_TRUE(eventually([&] { return told.lost == 5; }))
            << static_cast<int>(how) << ": " << told.lost << "\n"
            << log.text();
        wait_for_more();
        EXPECT_EQ(told.lost, 5) << static_cast<int>(how);
        EXPECT_EQ(told.found, 0);
    }
}

TEST_F(strategy_losses, are_told_soon_though_the_node_is_dialled_seldom) {
    pause = 1h;
    const reserved_port nobody;
    account told;
    const auto n1 =
        node_with("n1", told, {node_id("ghost"), nobody.address()}, asks_by::connection, 3);
    EXPECT_TRUE(eventually([&] { return told.lost == 3; })) << told.lost << "\n" << log.text();
}

TEST_F(strategy_losses, are_told_of_a_node_that_nobody_knows_the_address_of) {
    for (const asks_by how : {asks_by::connection, asks_by::word}) {
        account told;
        const auto n1 = node_with("n1", told, {node_id("ghost"), {}}, how, 3);
        EXPECT_TRUE(eventually([&] { return told.lost == 3; })) << static_cast<int>(how);
    }
}

TEST_F(strategy_losses, are_those_words_that_are_not_heard_later) {
    reserved_port later;
    account told;
    const peer_address n2_there{node_id("n2"), later.address()};
    const auto n1 = node_with("n1", told, n2_there, asks_by::word, 1'000'000);
    ASSERT_TRUE(eventually([&] { return told.lost >= 3; })) << log.text();
    account there;
    const auto n2 = node_with("n2", there, {}, asks_by::word, 0, later.address());
    ASSERT_TRUE(eventually([&] { return there.heard != 0; })) << log.text();
    EXPECT_EQ(there.first_heard, told.lost + 1);
    EXPECT_EQ(there.heard, 1);
}

TEST_F(strategy_losses, are_told_once_of_a_connection_that_ends) {
    account there;
    auto n2 = node_with("n2", there, {}, asks_by::word, 0);
    account told;
    const auto n1 =
        node_with("n1", told, {node_id("n2"), n2->self().address}, asks_by::connection, 1);
    ASSERT_TRUE(eventually([&] { return told.found != 0; })) << log.text();
    n2.reset();
    ASSERT_TRUE(eventually([&] { return told.lost != 0; })) << log.text();
    wait_for_more();
    EXPECT_EQ(told.lost, 1) << log.text();
}

TEST_F(strategy_losses, are_none_while_the_other_side_asks_for_the_connection) {
    account there;
    reserved_port place;
    const std::string address = place.address();
    account told;
    const auto n1 = wavering_node("n1", told, {node_id("n2"), address});
    const auto n2 = node_with("n2", there, {node_id("n1"), n1->self().address}, asks_by::connection,
                              1, address);
    ASSERT_TRUE(eventually([&] { return there.found != 0 && told.found != 0; })) << log.text();
    wait_for_more();
    wait_for_more();
    EXPECT_TRUE(is_connected(*n1, node_id("n2")) && is_connected(*n2, node_id("n1")));
    EXPECT_EQ(there.lost, 0) << log.text();
}

TEST_F(strategy_losses, are_none_where_neither_side_asks_and_the_connection_ends) {
    account there;
    account told;
    reserved_port place;
    const std::string address = place.address();
    const auto n1 = wavering_node("n1", told, {node_id("n2"), address});
    const auto n2 = wavering_node("n2", there, {node_id("n1"), n1->self().address}, address);
    ASSERT_TRUE(eventually([&] { return there.found != 0 && told.found != 0; })) << log.text();
    EXPECT_TRUE(eventually([&] {
        return !is_connected(*n1, node_id("n2")) && !is_connected(*n2, node_id("n1"));
    })) << log.text();
    wait_for_more();
    EXPECT_FALSE(is_connected(*n1, node_id("n2")) || is_connected(*n2, node_id("n1")));
}

}  // namespace strategy_losses_test
