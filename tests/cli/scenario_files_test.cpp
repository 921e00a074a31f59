#include <gtest/gtest.h>

#include <partita/applications/atomic_commit.hpp>
#include <partita/applications/commit.hpp>
#include <partita/testing/scenario_suite.hpp>

#include "test_paths.hpp"

namespace scenario_files_test {

using partita::scenario_tests;

PARTITA_SCENARIO_SUITE(commit_scenarios,
                       partita::test::source_dir + std::string("/tests/scenarios/commit"),
                       partita::commit::lampson_2pc(), partita::commit::bernstein_ctp(),
                       partita::commit::skeen_3pc(), partita::commit::atomic_commit())

TEST(scenario_suite, of_a_missing_directory_reports_the_error) {
    const auto tests = scenario_tests("/nonexistent", {});
    ASSERT_EQ(tests.size(), 1U);
    EXPECT_EQ(tests[0].run(), "/nonexistent: No such file or directory");
}

}  // namespace scenario_files_test
