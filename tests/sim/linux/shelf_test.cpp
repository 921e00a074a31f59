#include <gmock/gmock.h>

#include <memory>

#include "sharing/keeper/shelf.hpp"

namespace partita::detail::shelf_test {

using testing::ElementsAre;
using testing::IsEmpty;

class small_shelf : public testing::Test {
   protected:
    /// The key is also the time of its use.
    std::vector<shelf_key> add(shelf_key key, shelf_item item, bool is_of_setup = false) {
        index->insert(key, {static_cast<std::int64_t>(key), is_of_setup});
        return items.add(key, std::move(item));
    }

    std::unique_ptr<shelf_index> index = std::make_unique<shelf_index>();
    shelf items{*index, {.setups = {10, 100}, .snapshots = {10, 100}, .files = {10, 100}}};
};

TEST_F(small_shelf, discards_what_has_not_been_used_for_longest) {
    EXPECT_THAT(add(1, {true, 40}), IsEmpty());
    EXPECT_THAT(add(2, {true, 40}), IsEmpty());
    index->touch(1, {3});
    EXPECT_THAT(add(4, {true, 40}), ElementsAre(2));
}

TEST_F(small_shelf, only_another_setup_displaces_a_setup) {
    EXPECT_THAT(add(1, {true, 500}, true), IsEmpty());
    EXPECT_THAT(items.end_setup(1), IsEmpty());
    EXPECT_THAT(add(2, {true, 500}), ElementsAre(2));
    EXPECT_THAT(add(3, {true, 50}, true), IsEmpty());
    EXPECT_THAT(items.end_setup(3), ElementsAre(1));
}

TEST_F(small_shelf, a_file_that_snapshots_share_counts_once) {
    protocol::frozen_file file{};
    file.inode = 7;
    file.bytes = 80;
    for (shelf_key key = 1; key <= 5; ++key) EXPECT_THAT(add(key, {true, 1, {file}}), IsEmpty());
}

TEST(shelf_limits, any_number_of_jobs_stays_within_half_of_the_memory) {
    for (const std::uint64_t memory : {std::uint64_t{512} << 20U, std::uint64_t{256} << 30U}) {
        for (const std::size_t jobs : {1U, 16U, 256U}) {
            const shelf_limits limits = shelf_limits::within(memory, jobs);
            EXPECT_LE(limits.setups.bytes_max + limits.snapshots.bytes_max +
                          limits.files.bytes_max + jobs * limits.process_bytes_max,
                      memory / 2);
        }
    }
}

}  // namespace partita::detail::shelf_test
