#include <gtest/gtest.h>

#include <partita/applications/processes.hpp>
#include <partita/schedules/codec.hpp>

#include "programs/given_lines.hpp"

namespace partita::detail::given_lines_test {

using namespace std::chrono_literals;

schedule schedule_with(const std::string& lines) {
    return parse_schedule("app processes\n" + lines, "test").value();
}

class given_lines_of_a_cluster : public testing::Test {
   protected:
    schedule added_to(const given_lines& lines, schedule drawn) const {
        timed_steps steps(app_, drawn.steps);
        lines.add_to(steps, drawn.deviations, 0s);
        drawn.steps = steps.in_order();
        return canonical(drawn);
    }

    application app_ = process_cluster();
};

TEST_F(given_lines_of_a_cluster, without_lines_a_drawn_schedule_is_unchanged) {
    const schedule base = schedule_with("sleep 5\n");
    const given_lines lines(app_, base, true);
    EXPECT_EQ(lines.background(), base);
    EXPECT_FALSE(lines.has_workload());
    const schedule drawn = schedule_with("wait 1s\nfault kill n1\nwait 2s\n");
    EXPECT_EQ(added_to(lines, drawn), drawn);
}

TEST_F(given_lines_of_a_cluster, given_and_drawn_steps_keep_their_times) {
    const given_lines lines(
        app_, schedule_with("fault kill n1\nwait 2s\nfault restart n1\nsleep 5\n"), true);
    const schedule drawn = schedule_with("wait 1s\nfault clock n1 +5s\nwait 3s\n");
    const schedule trial = added_to(lines, drawn);
    EXPECT_EQ(trial, schedule_with("fault kill n1\nwait 1s\nfault clock n1 +5s\nwait 1s\n"
                                   "fault restart n1\nwait 2s\n"));
}

TEST_F(given_lines_of_a_cluster,
       a_workload_of_the_user_sets_the_length_and_its_final_step_stays_last) {
    const given_lines lines(app_, schedule_with("sleep 2\nfinal\n"), false);
    EXPECT_TRUE(lines.has_workload());
    EXPECT_EQ(lines.length(), 2s);
    EXPECT_EQ(added_to(lines, schedule_with("fault kill n1\nwait 3s\nfault restart n1\n")),
              schedule_with("fault kill n1\nwait 3s\nfault restart n1\nfinal\n"));
}

TEST_F(given_lines_of_a_cluster, a_given_deviation_replaces_a_drawn_one_at_its_site) {
    const given_lines lines(app_, schedule_with("sleep 5\nkill n1 at sync log #1\n"), true);
    const schedule trial =
        added_to(lines, schedule_with("crash n1 at sync log #1\ncrash n1 at sync log #2\n"));
    EXPECT_EQ(trial, schedule_with("kill n1 at sync log #1\ncrash n1 at sync log #2\n"));
}

}  // namespace partita::detail::given_lines_test
