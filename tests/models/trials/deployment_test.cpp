#include <gtest/gtest.h>

#include <partita/trials/deployment.hpp>

namespace deployment_test {

using partita::deployed_settings_of;
using partita::node_id;

partita::application pair() {
    return partita::define_application("pair")
        .nodes({.least = 2, .most = 3, .usual = 2})
        .option({"colour", "red", "", {"red", "blue"}});
}

std::string error_of(const std::string& nodes) {
    const auto parsed = deployed_settings_of(pair(), {{"nodes", nodes}});
    return parsed ? "none" : parsed.error().message;
}

TEST(deployment, nodes_may_have_any_names) {
    const auto parsed =
        deployed_settings_of(pair(), {{"nodes", "kv-0.kv.shop,kv-1"}, {"colour", "blue"}});
    ASSERT_TRUE(parsed) << parsed.error().message;
    EXPECT_EQ(nodes_of(*parsed), (std::vector{node_id("kv-0.kv.shop"), node_id("kv-1")}));
    EXPECT_EQ(parsed->number("nodes"), 2U);
    EXPECT_EQ(parsed->value("colour"), "blue");
    EXPECT_EQ(parsed->number("seed"), 0U);
}

TEST(deployment, members_default_to_the_overlay_unless_nodes_are_named) {
    const partita::application loose =
        partita::define_application("loose").option({"members", "all", "", {"all", "overlay"}});
    EXPECT_EQ(deployed_settings_of(loose, {})->value("members"), "overlay");
    EXPECT_EQ(deployed_settings_of(loose, {{"nodes", "a,b"}})->value("members"), "all");
    EXPECT_EQ(deployed_settings_of(loose, {{"members", "all"}})->value("members"), "all");
    EXPECT_EQ(settings_of(loose, {"loose", {}})->value("members"), "all");
}

TEST(deployment, a_parameter_may_have_another_default_than_in_schedules) {
    const partita::application store = partita::define_application("store").option(
        {.name = "sync", .usual = "off", .choices = {"off", "on"}, .deployed = "on"});
    EXPECT_EQ(deployed_settings_of(store, {})->value("sync"), "on");
    EXPECT_EQ(deployed_settings_of(store, {{"nodes", "a,b"}})->value("sync"), "on");
    EXPECT_EQ(deployed_settings_of(store, {{"sync", "off"}})->value("sync"), "off");
    EXPECT_EQ(settings_of(store, {"store", {}})->value("sync"), "off");
}

TEST(deployment, a_node_count_has_the_same_meaning_as_in_schedules) {
    const auto parsed = deployed_settings_of(pair(), {{"nodes", "3"}});
    ASSERT_TRUE(parsed) << parsed.error().message;
    EXPECT_EQ(nodes_of(*parsed), (std::vector{node_id("n1"), node_id("n2"), node_id("n3")}));
    EXPECT_EQ(deployed_settings_of(pair(), {})->number("nodes"), 2U);
}

TEST(deployment, refuses_simulation_only_parameters) {
    const auto parsed = deployed_settings_of(pair(), {{"overlay", "hyparview"}});
    ASSERT_FALSE(parsed);
    EXPECT_NE(parsed.error().message.find("--overlay hyparview"), std::string::npos);
    EXPECT_FALSE(deployed_settings_of(pair(), {{"latency", "1ms"}}));
}

TEST(deployment, reports_an_invalid_list_of_nodes) {
    for (const char* wrong : {"", "a,", ",a", "a,a", "a b,c", "a,b/c"})
        EXPECT_NE(error_of(wrong).find("expected a number, or distinct names"), std::string::npos)
            << wrong;
    EXPECT_NE(error_of("a").find("expected a number from 2 to 3"), std::string::npos);
    EXPECT_NE(error_of("a,b,c,d").find("expected a number from 2 to 3"), std::string::npos);
}

}  // namespace deployment_test
