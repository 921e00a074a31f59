#include <entrances/suites/runners/runner_variables.hpp>

#include <gtest/gtest.h>

namespace partita::engine::suites::runner_variables_test {

using entries = std::vector<std::string>;

TEST(entries_added, are_those_around_the_original_list) {
    EXPECT_EQ(entries_added("/go/bin:/usr/bin:/bin:/last", "/usr/bin:/bin"),
              (entries{"/go/bin", "/last"}));
    EXPECT_EQ(entries_added("/lib", ""), entries{"/lib"});
}

TEST(entries_added, include_one_that_the_tool_has_repeated_in_front) {
    EXPECT_EQ(entries_added("/go/bin:/bin:/go/bin", "/bin:/go/bin"), entries{"/go/bin"});
}

TEST(entries_added, lack_those_that_the_tool_has_only_moved) {
    EXPECT_EQ(entries_added("/b:/new:/a", "/a:/b"), entries{"/new"});
}

}  // namespace partita::engine::suites::runner_variables_test
