#include <gtest/gtest.h>

#include <atomic>
#include <fstream>
#include <set>
#include <string>

#include <partita/runtime/delivery.hpp>

#include <temporary_directory.hpp>
#include "incarnations.hpp"
#include "socket_cluster.hpp"

// Nodes that come back: with a clock that is behind, at another address, or while another of their
// name runs.

namespace incarnations_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;
using detail::incarnation_table;
using detail::own_incarnation;
using detail::refusal_code;

constexpr std::uint64_t latest = std::uint64_t{1} << 52;  // that any node may have

// ---- numbers -----------------------------------------------------------------------------------

TEST(own_incarnation, grows_from_start_to_start_whatever_the_clock_says) {
    const test::temporary_directory directory;
    own_incarnation first(5'000);
    ASSERT_TRUE(first.keep_in(directory.path().string(), latest));
    EXPECT_EQ(first.number(), 5'000U);
    own_incarnation behind(10);
    ASSERT_TRUE(behind.keep_in(directory.path().string(), latest));
    EXPECT_EQ(behind.number(), 5'001U);
    ASSERT_TRUE(behind.pass(7'000, latest));
    own_incarnation third(10);
    ASSERT_TRUE(third.keep_in(directory.path().string(), latest));
    EXPECT_GT(third.number(), 7'001U);
}

TEST(own_incarnation, is_not_spoiled_by_one_start_with_a_clock_far_ahead) {
    const test::temporary_directory directory;
    own_incarnation ahead(2 * latest);
    ASSERT_TRUE(ahead.keep_in(directory.path().string(), 3 * latest));
    own_incarnation right(5'000);
    ASSERT_TRUE(right.keep_in(directory.path().string(), latest));
    EXPECT_EQ(right.number(), 5'000U);
}

TEST(own_incarnation, says_which_file_makes_no_sense) {
    const test::temporary_directory directory;
    std::ofstream(directory.path() / "life") << "soon\n";
    own_incarnation life(1);
    const auto kept = life.keep_in(directory.path().string(), latest);
    ASSERT_FALSE(kept);
    EXPECT_NE(kept.error().message.find("/life: expected"), std::string::npos)
        << kept.error().message;
}

TEST(own_incarnation, passes_a_later_one_but_not_one_that_never_was) {
    own_incarnation life(100);
    EXPECT_FALSE(life.pass(99, latest)) << "an earlier one";
    EXPECT_FALSE(life.pass(100, latest)) << "this one";
    EXPECT_FALSE(life.pass(UINT64_MAX, latest)) << "no clock ever said so";
    EXPECT_EQ(life.number(), 100U);
    EXPECT_TRUE(life.pass(101, latest));
    EXPECT_GT(life.number(), 101U);
}

detail::node_identity life_of(const std::string& node, std::uint64_t life,
                              const std::string& address = "there:1") {
    return {node, life, address, ""};
}

bool nowhere(node_id) { return false; }
bool everywhere(node_id) { return true; }

TEST(own_incarnation, is_believed_by_all_whatever_others_claim) {
    constexpr std::uint64_t minute = 60'000'000;
    for (std::uint64_t claim = latest - 3 * minute; claim < latest + 3 * minute;
         claim += minute / 7) {
        own_incarnation life(100);
        if (life.pass(claim, latest)) {
            // Also by who never heard of that claim.
            EXPECT_FALSE(incarnation_table().admit(life_of("n1", life.number()), latest, nowhere))
                << claim;
        }
        // What a stranger claims in its name it can pass, now or a minute later.
        incarnation_table book;
        if (book.admit(life_of("n1", claim), latest, nowhere)) continue;
        own_incarnation other(100);
        ASSERT_TRUE(other.pass(claim, latest + 2 * minute)) << claim;
        EXPECT_FALSE(book.admit(life_of("n1", other.number()), latest + 2 * minute, nowhere));
    }
}

TEST(incarnation_table, names_the_later_life_to_one_that_is_behind) {
    incarnation_table book;
    EXPECT_FALSE(book.admit(life_of("n1", 50), latest, nowhere));
    EXPECT_FALSE(book.admit(life_of("n1", 50), latest, everywhere)) << "another connection of it";
    const auto behind = book.admit(life_of("n1", 49), latest, everywhere);
    ASSERT_TRUE(behind);
    EXPECT_EQ(behind->code, refusal_code::outlived);
    EXPECT_EQ(behind->life, 50U);
    EXPECT_FALSE(book.admit(life_of("n1", 51), latest, everywhere));
    EXPECT_FALSE(book.admit(life_of("n2", 1), latest, everywhere)) << "another node";
}

TEST(incarnation_table, tells_a_second_node_of_one_name_from_a_restart) {
    incarnation_table book;
    EXPECT_FALSE(book.admit(life_of("n1", 50, "here:1"), latest, everywhere));
    EXPECT_FALSE(book.admit(life_of("n1", 60, "there:1"), latest, everywhere)) << "a restart?";
    const auto returned = book.admit(life_of("n1", 50, "here:1"), latest, everywhere);
    ASSERT_TRUE(returned);
    EXPECT_EQ(returned->code, refusal_code::name_taken);
    EXPECT_NE(returned->text.find("there:1"), std::string::npos) << returned->text;
    const auto later = book.admit(life_of("n1", 50, "here:1"), latest, nowhere);
    ASSERT_TRUE(later);
    EXPECT_EQ(later->code, refusal_code::outlived) << "the other one is gone: it may pass it";
}

TEST(incarnation_table, forgets_those_that_are_gone_when_there_are_too_many) {
    incarnation_table book;
    for (std::size_t number = 0; number < 2 * incarnation_table::names_max; ++number) {
        (void)book.admit(life_of("x" + std::to_string(number), 1), latest, nowhere);
        ASSERT_LE(book.size(), incarnation_table::names_max);
    }
}

// ---- nodes -------------------------------------------------------------------------------------

struct number {
    std::uint64_t value = 0;
};
PARTITA_MESSAGE(number, value)

/// Counts what it gets, and what comes twice.
class counting {
   public:
    using accepts = messages<number>;
    counting(std::atomic<int>& came, std::atomic<int>& repeated)
        : came_(came), repeated_(repeated) {}
    void on_message(context&, const number& it) {
        seen_.insert(it.value).second ? ++came_ : ++repeated_;
    }

   private:
    std::set<std::uint64_t> seen_;
    std::atomic<int>& came_;
    std::atomic<int>& repeated_;
};

class nodes_that_come_back : public ::testing::Test {
   protected:
    /// The given incarnation of n2, which joins n1 from any address.
    [[nodiscard]] std::unique_ptr<socket_node> second(std::uint64_t life,
                                                      const socket_node& first) {
        auto options = node_called("n2", log, {contact_at(first.self().address)});
        options.incarnation = life;
        return opened(options,
                      [this](node& here) { here.spawn<counting>("counter", came, repeated); });
    }
    /// Reliable messages from one node to the counter of the other.
    static void send(socket_node& from, node_id to, std::uint64_t first, std::uint64_t count) {
        from.post([=](node& here) {
            here.spawn_fiber("", [=](fiber_context& self) {
                for (std::uint64_t at = first; at < first + count; ++at)
                    self.send(actor_id::named(to, "counter"), number{at}, {.reliable = true});
                self.sleep(1h);
            });
        });
    }
    /// Connected, and members to each other.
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
    std::atomic<int> came{0};
    std::atomic<int> repeated{0};
};

TEST_F(nodes_that_come_back, are_reached_at_a_new_address_with_a_clock_that_is_behind) {
    auto options = node_called("n1", log);
    options.timing.reconnect_most = 1h;  // who waits for a next attempt waits too long
    const auto n1 =
        opened(options, [&](node& here) { here.spawn<counting>("counter", came, repeated); });
    for (const std::uint64_t life : {1'000, 1'001, 999, 5}) {
        came = 0;
        const auto n2 = second(life, *n1);
        ASSERT_TRUE(are_connected(*n1, *n2)) << life << "\n" << log.text();
        const std::uint64_t first = life * 1'000;
        send(*n1, node_id("n2"), first, 200);
        send(*n2, node_id("n1"), first, 200);
        EXPECT_TRUE(eventually([&] { return came == 400; })) << life << ": " << came << "\n"
                                                             << log.text();
        EXPECT_EQ(repeated, 0);
    }
}

TEST_F(nodes_that_come_back, go_on_as_a_later_life_also_when_it_is_others_that_dial_them) {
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
    std::uint64_t life = 0;
    n1->run([&](node& here) { life = here.incarnation(); });
    EXPECT_GT(life, 900U);
}

TEST_F(nodes_that_come_back, are_told_from_a_second_node_of_their_name) {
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

// ---- more than can be kept ---------------------------------------------------------------------

struct heavy {
    blob weight;
};
PARTITA_MESSAGE(heavy, weight)

/// Sends what weighs more than may be kept.
class generous {
   public:
    using accepts = messages<undelivered>;
    generous(actor_id to, std::atomic<int>& told) : to_(to), told_(told) {}
    void on_start(context& self) {
        const blob weight(std::string(100'000, 'w'));
        for (int at = 0; at < 50; ++at) self.send(to_, heavy{weight}, {.reliable = true});
    }
    void on_message(context&, const undelivered& it) {
        if (it.tries == 0) ++told_;
    }

   private:
    actor_id to_;
    std::atomic<int>& told_;
};

/// Sends more reliable messages than can be buffered, and is notified of the excess.
class hasty {
   public:
    using accepts = messages<undelivered>;
    hasty(actor_id to, int count, std::atomic<int>& told) : to_(to), count_(count), told_(told) {}
    void on_start(context& self) {
        for (int at = 0; at < count_; ++at)
            self.send(to_, number{static_cast<std::uint64_t>(at)}, {.reliable = true});
    }
    void on_message(context&, const undelivered&) { ++told_; }

   private:
    actor_id to_;
    int count_;
    std::atomic<int>& told_;
};

TEST_F(nodes_that_come_back, get_every_reliable_message_or_its_sender_is_told) {
    const auto n1 = opened(node_called("n1", log),
                           [&](node& here) { here.spawn<counting>("counter", came, repeated); });
    auto options = node_called("n2", log, {contact_at(n1->self().address)});
    options.delivery.outstanding_max = 1'000;
    const auto n2 = opened(options);
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    std::atomic<int> told{0};
    n2->run([&](node& here) {
        here.spawn<hasty>("", actor_id::named(node_id("n1"), "counter"), 1'500, told);
    });
    EXPECT_TRUE(eventually([&] { return came + told == 1'500; })) << came << " and " << told;
    EXPECT_EQ(came, 1'000);
    // Who can wait loses nothing.
    came = 0;
    send(*n2, node_id("n1"), 10'000, 5'000);
    EXPECT_TRUE(eventually([&] { return came == 5'000; })) << came;
    EXPECT_EQ(told, 500);
}

TEST_F(nodes_that_come_back, are_kept_no_more_bytes_for_than_may_wait) {
    auto options = node_called("n2", log);
    options.limits.queue_bytes_max = 1'100'000;  // ten, and some
    const auto n2 = opened(options);
    std::atomic<int> told{0};
    n2->run([&](node& here) {
        here.spawn<generous>("", actor_id::named(node_id("n1"), "counter"), told);
    });
    EXPECT_TRUE(eventually([&] { return told == 40; })) << told;
}

}  // namespace incarnations_test
