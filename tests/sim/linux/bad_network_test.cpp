#include <gtest/gtest.h>

#include "two_ends.hpp"

namespace partita::detail::tcp::bad_network_test {

using namespace std::chrono_literals;

/// Writes and reads random amounts at one end, and then ends its stream.
class random_program {
   public:
    random_program(test_end& end, random_source& random) : end_(end), random_(random) {
        end.start.receive_bytes = 2304U << random.below(8);
        end.start.cuts = random.chance(1, 2);
        end.start.joins = random.chance(1, 2);
        end.start.seed = random.next();
    }

    void step(time_point now) {
        if (!end_.is_connected || !end_.link) return;
        for (std::uint64_t count = random_.below(3); count > 0 && writes_left_ > 0; --count) {
            std::string bytes(1 + random_.below(1U << random_.below(18)), '\0');
            for (char& each : bytes) each = static_cast<char>(++serial_ % 251);
            end_.link->write(bytes, now);
            written += bytes;
            if (--writes_left_ == 0) end_.link->finish();
        }
        for (; counted_reads_ < end_.reads.size(); ++counted_reads_)
            unread_ += end_.reads[counted_reads_].size();
        EXPECT_LE(unread_, end_.start.receive_bytes);
        const std::uint64_t bytes = random_.chance(1, 2) ? unread_ : random_.below(unread_ + 1);
        end_.link->consume(bytes, end_.start.receive_bytes);
        unread_ -= bytes;
    }

    std::string written;

   private:
    test_end& end_;
    random_source& random_;
    int writes_left_ = 12;
    std::uint64_t serial_ = 0;
    std::size_t counted_reads_ = 0;
    std::uint64_t unread_ = 0;
};

void check_streams(std::uint64_t seed) {
    random_source random(seed);
    two_ends ends;
    const std::uint64_t loss_percent = random.below(12);
    ends.delays = [&] {
        std::vector<duration> copies;
        if (random.chance(loss_percent, 100)) return copies;
        copies.emplace_back(1ms * random.between(1, 20));
        if (random.chance(1, 10)) copies.emplace_back(1ms * random.between(1, 3000));
        return copies;
    };
    random_program client(ends.client, random);
    random_program server(ends.server, random);
    ends.connect();
    while (!(ends.client.is_finished && ends.server.is_finished) && ends.now < time_point(1h)) {
        client.step(ends.now);
        server.step(ends.now);
        ends.run_for(1ms * random.below(100));
    }
    ends.server.is_listening = false;
    ends.run_for(1h);
    for (const auto& [end, own, peer] :
         {std::tie(ends.client, client, server), std::tie(ends.server, server, client)}) {
        ASSERT_EQ(end.error, 0);
        ASSERT_TRUE(end.is_finished);
        ASSERT_TRUE(end.received() == peer.written);
        ASSERT_EQ(end.acknowledged_bytes, own.written.size());
        ASSERT_TRUE(end.link && end.link->deadline() == never);
    }
}

TEST(tcp_bad_network, loss_reordering_and_duplication_never_change_a_stream) {
    for (std::uint64_t seed = 0; seed < 500 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        check_streams(seed);
    }
}

}  // namespace partita::detail::tcp::bad_network_test
