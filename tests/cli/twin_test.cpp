// Workers are forks and share process state. A twin process detects trials that depend on it.

#include <gtest/gtest.h>

#include "program_runs.hpp"

namespace twin_test {

using namespace partita::test;

TEST(twin, detects_a_trial_that_depends_on_its_process) {
    const test_directory here;
    for (const std::string search : {"exhaust", "explore"}) {
        const std::string rest = search == "explore" ? " --trials 20 --seed 1" : "";
        for (const std::string leak : {"time", "process", "environment", "directory", "address"}) {
            const auto run = here.call_program(leaky_program, words(search + " " + leak + rest));
            EXPECT_EQ(run.code, 3) << search << " " << leak << run;
            EXPECT_TRUE(contains(run.out, "nondeterministic: two runs of one schedule differ"))
                << run;
            EXPECT_TRUE(contains(run.out, "sample{value: ")) << "the event that differs" << run;
        }
        EXPECT_EQ(here.call_program(leaky_program, words(search + " pure" + rest)).code, 0);
    }
}

TEST(twin, does_not_write_to_standard_output) {
    const test_directory here;
    const auto run =
        here.call_program(leaky_program, words("explore printing --trials 20 --seed 1 --json"));
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_FALSE(contains(run.out, "a line of the application")) << run;
    EXPECT_TRUE(contains(run.err, "a line of the application")) << run;
}

}  // namespace twin_test
