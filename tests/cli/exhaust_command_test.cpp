// `partita exhaust`: the golden numbers, the certificate, and saved counterexamples.

#include <algorithm>
#include <random>

#include "background_program.hpp"

namespace partita::test::exhaust_command_test {

using nlohmann::json;

TEST(exhaust_command, static_two_phase_commit_gives_the_golden_numbers) {
    const test_directory here;
    const auto run = here.call(words("exhaust lampson-2pc --nodes 4 --space static --json"));
    ASSERT_EQ(run.code, 1) << run;
    const json found = run.json();
    EXPECT_EQ(found["schedules"], 4'096);
    EXPECT_EQ(found["executions"], 53);
    EXPECT_EQ(found["failing"], 56);
    EXPECT_EQ(found["minimal"], 3);
    EXPECT_EQ(found["passed"], 4'040);
    EXPECT_EQ(found["failed"], 56);
    EXPECT_EQ(found["complete"], true);
    EXPECT_EQ(found["bound"], "omissions <= 12, crashes 0; 4 nodes, 1 command");
    EXPECT_EQ(found["violations"].size(), found["minimal_failing"].size());
    EXPECT_FALSE(found["violations"][0]["property"].get<std::string>().empty());
    EXPECT_EQ(found["minimal_failing"], json::parse(R"([["omit n1 -> n2 commit #1"],
        ["omit n1 -> n3 commit #1"], ["omit n1 -> n4 commit #1"]])"));
    EXPECT_EQ(found["counterexamples"].size(), 3u);
    for (const char* key : {"pruned", "trials", "by_omissions", "failing_by_omissions", "jobs",
                            "seconds", "trials_per_second"}) {
        EXPECT_TRUE(found.contains(key)) << key;
    }
}

TEST(exhaust_command, dynamic_counts_by_omissions) {
    const test_directory here;
    const auto run = here.call(words("exhaust lampson-2pc --nodes 4 --json"));
    ASSERT_EQ(run.code, 1) << run;
    const json found = run.json();
    EXPECT_EQ(found["executions"], 729);
    EXPECT_EQ(found["failing"], 19);
    EXPECT_EQ(found["minimal"], 3);
    EXPECT_EQ(found["by_omissions"], json::parse("[1, 12, 60, 160, 240, 192, 64]"));
}

TEST(exhaust_command, the_reduced_search_gives_the_same_numbers_with_fewer_trials) {
    const test_directory here;
    const auto run =
        here.call(words("exhaust lampson-2pc --space static --reduce --no-save --json"));
    ASSERT_EQ(run.code, 1) << run;
    const json found = run.json();
    EXPECT_EQ(found["schedules"], 4'096);
    EXPECT_EQ(found["failing"], 56);
    EXPECT_EQ(found["minimal"], 3);
    EXPECT_LT(found["trials"], 4'096);
    EXPECT_EQ(found["pruned"], 4'096 - found["trials"].get<int>());
}

TEST(exhaust_command, the_numbers_do_not_depend_on_the_jobs) {
    const test_directory here;
    json first;
    for (const char* jobs : {"1", "2", "3"}) {
        json found = here.call({"exhaust", "bernstein-ctp", "--nodes", "3", "--json", "--no-save",
                                "--jobs", jobs})
                         .json();
        for (const char* key : {"jobs", "seconds", "trials_per_second"}) found.erase(key);
        if (first.is_null()) first = found;
        EXPECT_EQ(found, first);
        EXPECT_EQ(found["executions"], 625);
        EXPECT_EQ(found["failing"], 88);
    }
}

TEST(exhaust_command, checks_an_optional_property_when_selected_by_name) {
    const test_directory here;
    const auto fails = [&](const std::string& command, const std::string& line) {
        std::vector<std::string> all = words("exhaust " + line + " --no-save --json --with");
        all.push_back(command);
        const json found = here.call(all).json();
        EXPECT_GT(found["executions"], 1) << line;
        return found["failing"] != 0;
    };
    const std::string mail = "gossip --set protocol=direct-mail";
    const std::string by_name = " --property reliable-broadcast";
    EXPECT_FALSE(fails("n1 broadcast 1", mail + " --omissions 1"));
    EXPECT_TRUE(fails("n1 broadcast 1", mail + " --omissions 1" + by_name));
    EXPECT_FALSE(fails("n1 broadcast 1", mail + "-acked --omissions 1" + by_name));
    EXPECT_TRUE(fails("n1 broadcast 1", mail + "-acked --kinds crash" + by_name));
    const std::string plain = "primary-backup --set variant=plain --omissions 1";
    EXPECT_FALSE(fails("n1 write x 1", plain));
    EXPECT_TRUE(fails("n1 write x 1", plain + " --property converged"));
}

TEST(exhaust_command, prints_the_certificate_and_then_the_replay_command) {
    const test_directory here;
    const auto run = here.call(words("exhaust lampson-2pc --nodes 4 --space static"));
    EXPECT_EQ(run.code, 1);
    EXPECT_TRUE(
        run.out.starts_with("violated: 4,096 schedules, 53 executions, 56 failing, 3 minimal\n"
                            "minimal counterexamples:\n"))
        << run;
    EXPECT_TRUE(contains(run.out, "omit n1 -> n2 commit #1")) << run;
    EXPECT_TRUE(contains(run.out, "faults     omissions <= 12\n")) << run;
    EXPECT_TRUE(contains(run.out, "coverage   all explored: every schedule with these faults\n"))
        << run;
    const std::string last = last_line(run.out);
    ASSERT_TRUE(last.starts_with("replay: partita replay ")) << run;
    EXPECT_TRUE(last.ends_with(" --trace")) << run;
    EXPECT_EQ(run.err, "");

    const auto replayed = here.call(words(last.substr(std::string("replay: partita ").size())));
    EXPECT_EQ(replayed.code, 1) << replayed;
    EXPECT_TRUE(contains(replayed.out, "replay: exact")) << replayed;
}

TEST(exhaust_command, prints_a_run_command_for_an_unsaved_counterexample) {
    const test_directory here;
    const auto run = here.call(words("exhaust lampson-2pc --no-save --stop-at-first"));
    EXPECT_EQ(run.code, 1);
    EXPECT_TRUE(contains(run.out, "not all explored")) << run;
    EXPECT_EQ(last_line(run.out),
              "replay: partita run lampson-2pc --with 'omit n1 -> n2 commit #1' --trace");
    EXPECT_FALSE(std::filesystem::exists(here / "partita.db"));
    EXPECT_EQ(here.call({"run", "lampson-2pc", "--with", "omit n1 -> n2 commit #1"}).code, 1);
}

TEST(exhaust_command, holds_within_a_bound_and_reports_the_bound) {
    const test_directory here;
    const auto run = here.call(words("exhaust skeen-3pc --omissions 1"));
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_TRUE(contains(run.out, "holds: 19 schedules, 19 executions, 0 failing")) << run;
    EXPECT_TRUE(
        contains(run.out, "all explored within the bounds: every schedule with at most 1\n"))
        << run;
    EXPECT_TRUE(contains(run.out, "next       2 deviations: about 108 schedules")) << run;
    EXPECT_FALSE(std::filesystem::exists(here / "partita.db"));
}

TEST(exhaust_command, stopping_early_is_inconclusive) {
    const test_directory here;
    const auto run = here.call(words("exhaust skeen-3pc --trials 5"));
    EXPECT_EQ(run.code, 4) << run;
    EXPECT_TRUE(contains(run.out, "not all explored")) << run;
}

TEST(exhaust_command, reports_all_bounds_and_whether_they_excluded_schedules) {
    const test_directory here;
    const auto one = here.call(words("exhaust lampson-2pc --nodes 3 --kinds crash --no-save"));
    EXPECT_TRUE(contains(one.out, "all explored within the bounds")) << one;
    EXPECT_TRUE(
        contains(one.out,
                 "faults     crashes <= 2, all of the same node (between any two events of the\n"
                 "           node; permanent, immediate restart, until quiet)\n"
                 "           faulty nodes <= 1\n"))
        << one;
    const auto all = here.call(
        words("exhaust lampson-2pc --nodes 3 --kinds crash:good --tolerance 3 --json --no-save"));
    EXPECT_EQ(all.json()["schedules"], 1391) << all;
    const auto unreduced =
        here.call(words("exhaust lampson-2pc --nodes 3 --kinds crash:good "
                        "--tolerance 3 --all-faults --json --no-save"));
    EXPECT_EQ(unreduced.json()["schedules"], 4025) << unreduced;
    EXPECT_EQ(all.json()["complete"], true) << all;
    EXPECT_EQ(all.json()["bounds"]["tolerance"], 3) << all;
    EXPECT_EQ(all.json()["bounds"]["kinds"]["crash"]["sizes"], (json{"permanent"})) << all;
    const auto cut = here.call(words("exhaust lampson-2pc --kinds partition:3x --no-save"));
    EXPECT_EQ(cut.code, 2) << cut;
    EXPECT_TRUE(contains(cut.err, "expected sizes such as 500ms+3s after ':', or permanent"))
        << cut;
}

TEST(exhaust_command, finds_state_lost_in_a_restart) {
    const test_directory here;
    const auto run =
        here.call(words("exhaust atomic-commit --set bug=vote-in-memory --kinds crash=1 "
                        "--stop-at-first --no-save"));
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(contains(run.out, "crash n2 after n1 -> n2 vote_request #1 until quiet")) << run;
}

TEST(exhaust_command, excludes_overlay_messages_and_reports_it) {
    const test_directory here;
    const auto run =
        here.call(words("exhaust lampson-2pc --nodes 2 --set overlay=full-mesh --no-save"));
    EXPECT_TRUE(contains(run.out, "9 schedules, 9 executions, 1 failing")) << run;
    EXPECT_TRUE(contains(run.out, "the overlay's own messages left out")) << run;
    const auto all = here.call(words(
        "exhaust lampson-2pc --nodes 2 --set overlay=full-mesh --membership --trials 50 --json "
        "--no-save"));
    EXPECT_EQ(all.json()["schedules"], 50) << all;
}

TEST(exhaust_command, reduction_requires_message_faults_only) {
    const test_directory here;
    const auto run =
        here.call(words("exhaust lampson-2pc --nodes 3 --kinds pause --space static --reduce"));
    EXPECT_EQ(run.code, 2) << run;
    EXPECT_TRUE(contains(run.err, "--reduce: expected faults of messages only")) << run;
}

TEST(exhaust_command, a_schedule_without_steps_runs_the_default_workload_everywhere) {
    const test_directory here;
    here.write("lost.schedule", "app lampson-2pc nodes=3\nomit n1 -> n2 commit #1\n");
    for (const char* line :
         {"run lost.schedule", "replay lost.schedule", "corpus add lost.schedule"}) {
        const auto run = here.call(words(line));
        EXPECT_TRUE(contains(run.out,
                             "lost.schedule has no steps: the default workload of "
                             "lampson-2pc runs\n"))
            << line << run;
        EXPECT_TRUE(contains(run.out, "ok but not delivered by all")) << line << run;
    }
}

TEST(exhaust_command, a_fault_step_keeps_the_default_workload) {
    const test_directory here;
    const auto run = here.call({"run", "lampson-2pc", "--with", "fault clock n1 +3s"});
    EXPECT_TRUE(contains(run.out, "broadcast 42 : ok")) << run;
}

TEST(exhaust_command, crashes_are_a_separate_fault_kind) {
    const test_directory here;
    const auto run = here.call(
        words("exhaust lampson-2pc --nodes 3 --kinds crash --crashes 1 --json --no-save"));
    const json found = run.json();
    EXPECT_EQ(found["by_omissions"].size(), 2u) << run;
    EXPECT_EQ(found["bound"].get<std::string>().rfind("omissions 0, crashes <= 1", 0), 0u) << run;
    const auto both = here.call(
        words("exhaust lampson-2pc --nodes 3 --omissions 1 --crashes 1 --json --no-save"));
    EXPECT_GT(both.json()["executions"], found["executions"]);
}

TEST(exhaust_command, reports_that_a_static_search_tries_one_fault_per_message) {
    const test_directory here;
    const auto bound_of = [&](const std::string& kinds) {
        return here.call(words("exhaust crdt --json --no-save --kinds " + kinds)).json()["bound"];
    };
    const std::string phrase = "one at each message or event";
    EXPECT_TRUE(contains(bound_of("delay,duplication --space static"), phrase));
    EXPECT_FALSE(contains(bound_of("delay=1,duplication=1"), phrase));
}

TEST(exhaust_command, a_budget_ends_it_with_the_largest_completed_bound) {
    const test_directory here;
    const auto run = here.call(words("exhaust raft --kinds omission,delay --budget 2s --no-save"));
    EXPECT_EQ(run.code, 4) << run;
    EXPECT_TRUE(contains(run.out, "stopped: out of time after ")) << run;
    EXPECT_TRUE(contains(run.out, "\nnext       ")) << run;
}

TEST(exhaust_command, deviations_bound_all_kinds_together) {
    const test_directory here;
    const auto run = here.call(
        words("exhaust lampson-2pc --kinds omission,duplication --deviations 2 --json --no-save"));
    const json found = run.json();
    EXPECT_EQ(found["by_omissions"].size(), 3u) << run;
    EXPECT_EQ(found["deviations_completed"], 2) << run;
    EXPECT_GT(found["deviations_next"], found["by_omissions"][2]) << run;
}

TEST(exhaust_command, parts_run_each_execution_once) {
    const test_directory here;
    const auto count = [&](const std::string& more) {
        const auto line = "exhaust lampson-2pc --nodes 4 --json --no-save " + more;
        return here.call(words(line)).json()["trials"].get<int>();
    };
    EXPECT_EQ(count("--part 1/3") + count("--part 2/3 --jobs 2") + count("--part 3/3"), 729);
}

/// Removes the fields that differ between two runs of the same search.
json without_times(json found) {
    for (const char* key : {"jobs", "seconds", "trials_per_second"}) found.erase(key);
    return found;
}

TEST(exhaust_command, a_search_that_was_killed_continues_with_the_same_numbers) {
    const test_directory here;
    const std::string line =
        "exhaust skeen-3pc --kinds omission,crash=1:once --deviations 2 --json ";
    const json whole = without_times(here.call(words(line + "--corpus whole.db")).json());
    std::mt19937 random(1);
    for (int killed = 0; killed < 6; ++killed) {
        background_program search(here, "search", words(line + "--resume state"));
        std::this_thread::sleep_for(std::chrono::milliseconds(random() % 1'500));
        search.signal(SIGKILL);
        (void)search.end();
    }
    const json resumed = without_times(here.call(words(line + "--resume state --jobs 1")).json());
    EXPECT_EQ(resumed, whole);
    const json again = here.call(words(line + "--resume state --jobs 2")).json();
    EXPECT_EQ(without_times(again), whole);
}

TEST(exhaust_command, refuses_to_resume_a_different_search) {
    const test_directory here;
    ASSERT_EQ(here.call(words("exhaust skeen-3pc --omissions 1 --resume state")).code, 0);
    here.write("notes", "these are my notes, and no search at all\n");
    for (const char* line :
         {"exhaust skeen-3pc --omissions 2 --resume state", "exhaust raft --resume state",
          "exhaust skeen-3pc --resume notes", "exhaust skeen-3pc --resume nowhere/state",
          "exhaust skeen-3pc --space static --resume other"}) {
        const auto run = here.call(words(line));
        EXPECT_EQ(run.code, 2) << line << run;
        EXPECT_TRUE(run.err.starts_with("partita: --resume")) << run;
        EXPECT_EQ(std::count(run.err.begin(), run.err.end(), '\n'), 1) << run;
    }
    EXPECT_EQ(text_of(here / "notes"), "these are my notes, and no search at all\n");
}

struct recorded {
    const char* application;
    int passed;
    int original_passed;
};

TEST(exhaust_command, worklist_gives_the_numbers_that_filibuster_records) {
    const test_directory here;
    for (const recorded& wanted : {recorded{"lampson-2pc", 6, 7}, recorded{"bernstein-ctp", 10, 11},
                                   recorded{"skeen-3pc", 12, 25}}) {
        const auto run = here.call({"exhaust", wanted.application, "--nodes", "4", "--space",
                                    "worklist", "--json", "--no-save"});
        ASSERT_EQ(run.code, 1) << run;
        const json found = run.json();
        EXPECT_EQ(found["passed"], wanted.passed) << wanted.application;
        EXPECT_EQ(found["failed"], 1) << wanted.application;
        EXPECT_EQ(found["original"]["passed"], wanted.original_passed) << wanted.application;
        EXPECT_EQ(found["original"]["failed"], 1) << wanted.application;
        EXPECT_EQ(found["corrected"]["pruned"], found["pruned"]) << wanted.application;
    }
}

TEST(exhaust_command, worklist_prints_both_counts_and_original_selects_one) {
    const test_directory here;
    const auto run = here.call(words("exhaust lampson-2pc --space worklist --original --no-save"));
    EXPECT_TRUE(contains(run.out, "corrected 6 passed, 1 failed; original 7 passed, 1 failed\n"))
        << run;
    const auto selected =
        here.call(words("exhaust lampson-2pc --space worklist --original --no-save --json"));
    EXPECT_EQ(selected.json()["passed"], 7);
}

TEST(exhaust_command, a_second_search_adds_nothing_to_the_corpus) {
    const test_directory here;
    const auto once = here.call(words("exhaust lampson-2pc --json")).json();
    const auto twice = here.call(words("exhaust lampson-2pc --space static --json")).json();
    EXPECT_EQ(once["counterexamples"], twice["counterexamples"]);
    EXPECT_EQ(here.call(words("corpus list --json")).json().size(), 3u);
}

TEST(exhaust_command, saves_no_more_than_the_limit) {
    const test_directory here;
    const auto run = here.call(words("exhaust lampson-2pc --save-most 1 --json"));
    EXPECT_EQ(run.json()["minimal"], 3);
    EXPECT_EQ(here.call(words("corpus list --json")).json().size(), 1u);
}

}  // namespace partita::test::exhaust_command_test
