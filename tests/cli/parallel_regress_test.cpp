// `regress` replays several files at a time, and reports them as if it had taken one by one.

#include <sys/types.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>

#include "background_program.hpp"

namespace partita::test::parallel_regress_test {

/// With one node, a trial fails once a trial with two nodes has run. With three it never ends.
application waiting() {
    return define_application("waiting")
        .nodes({.least = 1, .most = 3, .usual = 1})
        .always("passes", "one node fails", [](const evidence& trial) -> std::optional<finding> {
            if (trial.nodes.size() > 1) std::ofstream("second") << ".";
            if (trial.nodes.size() == 3) ::pause();
            if (trial.nodes.size() == 2) return std::nullopt;
            const bool has_met = becomes_true([] { return std::filesystem::exists("second"); });
            return finding{has_met ? "together" : "alone", "as it always does"};
        });
}

int run_waiting(const std::string& command) {
    std::vector<std::string> line = words("mine regress --from stories --watchdog 1h " + command);
    std::vector<char*> arguments;
    arguments.reserve(line.size());
    for (std::string& word : line) arguments.push_back(word.data());
    return run_program(static_cast<int>(line.size()), arguments.data(), {waiting()});
}

void write_stories(const test_directory& here, const std::vector<int>& node_counts) {
    std::filesystem::create_directory(here / "stories");
    int number = 0;
    for (const int count : node_counts) {
        here.write("stories/" + std::to_string(++number) + ".schedule",
                   "app waiting nodes=" + std::to_string(count) + "\n");
    }
}

TEST(parallel_regress, reports_in_the_order_of_the_files) {
    const test_directory here;
    write_stories(here, {1, 2});
    const auto done =
        background_program(here, "suite", [] { return run_waiting("--jobs 2 --json"); }).end();
    ASSERT_EQ(done.code, 1) << done;
    EXPECT_EQ(done.json()[0]["violation"]["kind"], "together");
    EXPECT_EQ(done.json()[1]["verdict"], "holds");
}

TEST(parallel_regress, prints_the_same_with_any_number_of_jobs) {
    const test_directory here;
    ASSERT_EQ(here.call(words("exhaust skeen-3pc --nodes 3")).code, 1);
    const auto one = here.call(words("regress --jobs 1"));
    EXPECT_TRUE(contains(one.out, " reproduce, 0 fixed")) << one;
    EXPECT_EQ(here.call(words("regress --jobs 3")).out, one.out);
    EXPECT_EQ(here.call(words("regress --jobs 2 --programs a b")).code, 2);
}

TEST(parallel_regress, refuses_a_bad_file_before_any_replay) {
    const test_directory here;
    write_stories(here, {2, 4});
    const auto done =
        background_program(here, "suite", [] { return run_waiting("--jobs 1"); }).end();
    EXPECT_EQ(done.code, 2) << done;
    EXPECT_TRUE(contains(done.err, "2.schedule")) << done;
    EXPECT_FALSE(std::filesystem::exists(here / "second"));
}

TEST(parallel_regress, reports_a_later_replay_that_ended_before_a_signal) {
    const test_directory here;
    write_stories(here, {3, 2});
    background_program suite(here, "suite", [] {
        (void)std::signal(SIGCHLD, SIG_IGN);  // as some supervisors leave it
        return run_waiting("--jobs 2 --progress json");
    });
    ASSERT_TRUE(becomes_true([&] { return contains(suite.err(), "{\"trials\":1,"); }))
        << suite.err();
    suite.signal(SIGTERM);
    const auto done = suite.end();
    EXPECT_EQ(done.code, 4) << done;
    EXPECT_TRUE(contains(done.out, "2.schedule  exact, fixed")) << done;
}

TEST(parallel_regress, a_replay_that_is_killed_does_not_pass) {
    const test_directory here;
    write_stories(here, {3});
    background_program suite(here, "suite", [] { return run_waiting("--jobs 1"); });
    ASSERT_TRUE(becomes_true([&] { return std::filesystem::exists(here / "second"); }));
    for (const pid_t each : suite.children()) ::kill(each, SIGKILL);
    const auto done = suite.end();
    EXPECT_EQ(done.code, 2) << done;
    EXPECT_TRUE(contains(done.err, "1.schedule: its replay has ended without a result")) << done;
}

}  // namespace partita::test::parallel_regress_test
