// `partita zoo`: lists, shows and searches for the planted bugs.

#include <partita/applications/zoo.hpp>

#include <partita/runtime/overlay.hpp>

#include "program_runs.hpp"

namespace partita::test::zoo_command_test {

using nlohmann::json;

TEST(zoo_command, lists_every_bug_with_its_provenance) {
    const test_directory here;
    const auto run = here.call({"zoo", "--list"});
    EXPECT_EQ(run.code, 0) << run;
    const auto json = here.call({"zoo", "--list", "--json"}).json();
    std::size_t index = 0;
    for (const bug_family& family : zoo()) {
        for (const planted_bug& bug : family.bugs) {
            EXPECT_EQ(std::string(json.at(index++)["schedule"]), bug.schedule);
            EXPECT_TRUE(contains(unwrapped(run.out), bug.about)) << bug.name;
            EXPECT_TRUE(contains(unwrapped(run.out), bug.provenance)) << bug.name;
        }
    }
}

TEST(zoo_command, shows_minimal_schedules_that_run) {
    const test_directory here;
    const auto shown = here.call({"zoo", "--show", "late-vote"});
    EXPECT_EQ(shown.code, 0) << shown;
    here.write("late.schedule", shown.out);
    EXPECT_EQ(here.call({"run", "late.schedule"}).code, 1);
}

TEST(zoo_command, finds_a_bug_and_reports_its_size_and_the_known_minimum) {
    const test_directory here;
    const auto run = here.call({"zoo", "late-vote", "--seed", "1", "--json"});
    EXPECT_EQ(run.code, 0) << run;
    const json all = run.json();
    EXPECT_EQ(all["found"], 1);
    EXPECT_EQ(all["total"], 1);
    EXPECT_EQ(all["false_alarms"], 0);
    EXPECT_EQ(all["median_shrink_ratio"], 1.0);
    const json& bug = all["bugs"].at(0);
    EXPECT_EQ(bug["id"], "T3");
    EXPECT_EQ(bug["found"], true);
    EXPECT_EQ(bug["known_size"], 2);
    EXPECT_EQ(bug["violation"]["property"], "AC2");
    // The shrunk schedule reproduces the bug.
    here.write("found.schedule", bug["schedule"]);
    EXPECT_EQ(here.call({"run", "found.schedule"}).code, 1);
    // The result is the same with the bug's id and one job.
    EXPECT_EQ(here.call({"zoo", "T3", "--seed", "1", "--jobs", "1", "--json"})
                  .json()["bugs"][0]["trials"],
              bug["trials"]);
}

TEST(zoo_command, reports_bugs_that_it_did_not_find) {
    const test_directory here;
    const auto run = here.call({"zoo", "commit-by-counting", "--trials", "2"});
    EXPECT_EQ(run.code, 4) << run;
    EXPECT_TRUE(contains(run.out, "NOT FOUND in 2 trials")) << run;
    EXPECT_TRUE(contains(run.out, "found 0 of 1; false alarms: 0\n")) << run;
}

TEST(zoo_command, searches_the_correct_variants_of_an_application) {
    const test_directory here;
    const json all = here.call({"zoo", "causal-broadcast", "--trials", "50", "--json"}).json();
    ASSERT_EQ(all["correct"].size(), 2U);
    for (const json& each : all["correct"]) {
        EXPECT_EQ(each["silent"], true);
        EXPECT_EQ(each["trials"], 50);
    }
}

TEST(zoo_command, searches_correct_variants_and_named_bugs_under_every_overlay) {
    const test_directory here;
    const auto run =
        here.call({"zoo", "leased-lock", "T3", "--overlays", "--trials", "60", "--json"});
    const json all = run.json();
    ASSERT_EQ(all["rows"].size(), 2U) << run;
    const std::map<std::string, std::string> endings{{"leased-lock", "silent"},
                                                     {"atomic-commit bug=late-vote", "found"}};
    for (const json& row : all["rows"]) {
        std::vector<std::string> overlays;
        for (const json& each : row["overlays"]) {
            overlays.push_back(each["overlay"]);
            EXPECT_EQ(each["ending"], endings.at(row["application"])) << run;
        }
        EXPECT_EQ(overlays, overlay_names());
    }
    EXPECT_EQ(run.code, 0) << run;
}

TEST(zoo_command, rejects_an_unknown_name) {
    const test_directory here;
    const auto run = here.call({"zoo", "unicorn"});
    EXPECT_EQ(run.code, 2) << run;
    EXPECT_TRUE(contains(run.err, "no such bug")) << run;
    EXPECT_TRUE(contains(run.err, "zoo --list")) << run;
    EXPECT_EQ(here.call({"zoo", "raft", "unicorn", "--list"}).code, 2);
}

}  // namespace partita::test::zoo_command_test
