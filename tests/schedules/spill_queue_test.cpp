#include "spill_queue.hpp"

#include <gtest/gtest.h>

#include <partita/text/hash.hpp>

namespace partita::detail::spill_queue_test {

TEST(spill_queue, keeps_the_order_while_it_grows_and_shrinks) {
    spill_queue queue;
    std::uint32_t pushed = 0;
    std::uint32_t popped = 0;
    for (const std::uint32_t size : {50'000, 20'000, 90'000, 3, 8'192, 0, 8'192, 0}) {
        while (queue.size() < size) queue.push(pushed++);
        while (queue.size() > size) ASSERT_EQ(queue.pop(), popped++);
    }
    EXPECT_EQ(popped, pushed);
}

TEST(spill_queue, counts_distinct_digests_that_do_not_fit_in_memory) {
    for (const std::uint64_t distinct : {1, 70'001}) {
        spill_queue digests;
        for (std::uint64_t each = 0; each < 200'000; ++each)
            digests.push_digest(mix_bits(each % distinct));
        EXPECT_EQ(count_distinct(std::move(digests)), distinct);
    }
}

}  // namespace partita::detail::spill_queue_test
