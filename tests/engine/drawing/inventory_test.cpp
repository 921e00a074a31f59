#include <gmock/gmock.h>

#include <cstddef>
#include <set>
#include <string>

#include "inventory.hpp"
#include "programs/site_names.hpp"

namespace partita::detail::inventory_test {

TEST(fault_inventory, a_later_search_begins_with_the_points_that_are_left) {
    const fault_point old_point{"kill", "requests", "old"};
    fault_inventory first;
    first.note_tried(first.add(old_point));
    first.add({"kill", "requests", "only seen"});
    search_memory memory;
    first.remember(memory);

    fault_inventory second;
    second.recall(memory, {});
    EXPECT_EQ(second.turns_of(second.add(old_point)), 1U);
    const auto left = second.add({"kill", "requests", "new"});
    EXPECT_EQ(second.turns_of(left), 0U);
    EXPECT_EQ(second.earlier_points(), 1U);
    EXPECT_THAT(second.counts().at(0).not_reached, testing::ElementsAre("new", "only seen"));
}

TEST(fault_inventory, the_parts_of_a_search_begin_with_different_points) {
    std::set<std::size_t> chosen;
    for (std::uint32_t part = 0; part < 2; ++part) {
        fault_inventory points;
        points.recall({}, {part, 2});
        for (int each = 0; each < 100; ++each) {
            const auto point = points.add({"kill", "requests", std::to_string(each)});
            if (points.turns_of(point) == 0) {
                EXPECT_TRUE(chosen.insert(point).second);
            }
        }
        EXPECT_EQ(chosen.size() == 100, part == 1);
    }
}

TEST(site_names, numbers_and_random_words_are_left_out) {
    EXPECT_EQ(file_class_of("db/000012.log"), "db/*.log");
    EXPECT_EQ(file_class_of("segment12.idx"), "segment*.idx");
    EXPECT_EQ(file_class_of("tmp-LyG3f8"), "tmp-*");
    EXPECT_EQ(file_class_of("tmpkqzwxyab"), "tmp*");
    EXPECT_EQ(request_class_of("GET /orders/3fa1"), "GET /orders/*");
    EXPECT_EQ(request_class_of("POST /getKey"), "POST /getKey");
    EXPECT_EQ(service_of({{"n1", "etcd-12"}}, node_id("n1")), "etcd");
}

}  // namespace partita::detail::inventory_test
