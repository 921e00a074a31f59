#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include <cli/report/progress_bar.hpp>

namespace partita::cli {
namespace {

std::string printed_during_shrink(progress_bar::clock::duration patience) {
    testing::internal::CaptureStderr();
    progress_bar bar(progress_line_form, patience);
    bar.announce("a trial has failed");
    bar.show_shrink(1);
    bar.show_shrink(2);
    return testing::internal::GetCapturedStderr();
}

TEST(progress_bar, a_failure_is_announced_once_if_the_user_has_waited) {
    EXPECT_EQ(printed_during_shrink(std::chrono::seconds(0)), "a trial has failed\n");
}

TEST(progress_bar, a_quick_search_prints_its_failure_only_in_the_result) {
    EXPECT_EQ(printed_during_shrink(std::chrono::hours(1)), "");
}

}  // namespace
}  // namespace partita::cli
