#include <gmock/gmock.h>

#include <cstddef>
#include <set>
#include <string>

#include "inventory.hpp"
#include "programs/site_names.hpp"

namespace partita::detail::inventory_test {

TEST(fault_inventory, each_point_has_a_turn_before_any_has_another) {
    fault_inventory points;
    random_source random(1);
    for (std::uint32_t each = 1; each <= 20; ++each)
        points.add({"kill", "requests", std::to_string(each)});
    for (int round = 0; round < 3; ++round) {
        std::set<std::size_t> chosen;
        for (int turn = 0; turn < 20; ++turn) chosen.insert(points.take_turn(random).value());
        EXPECT_EQ(chosen.size(), 20U);
    }
}

TEST(fault_inventory, repeats_are_spread_over_the_occurrences) {
    fault_inventory points;
    random_source random(1);
    points.add({"kill", "requests", "only"});
    std::set<std::size_t> fifths;
    for (int turn = 0; turn < 8; ++turn)
        fifths.insert(points.occurrence_of(points.take_turn(random).value(), 100) / 20);
    EXPECT_EQ(fifths.size(), 5U);
}

TEST(fault_inventory, a_later_search_begins_with_the_points_that_are_left) {
    const fault_point old_point{"kill", "requests", "old"};
    fault_inventory first;
    random_source random(1);
    first.add(old_point);
    first.note_tried(first.take_turn(random).value());
    first.add({"kill", "requests", "only seen"});
    search_memory memory;
    first.remember(memory);

    fault_inventory second;
    second.recall(memory, {});
    second.add(old_point);
    const auto left = second.add({"kill", "requests", "new"});
    EXPECT_EQ(second.take_turn(random), left);
    EXPECT_EQ(second.earlier_points(), 1U);
    EXPECT_THAT(second.counts().at(0).not_reached, testing::ElementsAre("new", "only seen"));
}

TEST(fault_inventory, the_parts_of_a_search_begin_with_different_points) {
    std::set<std::size_t> chosen;
    for (std::uint32_t part = 0; part < 2; ++part) {
        fault_inventory points;
        random_source random(1);
        points.recall({}, {part, 2});
        for (int each = 0; each < 100; ++each)
            points.add({"kill", "requests", std::to_string(each)});
        for (int turn = 0; turn < 30; ++turn) chosen.insert(points.take_turn(random).value());
    }
    EXPECT_EQ(chosen.size(), 60U);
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
