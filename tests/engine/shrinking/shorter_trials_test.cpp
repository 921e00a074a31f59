#include <gtest/gtest.h>

#include <partita/schedules/codec.hpp>

#include "shorter_trials.hpp"

namespace partita::detail::shorter_trials_test {

using namespace std::chrono_literals;

schedule parsed(const std::string& lines) { return parse_schedule("app a\n" + lines, "").value(); }

TEST(shorter_trials, a_cut_keeps_both_ends_of_a_fault_that_reaches_beyond_it) {
    const schedule input = parsed(
        "fault crash n1\nwait 1s\nfault restart n1\nfault pause n2\nwait 2s\nfault resume n2\n"
        "fault crash n3\nwait 3s\nfault restart n3\n");
    EXPECT_EQ(to_text(without_steps({}, input, 2, 7)),
              to_text(parsed("fault crash n1\nwait 1s\nfault restart n1\nfault crash n3\nwait "
                             "3s\nfault restart n3\n")));
}

TEST(shorter_trials, a_fault_goes_with_its_end_unless_another_needs_that) {
    const schedule input = parsed(
        "fault partition { n1 } { n2 }\nwait 1s\nfault partition { n1 } { n3 }\nwait 2s\n"
        "fault heal\nwait 4s\nfault crash n3\n");
    EXPECT_EQ(to_text(without_faults({}, input, 0, 2)),
              to_text(parsed("wait 7s\nfault crash n3\n")));
    EXPECT_EQ(to_text(without_faults({}, input, 1, 3)),
              to_text(parsed("fault partition { n1 } { n2 }\nwait 3s\nfault heal\nwait 4s\n")));
}

TEST(shorter_trials, the_end_of_all_faults_stays_for_a_deviation) {
    const std::string rest = "wait 1s\nfault resolve_all\ncrash n2 after n1 -> n2 a #1\n";
    EXPECT_EQ(to_text(without_faults({}, parsed("fault pause n1\n" + rest), 0, 1)),
              to_text(parsed(rest)));
}

TEST(shorter_trials, commands_gather_but_do_not_pass_a_fault) {
    const std::string end = "fault crash n1\nwait 4s\n";
    const schedule input = parsed("wait 1s\nn1 a\nn1 b\nwait 2s\n" + end);
    const std::vector<schedule> both = with_gathered_commands(input, 0);
    ASSERT_EQ(both.size(), 2U);
    EXPECT_EQ(to_text(both[0]), to_text(parsed("n1 a\nn1 b\nwait 3s\n" + end)));
    EXPECT_EQ(to_text(both[1]), to_text(parsed("wait 3s\nn1 a\nn1 b\n" + end)));
    for (std::size_t index = 1; index < input.steps.size(); ++index)
        EXPECT_TRUE(with_gathered_commands(input, index).empty()) << index;
}

TEST(shorter_trials, a_deviation_moves_with_its_step) {
    trial_report report;
    for (const char* const ordinal : {"1", "2", "3"})
        report.sites.push_back(std::string("n1 -> n2 a #") + ordinal);
    report.tally.timeline.site_times = {1s, 6s, 7s};
    report.tally.timeline.step_times = {0s, 5s, 9s};
    report.tally.timeline.deviation_times = {1s, 7s};
    const schedule tied = with_windows(
        {}, parsed("wait 5s\nwait 4s\nomit n1 -> n2 a #1\nomit n1 -> n2 a #3\n"), report);
    EXPECT_EQ(to_text(without_steps({}, tied, 0, 1)),
              to_text(parsed("wait 4s\nomit n1 -> n2 a #2 during 0s..4s\n")));
}

}  // namespace partita::detail::shorter_trials_test
