// `partita corpus ...`, replay, shrink and regress over one store of counterexamples.

#include "program_runs.hpp"

#include <sqlite3.h>

namespace partita::test::corpus_command_test {

using nlohmann::json;

/// A test_directory with the lost commit in its corpus.
class corpus_command : public testing::Test {
   protected:
    corpus_command() {
        here.write("lost.schedule", lost_commit);
        const auto added = here.call(words("corpus add lost.schedule --json"));
        EXPECT_EQ(added.code, 0) << added;
        id = added.json()["id"];
    }
    [[nodiscard]] program_run call(const std::string& line) const { return here.call(words(line)); }

    test_directory here;
    std::string id;
};

TEST_F(corpus_command, lists_and_shows_an_added_counterexample) {
    const json all = call("corpus list --json").json();
    ASSERT_EQ(all.size(), 1u);
    EXPECT_EQ(all[0]["id"], id);
    EXPECT_EQ(call("corpus show " + id.substr(0, 4) + " --json").json(), all[0]);
    EXPECT_TRUE(contains(call("corpus list").out, id.substr(0, 4) + "  open  lampson-2pc nodes=4"));
    EXPECT_TRUE(contains(call("corpus show " + id).out, "\nomit n1 -> n2 commit #1\n"));
}

TEST_F(corpus_command, lists_and_removes_entries_that_match_a_filter) {
    const json other = call("exhaust bernstein-ctp --nodes 3 --save-most 1 --json").json();
    ASSERT_EQ(other["counterexamples"].size(), 1u) << other;
    const auto listed = [this](const std::string& filter) {
        return call("corpus list --json " + filter).json().size();
    };
    EXPECT_EQ(listed(""), 2u);
    EXPECT_EQ(listed("--application lampson-2pc"), 1u);
    EXPECT_EQ(listed("--application lampson-2pc --status fixed"), 0u);
    EXPECT_EQ(listed("--before 2020-01-01"), 0u);
    EXPECT_EQ(listed("--before 9999-01-01 --status open"), 2u);
    for (const char* wrong : {"corpus remove", "corpus remove --before yesterday",
                              "corpus remove --status gone", "corpus remove abcd --status open"}) {
        EXPECT_EQ(call(wrong).code, 2) << wrong;
    }
    EXPECT_EQ(call("corpus remove --application bernstein-ctp --json").json()["removed"],
              other["counterexamples"]);
    EXPECT_EQ(listed(""), 1u);
}

TEST_F(corpus_command, adding_a_schedule_that_holds_stores_nothing) {
    here.write("fine.schedule", "app lampson-2pc nodes=4\nn1 broadcast 42\n");
    const auto run = call("corpus add fine.schedule");
    EXPECT_EQ(run.code, 0);
    EXPECT_EQ(run.out, "holds: nothing to keep\n");
    EXPECT_EQ(call("corpus list --json").json().size(), 1u);
}

TEST_F(corpus_command, add_prints_the_replay_command_last) {
    const auto run = call("corpus add lost.schedule --corpus other.db");
    EXPECT_EQ(last_line(run.out),
              "replay: partita replay " + id.substr(0, 4) + " --trace --corpus other.db");
}

TEST_F(corpus_command, export_and_import_are_inverse) {
    const auto exported = call("corpus export " + id.substr(0, 6) + " --out texts");
    ASSERT_EQ(exported.code, 0) << exported;
    const std::string file = "texts/lampson-2pc-" + id.substr(0, 12) + ".schedule";
    EXPECT_EQ(exported.out, file + "\n");
    EXPECT_TRUE(contains(text_of(here / file), "\nomit n1 -> n2 commit #1\n"));

    const auto imported = call("corpus import " + file + " --corpus copy.db --json");
    EXPECT_EQ(imported.json()["added"], json::array({id})) << imported;
    EXPECT_EQ(call("corpus list --json --corpus copy.db").out, call("corpus list --json").out);
    EXPECT_EQ(call("corpus import " + file + " --json").json()["added"], json::array());
    EXPECT_EQ(call("run " + file).code, 1) << "an export is a schedule, too";
}

TEST_F(corpus_command, an_import_with_one_bad_file_adds_nothing) {
    (void)call("corpus export --all --out texts");
    const auto run = call("corpus import texts/lampson-2pc-" + id.substr(0, 12) +
                          ".schedule lost.schedule --corpus copy.db");
    EXPECT_EQ(run.code, 2);
    EXPECT_FALSE(std::filesystem::exists(here / "copy.db"));
}

TEST_F(corpus_command, merge_and_remove) {
    EXPECT_EQ(call("corpus merge partita.db --corpus other.db --json").json()["added"], 1);
    EXPECT_EQ(call("corpus merge partita.db --corpus other.db --json").json()["added"], 0);
    EXPECT_EQ(call("corpus remove " + id.substr(0, 4)).code, 0);
    EXPECT_EQ(call("corpus list").out, "no counterexamples\n");
    EXPECT_EQ(call("corpus remove " + id).code, 2);
}

TEST_F(corpus_command, replay_is_exact_and_prints_the_trace) {
    const auto run = call("replay " + id.substr(0, 4) + " --json");
    EXPECT_EQ(run.code, 1);
    const json report = run.json();
    EXPECT_EQ(report["replay"], "exact");
    EXPECT_EQ(report["verdict"], "violated");
    EXPECT_EQ(report["same_trace"], true);
    EXPECT_EQ(report["trace_hash"].get<std::string>().size(), 16u);
    EXPECT_EQ(report["trace_hash"], call("run lost.schedule --json").json()["trace_hash"]);

    EXPECT_FALSE(contains(call("replay " + id.substr(0, 4)).out, "OMITTED"));
    const auto table = call("replay " + id.substr(0, 4) + " --trace");
    EXPECT_TRUE(contains(table.out, "x commit -> n2  OMITTED")) << table;
    EXPECT_FALSE(contains(table.out, "spawn commit")) << table;
    const auto whole = call("replay " + id.substr(0, 4) + " --all");
    EXPECT_TRUE(contains(whole.out, "spawn commit")) << whole;
    EXPECT_EQ(last_line(table.out), "replay: partita replay " + id.substr(0, 4) + " --trace");
}

TEST_F(corpus_command, a_deviation_with_a_missing_site_is_repaired) {
    here.write("extra.schedule", std::string(lost_commit) + "omit n1 -> n3 abort #1\n");
    const json added = call("corpus add extra.schedule --json").json();
    const auto run = call("replay " + added["id"].get<std::string>() + " --json");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_EQ(run.json()["replay"], "repaired");
    EXPECT_EQ(run.json()["edits"].size(), 1u);
}

TEST_F(corpus_command, a_schedule_whose_sites_are_never_reached_is_stale) {
    here.write("never.schedule",
               "app lampson-2pc nodes=4\nn1 broadcast 42\nomit n1 -> n3 abort #1\n");
    const auto run = call("replay never.schedule");
    EXPECT_EQ(run.code, 4) << run;
    EXPECT_TRUE(contains(run.out, "replay: stale")) << run;
    EXPECT_EQ(last_line(run.out), "replay: partita replay never.schedule --trace");
}

TEST_F(corpus_command, replay_of_an_unknown_id_is_bad_input) {
    for (const char* unknown : {"ffffffffffff", "abc", "nonsense"}) {
        const auto run = here.call({"replay", unknown});
        EXPECT_EQ(run.code, 2) << run;
        EXPECT_TRUE(contains(run.err, unknown)) << run;
    }
}

TEST_F(corpus_command, shrink_keeps_only_the_necessary_faults) {
    here.write("big.schedule",
               std::string(lost_commit) +
                   "omit n4 -> n1 commit_ack #1\ndelay n1 -> n3 prepare #1 by 3ms\n");
    const auto run = call("shrink big.schedule --json");
    EXPECT_EQ(run.code, 1) << run;
    const json report = run.json();
    EXPECT_EQ(report["faults_before"], 3);
    EXPECT_EQ(report["faults_after"], 1);
    EXPECT_EQ(report["minimal"], true);
    EXPECT_FALSE(report.contains("id"));

    const auto saved = call("shrink big.schedule --save");
    EXPECT_TRUE(contains(saved.out, "before: 3 faults")) << saved;
    EXPECT_TRUE(contains(saved.out, "after: 1 fault and")) << saved;
    EXPECT_TRUE(last_line(saved.out).starts_with("replay: partita replay ")) << saved;
}

TEST_F(corpus_command, shrink_rejects_a_schedule_that_holds) {
    here.write("fine.schedule", "app lampson-2pc nodes=4\nn1 broadcast 42\n");
    const auto run = call("shrink fine.schedule");
    EXPECT_EQ(run.code, 2);
    EXPECT_TRUE(contains(run.err, "holds")) << run;
}

TEST_F(corpus_command, regress_fails_while_a_counterexample_reproduces) {
    const auto run = call("regress --junit report.xml");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(contains(run.out, id.substr(0, 4) + "  exact, reproduces")) << run;
    EXPECT_EQ(last_line(run.out), "replay: partita replay " + id.substr(0, 4) + " --trace");
    EXPECT_EQ(call("corpus list --json").json()[0]["status"], "reproduces");
    const std::string report = text_of(here / "report.xml");
    EXPECT_TRUE(contains(report, "tests=\"1\" failures=\"1\" errors=\"0\" skipped=\"0\""))
        << report;
    EXPECT_TRUE(contains(report, "n1 -&gt; n2 commit #1")) << report;
}

TEST_F(corpus_command, regress_of_a_directory_needs_no_corpus) {
    (void)call("corpus export --all --out texts");
    std::filesystem::remove(here / "partita.db");
    const auto run = call("regress --from texts --json");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_EQ(run.json()[0]["id"], id);
    EXPECT_EQ(run.json()[0]["replay"], "exact");
    EXPECT_FALSE(std::filesystem::exists(here / "partita.db"));
}

TEST_F(corpus_command, regress_distinguishes_stale_from_fixed_schedules) {
    std::filesystem::create_directory(here / "mixed");
    here.write("mixed/holds.schedule", "app lampson-2pc nodes=4\nn1 broadcast 42\n");
    EXPECT_EQ(call("regress --from mixed").code, 0);
    here.write("mixed/gone.schedule",
               "app lampson-2pc nodes=4\nn1 broadcast 42\nomit n1 -> n3 abort #1\n");
    const auto run = call("regress --from mixed --junit report.xml");
    EXPECT_EQ(run.code, 4) << run;
    EXPECT_TRUE(contains(run.out, "mixed/gone.schedule  stale")) << run;
    EXPECT_TRUE(contains(run.out, "mixed/holds.schedule  exact, fixed")) << run;
    EXPECT_TRUE(contains(text_of(here / "report.xml"), "<skipped message=\"stale: ")) << run;
}

TEST_F(corpus_command, a_counterexample_of_an_unknown_application_is_stale) {
    (void)call("corpus export --all --out texts");
    const std::string file = "texts/lampson-2pc-" + id.substr(0, 12) + ".schedule";
    std::string other = text_of(here / file);
    other.replace(other.find("app lampson-2pc"), 15, "app  kv-store  ");
    other.replace(other.find(id), id.size(), std::string(64, '0'));
    here.write("other.schedule", other);
    // The id is a digest of the content. The error message contains the correct id.
    const auto refused = call("corpus import other.schedule");
    ASSERT_EQ(refused.code, 2) << refused;
    const std::size_t begin = refused.err.find("the id '") + 8;
    other.replace(other.find(std::string(64, '0')), 64, refused.err.substr(begin, 64));
    here.write("other.schedule", other);
    ASSERT_EQ(call("corpus import other.schedule --corpus other.db").code, 0);
    const auto run = call("regress --corpus other.db");
    EXPECT_EQ(run.code, 4) << run;
    EXPECT_TRUE(contains(run.out, "unknown application 'kv-store'")) << run;
    EXPECT_TRUE(contains(run.out, "if a stale one is fixed, remove it")) << run;
    EXPECT_EQ(call("corpus list --json --corpus other.db").json()[0]["status"], "stale");
}

TEST_F(corpus_command, a_file_that_is_not_a_corpus_is_refused_and_unchanged) {
    here.write("text.db", "this is no database, but it is long enough to look like one\n");
    std::filesystem::copy_file(here / "partita.db", here / "short.db");
    std::filesystem::resize_file(here / "short.db", 2'000);
    for (const char* file : {"text.db", "short.db"}) {
        const std::string before = text_of(here / file);
        for (const char* command : {"corpus list", "regress", "replay abcd", "exhaust lampson-2pc",
                                    "corpus add lost.schedule", "explore lampson-2pc --seed 1"}) {
            const auto run = call(std::string(command) + " --corpus " + file);
            EXPECT_EQ(run.code, 2) << command << run;
            EXPECT_TRUE(contains(run.err, file)) << run;
            EXPECT_EQ(run.out, "") << run;
        }
        EXPECT_EQ(text_of(here / file), before) << file;
    }
}

TEST_F(corpus_command, reading_does_not_create_a_missing_corpus) {
    for (const char* command : {"corpus list", "corpus show abcd", "regress", "replay abcd"}) {
        const auto run = call(std::string(command) + " --corpus absent.db");
        EXPECT_EQ(run.code, 2) << run;
        EXPECT_TRUE(contains(run.err, "absent.db")) << run;
        EXPECT_FALSE(std::filesystem::exists(here / "absent.db"));
    }
    EXPECT_EQ(call("exhaust lampson-2pc --corpus no/such/folder.db").code, 2);
}

/// Runs SQL directly on the corpus file.
void execute(const std::filesystem::path& file, const std::string& sql, sqlite3*& connection) {
    ASSERT_EQ(sqlite3_open(file.c_str(), &connection), SQLITE_OK);
    ASSERT_EQ(sqlite3_exec(connection, sql.c_str(), nullptr, nullptr, nullptr), SQLITE_OK)
        << sqlite3_errmsg(connection);
}

TEST_F(corpus_command, a_damaged_counterexample_is_reported_and_skipped) {
    sqlite3* file = nullptr;
    execute(here / "partita.db", "UPDATE counterexamples SET schedule = '{}'", file);
    sqlite3_close(file);
    const auto list = call("corpus list");
    EXPECT_EQ(list.code, 0) << list;
    EXPECT_TRUE(contains(list.err, id + " is damaged")) << list;
    EXPECT_EQ(call("regress").code, 4);
    EXPECT_EQ(call("corpus remove " + id).code, 0);
    EXPECT_EQ(call("corpus list").err, "");
}

TEST_F(corpus_command, a_newer_schema_is_refused) {
    sqlite3* connection = nullptr;
    execute(here / "partita.db", "PRAGMA user_version = 99", connection);
    sqlite3_close(connection);
    const auto run = call("corpus list");
    EXPECT_EQ(run.code, 2) << run;
    EXPECT_TRUE(contains(run.err, "partita.db")) << run;
    EXPECT_TRUE(contains(run.err, "99")) << run;
}

TEST_F(corpus_command, a_locked_corpus_is_reported) {
    sqlite3* connection = nullptr;
    execute(here / "partita.db", "BEGIN EXCLUSIVE", connection);
    const auto run = call("corpus remove " + id);
    sqlite3_close(connection);
    EXPECT_EQ(run.code, 2) << run;
    EXPECT_TRUE(contains(run.err, "locked")) << run;
    EXPECT_EQ(call("corpus list --json").json().size(), 1u);
}

TEST_F(corpus_command, findings_are_printed_when_the_disk_is_full) {
    const auto run = here.call(words("exhaust lampson-2pc --corpus full.db"), 8'192);
    EXPECT_TRUE(run.err.starts_with("warning: not saved: ")) << run;
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(contains(run.err, "full.db")) << run;
    EXPECT_TRUE(contains(run.out, "omit n1 -> n2 commit #1")) << run;
    EXPECT_TRUE(contains(run.out, "replay: partita run lampson-2pc")) << run;
}

TEST_F(corpus_command, a_failed_export_leaves_no_partial_file) {
    std::filesystem::create_directory(here / "texts");
    const auto run = here.call(words("corpus export --all --out texts"), 100);
    EXPECT_EQ(run.code, 2) << run;
    EXPECT_TRUE(std::filesystem::is_empty(here / "texts"));
}

}  // namespace partita::test::corpus_command_test
