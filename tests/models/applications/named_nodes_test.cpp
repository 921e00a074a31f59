// Simulated nodes with the names of real ones.

#include <gtest/gtest.h>

#include <partita/applications/commit.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/signature.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

namespace named_nodes_test {

using namespace partita;

constexpr const char* names = "coordinator.shop,10.0.0.7,c1";

schedule with_lines(const std::string& lines, const std::string& nodes = names) {
    return parse_schedule("app lampson-2pc nodes=" + nodes + "\n" + lines + "\n").value();
}

std::string error_of(const schedule& input) {
    const result<void> status = check_schedule(commit::lampson_2pc(), input);
    return status ? "none" : status.error().message;
}

TEST(named_nodes, appear_in_commands_faults_and_sites) {
    const std::string lines =
        "fault link_delay c1 10.0.0.7 1ms\n"
        "fault partition { c1 } { coordinator.shop 10.0.0.7 }\n"
        "fault heal\n"
        "@coordinator.shop broadcast 1\n";
    const application app = commit::lampson_2pc();
    EXPECT_EQ(run(app, with_lines(lines)).verdict, verdict::holds);
    EXPECT_EQ(run(app, with_lines(lines + "omit coordinator.shop -> c1 commit #1")).verdict,
              verdict::violated);
}

TEST(named_nodes, take_the_places_of_n1_to_nn_in_the_default_workload) {
    const schedule base = undisturbed(commit::lampson_2pc(), {{"nodes", names}});
    EXPECT_EQ(std::get<command>(base.steps.at(0)).node, "coordinator.shop");
}

TEST(named_nodes, are_searched_and_shrunk) {
    const application app = commit::lampson_2pc();
    const explore_outcome done =
        explore(app, {app.name, {{"nodes", names}}}, fault_plan::usual(), {.trials_max = 1'000});
    ASSERT_TRUE(done.found);
    const std::string text = to_text(*done.found);
    EXPECT_EQ(run(app, parse_schedule(text).value()).verdict, verdict::violated) << text;
}

TEST(named_nodes, do_not_change_the_skeleton_of_a_failure) {
    EXPECT_EQ(skeleton(with_lines("omit coordinator.shop -> c1 commit #1")),
              skeleton(with_lines("omit n1 -> n3 commit #1", "3")));
}

TEST(named_nodes, are_listed_if_a_schedule_has_another) {
    EXPECT_EQ(error_of(with_lines("fault crash participant-9")),
              "'fault crash participant-9': unknown node 'participant-9': expected one of "
              "coordinator.shop, 10.0.0.7, c1");
}

TEST(named_nodes, must_be_distinct_words_that_a_schedule_can_use) {
    for (const char* wrong : {"a,a", "a,", "a,b/c", "a,5s", "a,7", "a,at", "a"})
        EXPECT_NE(error_of(with_lines("", wrong)), "none") << wrong;
}

}  // namespace named_nodes_test
