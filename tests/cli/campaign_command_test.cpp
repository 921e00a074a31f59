// `partita campaign`: shards give the same results as a single run; merging and gating them.

#include <signal.h>

#include "background_program.hpp"

namespace partita::test::campaign_command_test {

using nlohmann::json;

constexpr const char* text =
    "# every kind of search\n"
    "explore lampson-2pc --kinds omission --seeds 1..5 --trials 80\n"
    "exhaust lampson-2pc --nodes 3 --parts 3\n"
    "regress known\n";

/// A test_directory with a campaign and two known counterexamples.
class campaign_command : public testing::Test {
   protected:
    campaign_command() {
        here.write("small.campaign", text);
        (void)call("exhaust bernstein-ctp --nodes 3 --save-most 2 --corpus known.db");
        (void)call("corpus export --all --out known --corpus known.db");
    }
    [[nodiscard]] program_run call(const std::string& line) const { return here.call(words(line)); }
    /// Runs all `count` shards and asserts that each succeeds.
    void make_shards(int count) const {
        for (int number = 1; number <= count; ++number) {
            const auto run = call("campaign shard small.campaign --shard " +
                                  std::to_string(number) + "/" + std::to_string(count));
            ASSERT_EQ(run.code, 0) << run;
        }
    }

    test_directory here;
};

TEST_F(campaign_command, shards_merged_in_any_order_or_twice_equal_one_run_byte_for_byte) {
    ASSERT_EQ(call("campaign shard small.campaign --shard 1/1 --out whole.db").code, 0);
    const std::string whole = text_of(here / "whole.db");
    ASSERT_FALSE(whole.empty());
    make_shards(4);
    for (const char* order : {"1234", "4321", "314221", "23414"}) {
        std::string line = "campaign merge --out merged.db";
        for (const char* each = order; *each != 0; ++each)
            line += std::string(" small-") + *each + "-of-4.db";
        const auto merged = call(line);
        EXPECT_EQ(merged.code, 0) << merged;
        EXPECT_TRUE(text_of(here / "merged.db") == whole) << order;
    }
    const auto run = call("campaign run small.campaign --shards 3 --jobs 2");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(text_of(here / "small.db") == whole);
    EXPECT_FALSE(std::filesystem::exists(here / "small.db.shards"));
}

TEST_F(campaign_command, totals_match_the_individual_searches) {
    const auto run = call("campaign run small.campaign --json");
    ASSERT_EQ(run.code, 1) << run;
    const json searches = run.json()["searches"];
    ASSERT_EQ(searches.size(), 3u);
    EXPECT_EQ(searches[0]["units"], 5);
    EXPECT_EQ(searches[0]["failing"], 5);
    const json alone = call("exhaust lampson-2pc --nodes 3 --no-save --json").json();
    EXPECT_EQ(searches[1]["trials"], alone["trials"]);
    EXPECT_EQ(searches[1]["failing"], alone["failing"]);
    EXPECT_EQ(searches[2]["failing"], 2);
}

TEST_F(campaign_command, findings_replay_and_a_unit_runs_as_a_command) {
    const auto run = call("campaign run small.campaign");
    ASSERT_EQ(run.code, 1) << run;
    const std::string last = last_line(run.out);
    ASSERT_TRUE(last.starts_with("replay: partita replay ")) << run;
    EXPECT_EQ(call(last.substr(16)).code, 1) << last;
    const json part = call("exhaust lampson-2pc --nodes 3 --part 2/3 --no-save --json").json();
    EXPECT_EQ(part["part"], "2/3");
    EXPECT_LT(part["trials"], 81);
}

TEST_F(campaign_command, a_finished_shard_does_not_run_again) {
    make_shards(2);
    const std::string before = text_of(here / "small-1-of-2.db");
    const auto again = call("campaign shard small.campaign --shard 1/2");
    EXPECT_EQ(again.code, 0) << again;
    EXPECT_TRUE(contains(again.out, "is up to date")) << again;
    EXPECT_EQ(call("campaign shard small.campaign --shard 1/2 --json").out,
              R"({"file":"small-1-of-2.db","shard":"1/2","up_to_date":true})"
              "\n");
    // A different campaign with the same name runs again.
    here.write("small.campaign", "exhaust lampson-2pc --nodes 3 --parts 3\n");
    const auto other = call("campaign shard small.campaign --shard 1/2 --json");
    EXPECT_TRUE(contains(other.out, R"("up_to_date":false,"units":)")) << other;
    EXPECT_FALSE(text_of(here / "small-1-of-2.db") == before);
}

TEST_F(campaign_command, a_shard_does_not_replace_another) {
    ASSERT_EQ(call("campaign shard small.campaign --shard 1/2 --out one.db").code, 0);
    const auto other = call("campaign shard small.campaign --shard 2/2 --out one.db");
    EXPECT_EQ(other.code, 2) << other;
    EXPECT_TRUE(contains(other.err, "has shard 1/2; expected a file for shard 2/2")) << other;
}

TEST_F(campaign_command, an_interrupted_shard_leaves_no_results_or_workers) {
    here.write("long.campaign",
               "explore skeen-3pc --kinds delay --seeds 1..1000 --trials 1000000\n");
    for (const int signal : {SIGKILL, SIGTERM}) {
        background_program shard(here, "shard",
                                 words("campaign shard long.campaign --shard 1/2 --out long.db"));
        ASSERT_TRUE(becomes_true([&] { return !shard.children().empty(); })) << shard.err();
        const std::vector<pid_t> workers = shard.children();
        shard.signal(signal);
        EXPECT_EQ(shard.end().code, signal == SIGTERM ? 4 : -1);
        expect_all_exited(workers);
        for (const auto& each : std::filesystem::directory_iterator(here.path())) {
            const std::string name = each.path().filename();
            EXPECT_TRUE(name == "long.db.progress" || !contains(name, "long.db")) << name;
        }
    }
}

TEST_F(campaign_command, merge_reports_mismatched_shards_and_writes_nothing) {
    make_shards(3);
    here.write("other.campaign", "explore lampson-2pc --trials 5\n");
    (void)call("campaign shard other.campaign --shard 1/3");
    (void)call("campaign shard small.campaign --shard 1/2");
    std::filesystem::copy_file(here / "small-2-of-3.db", here / "cut.db");
    std::filesystem::resize_file(here / "cut.db", 30'000);
    const auto refused = [&](const std::string& files, const std::string& why) {
        const auto run = call("campaign merge --out merged.db " + files);
        EXPECT_EQ(run.code, 2) << run;
        EXPECT_TRUE(contains(run.err, why)) << run;
        EXPECT_FALSE(std::filesystem::exists(here / "merged.db"));
    };
    refused("small-1-of-3.db small-3-of-3.db", "missing: shard 2/3");
    refused("small-1-of-3.db small-1-of-2.db",
            "small-1-of-2.db: shard 1/2 overlaps small-1-of-3.db");
    refused("small-1-of-3.db other-1-of-3.db", "other-1-of-3.db: from a different campaign");
    refused("small-1-of-3.db cut.db small-3-of-3.db", "cut.db: damaged or truncated");
    refused("small-1-of-3.db known.db", "known.db: a corpus without campaign results");
    const auto partial = call("campaign merge --partial --out merged.db small-1-of-3.db");
    EXPECT_EQ(partial.code, 0) << partial;
    EXPECT_TRUE(contains(partial.out, "1 of 3 shards, missing 2/3, 3/3")) << partial;
}

TEST_F(campaign_command, results_do_not_overwrite_a_plain_corpus) {
    make_shards(1);
    const std::string before = text_of(here / "known.db");
    EXPECT_EQ(call("campaign merge small.db --out known.db").code, 2);
    EXPECT_EQ(call("campaign shard small.campaign --shard 1/1 --out known.db").code, 2);
    EXPECT_TRUE(text_of(here / "known.db") == before);
}

TEST_F(campaign_command, gate_fails_for_new_counterexamples) {
    make_shards(1);
    const auto all_new = call("campaign gate small.db");
    EXPECT_EQ(all_new.code, 1) << all_new;
    const auto some_new = call("campaign gate small.db --baseline known --json");
    EXPECT_EQ(some_new.code, 1) << some_new;
    for (const json& each : some_new.json()["found"])
        EXPECT_EQ(each["schedule"]["application"]["name"], "lampson-2pc");
    // Once they are known, nothing is new.
    (void)call("corpus merge small.db --corpus known.db");
    const auto with_baseline = call("campaign gate small.db --baseline known.db");
    EXPECT_EQ(with_baseline.code, 0) << with_baseline;
    EXPECT_TRUE(contains(with_baseline.out, "nothing new found")) << with_baseline;
    // A fixed counterexample that fails again counts as new.
    (void)call("corpus export --all --out baseline --corpus known.db");
    for (const auto& each : std::filesystem::directory_iterator(here / "baseline")) {
        std::string entry = text_of(each.path());
        const std::size_t place = entry.find("# status: ") + 10;
        entry.replace(place, entry.find('\n', place) - place, "fixed");
        std::ofstream(each.path()) << entry;
    }
    EXPECT_EQ(call("campaign gate small.db --baseline baseline").code, 1);
}

TEST_F(campaign_command, nondeterminism_is_reported_and_fails_the_gate) {
    here.write("leak.campaign", "explore address --trials 10\n");
    const auto run = here.call_program(leaky_program, words("campaign run leak.campaign"));
    EXPECT_EQ(run.code, 3) << run;
    EXPECT_TRUE(
        contains(run.out, "explore address --trials 10 --seed 1: nondeterministic: two runs"))
        << run;
    EXPECT_EQ(here.call_program(leaky_program, words("campaign gate leak.db")).code, 3);
}

TEST_F(campaign_command, takes_the_shard_number_from_the_engine) {
    ::setenv("JOB_COMPLETION_INDEX", "2", 1);
    ::setenv("PARTITA_SHARDS", "4", 1);
    const auto run = call("campaign shard small.campaign");
    ::unsetenv("JOB_COMPLETION_INDEX");
    ::unsetenv("PARTITA_SHARDS");
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_TRUE(run.out.starts_with("small-3-of-4.db: shard 3/4 (Kubernetes Indexed Job), "))
        << run;
    const auto without_engine = call("campaign shard small.campaign");
    EXPECT_EQ(without_engine.code, 2);
    EXPECT_TRUE(contains(without_engine.err, "expected --shard 3/8")) << without_engine;
}

}  // namespace partita::test::campaign_command_test
