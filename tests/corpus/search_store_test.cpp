#include <gmock/gmock.h>

#include <fstream>

#include <partita/corpus/corpus.hpp>
#include <partita/corpus/search_store.hpp>
#include <partita/schedules/codec.hpp>
#include <temporary_directory.hpp>

namespace partita::search_store_test {

remembered_trial origin(std::uint64_t sign, bool is_spent = false) {
    return {parse_schedule("app kv\nwait 1s\nomit a #1\n").value(), sign, 3, is_spent};
}

search_memory first_night() {
    return {.trials = 100,
            .tried_points = {{"kill\trequests\tdb: 'PUT'", 2}, {"reset\trequests\tdb: GET", 1}},
            .signs = {1, UINT64_MAX},
            .origins = {{5, origin(1)}, {UINT64_MAX, origin(0)}}};
}

search_memory other_shard() {
    return {.trials = 40,
            .tried_points = {{"reset\trequests\tdb: GET", 3}, {"stop\trequests\tdb: GET", 1}},
            .signs = {1, 7},
            .origins = {{5, origin(1, true)}}};
}

search_memory merged(search_memory one, const search_memory& other) {
    one.merge(other);
    return one;
}

TEST(search_memory, shards_merge_in_any_order_and_any_number_of_times) {
    const search_memory both = merged(first_night(), other_shard());
    EXPECT_EQ(both, merged(other_shard(), first_night()));
    EXPECT_EQ(both, merged(both, other_shard()));
    EXPECT_EQ(both.tried_points.size(), 3U);
    EXPECT_THAT(both.signs, testing::ElementsAre(1, 7, UINT64_MAX));
}

TEST(search_memory, its_changes_suffice_to_restore_it) {
    const search_memory both = merged(first_night(), other_shard());
    const search_memory changes = both.changes_since(first_night());
    EXPECT_EQ(merged(first_night(), changes), both);
    EXPECT_THAT(changes.signs, testing::ElementsAre(7));
}

TEST(search_store, a_file_keeps_each_system_apart_and_is_a_corpus) {
    const test::temporary_directory folder;
    const auto file = folder / "searches.db";
    EXPECT_TRUE(read_search_memories(file).value().empty());
    ASSERT_TRUE(add_search_memories(file, {{"one", first_night()}}));
    ASSERT_TRUE(add_search_memories(file, {{"two", first_night()}, {"one", other_shard()}}));
    search_memory both = merged(first_night(), other_shard());
    both.origins.erase(5);  // it is spent
    EXPECT_EQ(read_search_memories(file).value(),
              (search_memories{{"one", both}, {"two", first_night()}}));
    EXPECT_TRUE(corpus::open(file, corpus::access::read));
}

TEST(search_store, another_file_is_refused_and_left_alone) {
    const test::temporary_directory folder;
    std::ofstream(folder / "notes") << "some notes\n";
    EXPECT_FALSE(read_search_memories(folder / "notes"));
    EXPECT_FALSE(add_search_memories(folder / "notes", {{"one", first_night()}}));
    EXPECT_EQ(std::filesystem::file_size(folder / "notes"), 11U);
}

}  // namespace partita::search_store_test
