#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "log_gate.hpp"
#include "raw_peer.hpp"
#include "socket_cluster.hpp"
#include "unauthenticated.hpp"

// An unauthenticated peer uses few resources and does not block other peers.

namespace unauthenticated_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;
using detail::log_gate;
using detail::pending_connections;
using detail::unauthenticated_set;

TEST(unauthenticated_set, evicts_the_oldest_connection_of_the_largest_group) {
    unauthenticated_set pending(4);
    EXPECT_FALSE(pending.enter(1, "a"));
    EXPECT_FALSE(pending.enter(2, "flood"));
    EXPECT_FALSE(pending.enter(3, "flood"));
    EXPECT_FALSE(pending.enter(4, "b"));
    EXPECT_EQ(pending.enter(5, "flood"), 2U);
    EXPECT_EQ(pending.enter(6, "c"), 3U);
    EXPECT_EQ(pending.size(), 4U);
    EXPECT_TRUE(pending.leave(1));
    EXPECT_FALSE(pending.leave(1));
    EXPECT_FALSE(pending.enter(7, "c"));
    EXPECT_EQ(pending.enter(8, "d"), 6U) << "now c is the crowd";
}

/// How many of the new connections it takes to evict "0", which sorts first and was the last to
/// enter a full table of distinct addresses.
int newcomers_outlasted(pending_connections& all, std::uint64_t from, int most) {
    for (std::uint64_t other = from; other < from + 50; ++other)
        (void)all.enter(other, std::to_string(other));
    (void)all.enter(from + 50, "0");
    for (int more = 0; more < most; ++more) {
        const std::uint64_t number = from + 51 + static_cast<std::uint64_t>(more);
        if (all.enter(number, std::to_string(number)) == from + 50) return more;
    }
    return most;
}

TEST(strangers, from_more_addresses_than_slots_are_not_evicted_in_a_fixed_order) {
    pending_connections all(50);
    int outlasted = 0;
    for (std::uint64_t time = 1; time <= 100; ++time)
        outlasted += newcomers_outlasted(all, time * 1'000'000, 10) == 10 ? 1 : 0;
    EXPECT_GT(outlasted, 50) << "four in five, in the long run";
    // Unauthenticated peers do not evict an authenticated one.
    pending_connections some(50);
    (void)some.enter(1, "0");
    (void)some.greet(1);
    some.prove(1);
    EXPECT_EQ(newcomers_outlasted(some, 100, 1'000), 1'000);
}

TEST(strangers, that_sent_a_hello_are_not_evicted_by_silent_ones) {
    pending_connections all(2);
    EXPECT_FALSE(all.enter(1, "x"));
    EXPECT_FALSE(all.greet(1));
    for (std::uint64_t number = 2; number < 100; ++number) (void)all.enter(number, "x");
    EXPECT_EQ(all.size(), 3U);
    EXPECT_FALSE(all.greet(99));
    EXPECT_FALSE(all.greet(7)) << "it is gone";
    EXPECT_EQ(all.greet(98), 1U);
    all.leave(98);
    all.leave(99);
    EXPECT_EQ(all.size(), 0U);
}

TEST(unauthenticated_set, evicts_the_excess_when_it_shrinks) {
    unauthenticated_set pending(10);
    for (std::uint64_t number = 1; number <= 10; ++number)
        ASSERT_FALSE(pending.enter(number, number % 3 == 0 ? "a" : "flood"));
    std::size_t evicted = 0;
    while (pending.shrink(4)) ++evicted;
    EXPECT_EQ(evicted, 6U);
    EXPECT_TRUE(pending.enter(11, "b"));
    EXPECT_EQ(pending.size(), 4U);
}

time_point time_at(duration since) { return time_point(since + 1h); }

TEST(log_gate, counts_suppressed_lines) {
    log_gate gate;
    std::size_t passed = 0;
    for (int number = 0; number < 10'000; ++number)
        passed += gate.pass("a connection ended: nonsense " + std::to_string(number), time_at(0s))
                      ? 1
                      : 0;
    EXPECT_EQ(passed, log_gate::burst_lines);
    EXPECT_EQ(gate.pass("n2 is lost: why", time_at(0s)), "n2 is lost: why") << "another matter";
    EXPECT_EQ(gate.pass("a connection ended: again", time_at(1s)),
              "a connection ended: again (and 9900 more lines like this)");
    EXPECT_FALSE(gate.pass("a connection ended: again", time_at(1500ms)));
    EXPECT_TRUE(gate.pass("a connection ended: again", time_at(100s)));
    EXPECT_TRUE(gate.pass("a connection ended: again", time_at(100s))) << "all was quiet";
}

TEST(log_gate, escapes_untrusted_text_into_one_line) {
    log_gate gate;
    EXPECT_EQ(gate.pass("said: \x1b[2J\n\xc2\x9b"
                        "1m\xe2\x80\xae!",
                        time_at(0s)),
              "said: \\x1b[2J\\n\\xc2\\x9b1m\\xe2\\x80\\xae!");
}

TEST(strangers, that_flood_a_node_do_not_keep_a_new_one_out) {
    log_lines log;
    auto options = node_called("n1", log);
    options.limits.connections_max = 100;
    const auto n1 = opened(options);
    std::atomic<bool> over{false};
    std::thread flood([&] {
        std::vector<std::optional<raw_socket>> held(300);
        for (std::size_t index = 0; !over; index = (index + 1) % held.size()) {
            held[index].emplace(n1->self().address);
            if (index % 3 == 0) held[index]->write(std::array<std::byte, 5>{});
        }
    });
    ASSERT_TRUE(eventually([&] { return n1->count().refused > 500; }));
    for (const std::string name : {"n2", "n3", "n4"}) {
        const auto fresh = opened(node_called(name, log, {contact_at(n1->self().address)}));
        EXPECT_TRUE(eventually([&] { return is_connected(*fresh, n1->id()); })) << log.text();
    }
    over = true;
    flood.join();
    EXPECT_LT(log.count("a connection ended"), 3 * log_gate::burst_lines);
}

TEST(strangers, are_refused_when_the_connection_limit_is_reached) {
    log_lines log;
    auto options = node_called("n1", log);
    options.limits.connections_max = 2;
    const auto n1 = opened(options);
    const raw_socket one(n1->self().address);
    EXPECT_TRUE(raw_frames(one).dial_as("n7"));
    const raw_socket two(n1->self().address);
    EXPECT_TRUE(raw_frames(two).dial_as("n6"));
    const raw_socket three(n1->self().address);
    EXPECT_FALSE(raw_frames(three).dial_as("n8"));
    EXPECT_TRUE(eventually([&] { return log.count("as many connections as it accepts") == 1; }))
        << log.text();
}

}  // namespace unauthenticated_test
