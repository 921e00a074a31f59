// What workers have in common, for they are forks, shows in a twin process.

#include <gtest/gtest.h>

#include "program_runs.hpp"

namespace twin_test {

using namespace partita::test;

TEST(twin, notices_what_a_trial_takes_from_its_process) {
    const workplace here;
    for (const std::string search : {"exhaust", "explore"}) {
        const std::string rest = search == "explore" ? " --trials 20 --seed 1" : "";
        for (const std::string leak : {"time", "process", "environment", "directory", "address"}) {
            const auto run = here.call_program(leaky_program, words(search + " " + leak + rest));
            EXPECT_EQ(run.code, 3) << search << " " << leak << run;
            EXPECT_TRUE(contains(run.out, "nondeterministic: two runs of one schedule differ"))
                << run;
            EXPECT_TRUE(contains(run.out, "told{what: ")) << "the event that differs" << run;
        }
        EXPECT_EQ(here.call_program(leaky_program, words(search + " pure" + rest)).code, 0);
    }
}

}  // namespace twin_test
