#include <gtest/gtest.h>

#include <atomic>
#include <fstream>
#include <set>
#include <string>

#include <partita/runtime/delivery.hpp>

#include <temporary_directory.hpp>
#include "incarnations.hpp"
#include "socket_cluster.hpp"

// Nodes that restart with a clock that is behind, at another address, or while another node of the
// same name runs.

namespace incarnations_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;
using detail::incarnation_table;
using detail::own_incarnation;
using detail::refusal_code;

constexpr std::uint64_t latest = std::uint64_t{1} << 52;  // the highest valid incarnation

// ---- numbers -----------------------------------------------------------------------------------

TEST(own_incarnation, increases_at_each_start_regardless_of_the_clock) {
    const test::temporary_directory directory;
    own_incarnation first(5'000);
    ASSERT_TRUE(first.store_in(directory.path().string(), latest));
    EXPECT_EQ(first.number(), 5'000U);
    own_incarnation behind(10);
    ASSERT_TRUE(behind.store_in(directory.path().string(), latest));
    EXPECT_EQ(behind.number(), 5'001U);
    ASSERT_TRUE(behind.advance_past(7'000, latest));
    own_incarnation third(10);
    ASSERT_TRUE(third.store_in(directory.path().string(), latest));
    EXPECT_GT(third.number(), 7'001U);
}

TEST(own_incarnation, recovers_from_one_start_with_a_clock_far_ahead) {
    const test::temporary_directory directory;
    own_incarnation ahead(2 * latest);
    ASSERT_TRUE(ahead.store_in(directory.path().string(), 3 * latest));
    own_incarnation right(5'000);
    ASSERT_TRUE(right.store_in(directory.path().string(), latest));
    EXPECT_EQ(right.number(), 5'000U);
}

TEST(own_incarnation, names_a_malformed_file_in_its_error) {
    const test::temporary_directory directory;
    std::ofstream(directory.path() / "life") << "soon\n";
    own_incarnation own(1);
    const auto stored = own.store_in(directory.path().string(), latest);
    ASSERT_FALSE(stored);
    EXPECT_NE(stored.error().message.find("/life: expected"), std::string::npos)
        << stored.error().message;
}

TEST(own_incarnation, advances_past_a_newer_incarnation_but_not_an_impossible_one) {
    own_incarnation own(100);
    EXPECT_FALSE(own.advance_past(99, latest)) << "an earlier one";
    EXPECT_FALSE(own.advance_past(100, latest)) << "this one";
    EXPECT_FALSE(own.advance_past(UINT64_MAX, latest)) << "no clock ever said so";
    EXPECT_EQ(own.number(), 100U);
    EXPECT_TRUE(own.advance_past(101, latest));
    EXPECT_GT(own.number(), 101U);
}

detail::node_identity identity_of(const std::string& node, std::uint64_t incarnation,
                                  const std::string& address = "there:1") {
    return {node, incarnation, address, ""};
}

bool never_connected(node_id) { return false; }
bool always_connected(node_id) { return true; }

TEST(own_incarnation, is_accepted_by_all_nodes_after_any_claim) {
    constexpr std::uint64_t minute = 60'000'000;
    for (std::uint64_t claim = latest - 3 * minute; claim < latest + 3 * minute;
         claim += minute / 7) {
        own_incarnation own(100);
        if (own.advance_past(claim, latest)) {
            // A node that never received the claim also accepts it.
            EXPECT_FALSE(
                incarnation_table().admit(identity_of("n1", own.number()), latest, never_connected))
                << claim;
        }
        // The node can advance past a false claim in its name, now or a minute later.
        incarnation_table table;
        if (table.admit(identity_of("n1", claim), latest, never_connected)) continue;
        own_incarnation other(100);
        ASSERT_TRUE(other.advance_past(claim, latest + 2 * minute)) << claim;
        EXPECT_FALSE(
            table.admit(identity_of("n1", other.number()), latest + 2 * minute, never_connected));
    }
}

TEST(incarnation_table, reports_the_newer_incarnation_to_an_outdated_node) {
    incarnation_table table;
    EXPECT_FALSE(table.admit(identity_of("n1", 50), latest, never_connected));
    EXPECT_FALSE(table.admit(identity_of("n1", 50), latest, always_connected))
        << "another connection of it";
    const auto behind = table.admit(identity_of("n1", 49), latest, always_connected);
    ASSERT_TRUE(behind);
    EXPECT_EQ(behind->code, refusal_code::outlived);
    EXPECT_EQ(behind->incarnation, 50U);
    EXPECT_FALSE(table.admit(identity_of("n1", 51), latest, always_connected));
    EXPECT_FALSE(table.admit(identity_of("n2", 1), latest, always_connected)) << "another node";
}

TEST(incarnation_table, distinguishes_a_duplicate_name_from_a_restart) {
    incarnation_table table;
    EXPECT_FALSE(table.admit(identity_of("n1", 50, "here:1"), latest, always_connected));
    EXPECT_FALSE(table.admit(identity_of("n1", 60, "there:1"), latest, always_connected))
        << "a restart?";
    const auto returned = table.admit(identity_of("n1", 50, "here:1"), latest, always_connected);
    ASSERT_TRUE(returned);
    EXPECT_EQ(returned->code, refusal_code::name_taken);
    EXPECT_NE(returned->text.find("there:1"), std::string::npos) << returned->text;
    const auto later = table.admit(identity_of("n1", 50, "here:1"), latest, never_connected);
    ASSERT_TRUE(later);
    EXPECT_EQ(later->code, refusal_code::outlived) << "the other one is gone: it may pass it";
}

TEST(incarnation_table, evicts_disconnected_nodes_when_it_is_full) {
    incarnation_table table;
    for (std::size_t number = 0; number < 2 * incarnation_table::names_max; ++number) {
        (void)table.admit(identity_of("x" + std::to_string(number), 1), latest, never_connected);
        ASSERT_LE(table.size(), incarnation_table::names_max);
    }
}

// ---- nodes -------------------------------------------------------------------------------------

struct number {
    std::uint64_t value = 0;
};
PARTITA_MESSAGE(number, value)

/// Counts new and repeated messages.
class counting {
   public:
    using accepts = messages<number>;
    counting(std::atomic<int>& received, std::atomic<int>& repeated)
        : received_(received), repeated_(repeated) {}
    void on_message(context&, const number& it) {
        values_.insert(it.value).second ? ++received_ : ++repeated_;
    }

   private:
    std::set<std::uint64_t> values_;
    std::atomic<int>& received_;
    std::atomic<int>& repeated_;
};

class nodes_that_come_back : public ::testing::Test {
   protected:
    /// The given incarnation of n2, which joins n1 from any address.
    [[nodiscard]] std::unique_ptr<socket_node> second(std::uint64_t incarnation,
                                                      const socket_node& first) {
        auto options = node_called("n2", log, {contact_at(first.self().address)});
        options.incarnation = incarnation;
        return opened(options,
                      [this](node& here) { here.spawn<counting>("counter", received, repeated); });
    }
    /// Reliable messages from one node to the counter of the other.
    static void send(socket_node& from, node_id to, std::uint64_t first, std::uint64_t count) {
        from.post([=](node& here) {
            here.spawn_fiber("", [=](fiber_context& self) {
                for (std::uint64_t index = first; index < first + count; ++index)
                    self.send(actor_id::named(to, "counter"), number{index}, {.reliable = true});
                self.sleep(1h);
            });
        });
    }
    /// Returns true if both nodes are connected and are members of each other's view.
    [[nodiscard]] bool are_connected(socket_node& one, socket_node& other) const {
        const auto knows = [](socket_node& which) {
            std::size_t members = 0;
            which.run([&](node& here) { members = here.members().size(); });
            return members == 2;
        };
        return eventually([&] {
            return is_connected(one, other.id()) && is_connected(other, one.id()) && knows(one) &&
                   knows(other);
        });
    }

    log_lines log;
    std::atomic<int> received{0};
    std::atomic<int> repeated{0};
};

TEST_F(nodes_that_come_back, are_reached_at_a_new_address_with_a_clock_that_is_behind) {
    auto options = node_called("n1", log);
    options.timing.reconnect_most = 1h;  // waiting for a retry would time out
    const auto n1 =
        opened(options, [&](node& here) { here.spawn<counting>("counter", received, repeated); });
    for (const std::uint64_t incarnation : {1'000, 1'001, 999, 5}) {
        received = 0;
        const auto n2 = second(incarnation, *n1);
        ASSERT_TRUE(are_connected(*n1, *n2)) << incarnation << "\n" << log.text();
        const std::uint64_t first = incarnation * 1'000;
        send(*n1, node_id("n2"), first, 200);
        send(*n2, node_id("n1"), first, 200);
        EXPECT_TRUE(eventually([&] { return received == 400; }))
            << incarnation << ": " << received << "\n"
            << log.text();
        EXPECT_EQ(repeated, 0);
    }
}

TEST_F(nodes_that_come_back, raise_their_incarnation_also_when_others_dial_them) {
    const auto n2 = opened(node_called("n2", log));
    auto options = node_called("n1", log, {contact_at(n2->self().address)});
    options.incarnation = 900;
    auto n1 = opened(options);
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    options.listen = n1->self().address;
    options.incarnation = 800;
    options.overlay_with = node_called("n1", log).overlay_with;  // it knows no peers
    n1.reset();
    n1 = opened(options);
    EXPECT_TRUE(are_connected(*n1, *n2)) << log.text();
    std::uint64_t incarnation = 0;
    n1->run([&](node& here) { incarnation = here.incarnation(); });
    EXPECT_GT(incarnation, 900U);
}

TEST_F(nodes_that_come_back, are_distinguished_from_a_second_node_of_the_same_name) {
    const auto n1 = opened(node_called("n1", log));
    const auto old = second(100, *n1);
    ASSERT_TRUE(are_connected(*n1, *old)) << log.text();
    auto fresh = second(200, *n1);
    EXPECT_TRUE(eventually([&] { return log.count("another node called n2") != 0; })) << log.text();
    EXPECT_TRUE(are_connected(*n1, *fresh)) << log.text();
    EXPECT_TRUE(eventually([&] { return !is_connected(*old, n1->id()); })) << log.text();
    // It gets the name as soon as the other node has stopped.
    fresh.reset();
    EXPECT_TRUE(are_connected(*n1, *old)) << log.text();
}

// ---- buffer limits ------------------------------------------------------------------------------

struct heavy {
    blob weight;
};
PARTITA_MESSAGE(heavy, weight)

/// Sends more bytes than can be buffered.
class large_sender {
   public:
    using accepts = messages<undelivered>;
    large_sender(actor_id to, std::atomic<int>& rejected) : to_(to), rejected_(rejected) {}
    void on_start(context& self) {
        const blob weight(std::string(100'000, 'w'));
        for (int index = 0; index < 50; ++index) self.send(to_, heavy{weight}, {.reliable = true});
    }
    void on_message(context&, const undelivered& it) {
        if (it.tries == 0) ++rejected_;
    }

   private:
    actor_id to_;
    std::atomic<int>& rejected_;
};

/// Sends more reliable messages than can be buffered, and is notified of the excess.
class burst_sender {
   public:
    using accepts = messages<undelivered>;
    burst_sender(actor_id to, int count, std::atomic<int>& rejected)
        : to_(to), count_(count), rejected_(rejected) {}
    void on_start(context& self) {
        for (int index = 0; index < count_; ++index)
            self.send(to_, number{static_cast<std::uint64_t>(index)}, {.reliable = true});
    }
    void on_message(context&, const undelivered&) { ++rejected_; }

   private:
    actor_id to_;
    int count_;
    std::atomic<int>& rejected_;
};

TEST_F(nodes_that_come_back, receive_every_reliable_message_or_its_sender_is_notified) {
    const auto n1 = opened(node_called("n1", log), [&](node& here) {
        here.spawn<counting>("counter", received, repeated);
    });
    auto options = node_called("n2", log, {contact_at(n1->self().address)});
    options.queues.unacknowledged = 1'000 * (weight_of(payload()) + sizeof(number));
    const auto n2 = opened(options);
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    std::atomic<int> rejected{0};
    n2->run([&](node& here) {
        here.spawn<burst_sender>("", actor_id::named(node_id("n1"), "counter"), 1'500, rejected);
    });
    EXPECT_TRUE(eventually([&] { return received + rejected == 1'500; }))
        << received << " and " << rejected;
    EXPECT_EQ(received, 1'000);
    // A sender that can wait loses nothing.
    received = 0;
    send(*n2, node_id("n1"), 10'000, 5'000);
    EXPECT_TRUE(eventually([&] { return received == 5'000; })) << received;
    EXPECT_EQ(rejected, 500);
}

TEST_F(nodes_that_come_back, have_at_most_the_queue_limit_buffered_for_them) {
    auto options = node_called("n2", log);
    options.limits.queue_bytes_max = 1'100'000;  // a little more than ten messages
    const auto n2 = opened(options);
    std::atomic<int> rejected{0};
    n2->run([&](node& here) {
        here.spawn<large_sender>("", actor_id::named(node_id("n1"), "counter"), rejected);
    });
    EXPECT_TRUE(eventually([&] { return rejected == 40; })) << rejected;
}

}  // namespace incarnations_test
