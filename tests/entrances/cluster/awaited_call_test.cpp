#include <gtest/gtest.h>

#include "workload/awaited_call.hpp"

namespace partita::detail {
namespace {

class awaited_calls : public ::testing::Test {
   protected:
    const node_id first{"n1"}, second{"n2"}, third{"n3"};
    const std::vector<network_host> servers{
        {.name = "a", .node = first}, {.name = "b", .node = second}, {.name = "c", .node = third}};
};

TEST_F(awaited_calls, pass_over_a_server_that_is_out_but_not_over_a_slow_one) {
    const current_faults faults{.nodes = {first, second}, .out = {first}};
    EXPECT_EQ(healthy_server(servers, "", false, faults), "b");
    EXPECT_EQ(healthy_server(servers, "c", false, faults), "c");
    EXPECT_EQ(healthy_server(servers, "b", true, faults), "c");
    EXPECT_EQ(healthy_server(servers, "c", true, faults), "b");
}

TEST_F(awaited_calls, give_up_only_if_more_than_half_of_the_members_are_out) {
    EXPECT_FALSE(are_most_out(servers, {.nodes = {}, .out = {first}}));
    EXPECT_TRUE(are_most_out(servers, {.nodes = {}, .out = {first, second}}));
    EXPECT_FALSE(are_most_out(servers, {.nodes = {}, .absent = {second}, .out = {first, second}}));
}

}  // namespace
}  // namespace partita::detail
