// `partita why` and the pages of other commands. tests/cli/page/check_why.py tests the page itself.

#include <gmock/gmock.h>

#include <partita/applications/commit.hpp>
#include <partita/applications/reliable_broadcast.hpp>
#include <partita/checkers/transactions.hpp>
#include <partita/partita.hpp>
#include <partita/testing/fault_test.hpp>
#include <partita/testing/regression_suite.hpp>
#include <partita/testing/scenario_suite.hpp>
#include <partita/trials/clients.hpp>

#include <cli/why/pictures.hpp>
#include "program_runs.hpp"

namespace partita::test::why_command_test {

using testing::HasSubstr;
using testing::Not;

constexpr const char* headline = "ok but not delivered by all.";

program_run why(const test_directory& here, const std::string& schedule,
                const std::string& flags = "") {
    return here.call(words("why " + here.write("a.schedule", schedule) + " " + flags));
}

std::size_t count_of(const std::string& text, const std::string& part) {
    std::size_t count = 0;
    for (auto offset = text.find(part); offset != text.npos; offset = text.find(part, offset + 1))
        ++count;
    return count;
}

TEST(why, refuses_a_history_and_names_the_command_for_it) {
    const auto run = why({}, R"({"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":1}
)");
    EXPECT_EQ(run.code, 2);
    EXPECT_THAT(run.err, HasSubstr("a history, expected a schedule; use `check --model`"));
}

TEST(why, names_the_fault_that_matters_and_omits_unrelated_events) {
    const auto run = why({}, lost_commit + std::string("duplicate n4 -> n1 commit_ack #1\n"));
    EXPECT_EQ(run.code, 1);
    EXPECT_THAT(run.out,
                HasSubstr("Without `omit n1 -> n2 commit #1`, n2 notes delivered{value: \"42\"} "
                          "and the\nproperty holds. The runs first differ at event 29"));
    EXPECT_THAT(run.out, HasSubstr("commit_ack #1`, the trial still fails.\n"));
    EXPECT_THAT(run.out, Not(HasSubstr("n3 notes")));
    EXPECT_EQ(last_line(run.out), "replay: partita replay a.schedule --trace");
}

/// Runs the neighbours of the selected planted bugs. Returns how many of them hold.
std::size_t confirmed_claims(const std::string& bugs) {
    const test_directory here;
    std::size_t claims = 0;
    for (const auto& bug : here.call(words("zoo --list --json " + bugs)).json()) {
        if (bug["id"] == "H9") continue;  // needs gigabytes, and has no line to remove
        const auto report = why(here, bug["schedule"], "--format json").json();
        // 15 events, three deliveries with their notes, and the faults.
        EXPECT_THAT(report["chain"].size(),
                    testing::AllOf(testing::Ge(1U), testing::Le(21 + report["neighbours"].size())));
        for (const auto& each : report["neighbours"]) {
            std::string rest = bug["schedule"];
            const std::string line = "\n" + each["without"].get<std::string>() + "\n";
            if (count_of(rest, line) == 1 && !contains(each["text"], "removes the effect")) {
                // The wait keeps an empty schedule from getting the default workload.
                rest.replace(rest.find(line), line.size(),
                             each["schedule"]["steps"].empty() ? "\nwait 0s\n" : "\n");
            } else {
                rest = each["schedule"].dump();
            }
            const bool holds = here.call({"run", here.write("b.schedule", rest)}).code == 0;
            EXPECT_EQ(contains(each["text"], "the property holds."), holds) << bug["name"] << line;
            claims += holds ? 1 : 0;
        }
    }
    return claims;
}

TEST(why, is_confirmed_by_running_without_the_line) {
    EXPECT_EQ(confirmed_claims("T9 K1 R1 KV1 L1"), 20U);
}

TEST(why, shows_the_message_that_does_the_damage_in_a_long_story) {
    const test_directory here;
    const auto run = why(here, here.call(words("zoo --list --json R1")).json()[0]["schedule"]);
    // This acknowledgement makes the leader commit an entry of an earlier term.
    EXPECT_THAT(run.out,
                HasSubstr("n1 receives from n2 appended{term: 3, accepted: true, match: 1"));
}

TEST(why, DISABLED_is_confirmed_for_all_planted_bugs) { EXPECT_EQ(confirmed_claims(""), 222U); }

TEST(why, escapes_markup_in_every_format) {
    const test_directory here;
    const std::string schedule = "app lampson-2pc\nn1 broadcast \"<b>\\n```;\\xe2\\x80\\xae\\xff" +
                                 std::string(10'000, 'w') + "\"\nomit n1 -> n2 commit #1\n";
    for (const std::string format : {"svg", "history-svg", "mermaid"}) {
        const std::string text = why(here, schedule, "--format " + format).out;
        EXPECT_THAT(text, HasSubstr("#60;b"));
        for (const char* markup : {"<b>", "`", "\xae", "\xff"})
            EXPECT_FALSE(contains(text, markup));
    }
    EXPECT_EQ(count_of(why(here, schedule, "--format markdown").out, "\n```"), 2U);
    EXPECT_EQ(count_of(why(here, schedule, "--format shiviz").out, "\n"), 2U + 2 * 47);
    EXPECT_EQ(count_of(why(here, schedule, "--format edn").out, "\n"), 2U);
    EXPECT_EQ(why(here, schedule, "--format perfetto").json()["traceEvents"].size(),
              4U + 47 + 2 * 10);
    std::istringstream lines(why(here, schedule).out);
    for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 80U) << line;
}

TEST(why, marks_only_the_broadcast_that_failed) {
    const auto run = why({},
                         "app lampson-2pc nodes=3\nn1 broadcast 1\nn1 broadcast 2\n"
                         "omit n1 -> n2 commit #1\n");
    EXPECT_THAT(run.out, testing::ContainsRegex("> [0-9 ]+client gets ok for n1 broadcast 1\n"));
    EXPECT_THAT(run.out, Not(testing::ContainsRegex("> [0-9][^\n]*(broadcast 2|\"2\")")));
}

TEST(why, lists_a_loss_that_only_causes_a_timeout) {
    const auto run = why({},
                         "app primary-backup variant=acked bug=one-retry\n"
                         "fault send_omission n1\nn1 write x 1\n");
    EXPECT_THAT(run.out, HasSubstr("! 17 n1 -> n2 lost"));
}

TEST(why, names_the_data_that_a_crash_loses) {
    const auto run = why({},
                         "app kv replicas=1 r=1 w=1 nodes=1 bug=no-sync\nn1 write x 1\n"
                         "fault crash n1\nfault restart n1\nn1 read x\n");
    EXPECT_THAT(run.out,
                testing::ContainsRegex("n1 restarts at .* the.crash:.kv/object/x.is.missing"));
}

TEST(why, lists_an_immediate_restart_in_one_line) {
    const auto run = why({},
                         "app leased-lock bug=forgets-number\nn3 add &\nn2 add\n"
                         "restart n1 at receive n2 -> n1 ask #1\n");
    const std::string events = run.out.substr(run.out.find("Events that lead"));
    EXPECT_THAT(events, HasSubstr("n1 crashes and restarts\n"));
    EXPECT_EQ(count_of(events, "restart"), 1U) << run;
    EXPECT_EQ(count_of(events, "crashes"), 1U) << run;
    EXPECT_THAT(run.out, HasSubstr("The property holds without `n3 add &`. It also holds without "
                                   "`n2 add`, but then\nthe run does not reach every fault."));
}

TEST(why, lists_the_timer_the_response_and_the_nodes_that_the_property_does_not_name) {
    const auto run = why({},
                         "app atomic-commit bug=late-vote\nn1 commit 42\n"
                         "delay n3 -> n1 vote_cast #1 by 1s\n");
    for (const char* event : {"n1 timer fires", "client gets fail", "n3 notes decided"})
        EXPECT_THAT(run.out.substr(run.out.find("Events that lead")), HasSubstr(event));
}

TEST(why, prints_a_note_that_has_words_once) {
    application app = commit::lampson_2pc();
    app.told.push_back({message_type_of<delivered>.hash,
                        [](std::span<const std::byte>) { return std::string("delivers"); }});
    EXPECT_THAT(cli::diagnose({app, *parse_schedule(lost_commit)}).neighbours.front().text,
                HasSubstr("#1`, n2 delivers and the property holds. The runs first differ at event "
                          "29: the message commit{"));
}

TEST(why, and_all_other_commands_escape_what_a_terminal_would_act_on) {
    const test_directory here;
    const std::string file =
        here.write("a.schedule",
                   "app lampson-2pc nodes=3\nn1 broadcast a\xe2\x80\xae\xe2\x80\xac\xc2\x9b\n"
                   "omit n1 -> n2 commit #1\n");
    for (const std::string& command :
         {"why " + file, "run --trace " + file, "run --json " + file, "trace --lines " + file,
          "corpus add --corpus c\x1b.db " + file,
          std::string("regress --corpus c\x1b.db --junit junit.xml")}) {
        const auto run = here.call(words(command));
        EXPECT_LE(run.code, 1) << run;
        EXPECT_EQ((run.out + run.err).find_first_of("\x1b\x9b\xae"), std::string::npos) << run;
    }
    // The id that the released program gives to this counterexample.
    EXPECT_THAT(here.call(words("corpus list --corpus c\x1b.db")).out, testing::StartsWith("4e80"));
}

TEST(why, is_not_misled_by_values) {
    const auto stale_read = [](const std::string& first, const std::string& second) {
        return "app kv r=1 w=1 consistency=strong\nn1 write x " + first + "\nwait 1s\nn3 write x " +
               second + "\nn2 read x\n";
    };
    EXPECT_THAT(why({}, stale_read("\"a b\"", "\"a  b\"")).out, HasSubstr("be \"a  b\""));
    EXPECT_THAT(why({}, stale_read("\"(step 1)\"", "2"), "--format history-svg").out,
                testing::ContainsRegex("bar fault[^\n]*\n[^\n]*n2 read x"));
    EXPECT_THAT(why({}, stale_read(R"("\xfe")", R"("\xff")"), "--format edn").out,
                HasSubstr(R"(:value "\\xfe")"));
}

TEST(why, orders_only_the_key_that_fails) {
    const auto run = why({},
                         "app kv r=1 w=1 consistency=strong\nn1 write a 1 &\nn1 write b 1\n"
                         "n1 write x 1\nwait 1s\nn3 write x 2\nn2 read x\n",
                         "--format history-svg");
    EXPECT_THAT(run.out, HasSubstr("the longest valid order (only this key)"));
    EXPECT_THAT(run.out, HasSubstr(">2. n3 write x 2<"));
}

TEST(why, writes_a_page_through_a_link_and_never_over_its_input) {
    const test_directory here;
    const std::filesystem::path page = here / "page.html";
    const std::filesystem::path link = here / "link.html";
    std::filesystem::create_symlink(page, link);
    EXPECT_EQ(why(here, lost_commit, "--html " + link.string()).code, 1);
    EXPECT_TRUE(std::filesystem::is_symlink(link));
    EXPECT_NE(std::filesystem::file_size(page), 0U);
    EXPECT_EQ(why(here, lost_commit, "--html a.schedule").code, 2);
}

TEST(why, exports_vector_clocks) {
    EXPECT_THAT(why({}, lost_commit, "--format shiviz").out,
                HasSubstr("n2 {\"n1\":8,\"n2\":2}\nn2 receives from n1 prepare"));
}

TEST(why, shows_the_longest_order_and_exports_a_history_that_check_reads) {
    const test_directory here;
    const std::string stale =
        "app kv r=1 w=1 consistency=strong\nn1 write x 1\nwait 1s\nn1 write x 2\nn2 read x\n";
    const std::string bars = why(here, stale, "--format history-svg").out;
    for (const char* label : {">1. n1 write x 1<", ">2. n1 write x 2<", ">n2 read x<"})
        EXPECT_THAT(bars, HasSubstr(label));
    here.write("history.edn", why(here, stale, "--format edn").out);
    EXPECT_THAT(unwrapped(here.call(words("check history.edn --model register")).out),
                HasSubstr("can only be 2"));
}

TEST(why, shows_the_dependency_that_a_read_misses) {
    const auto run = why({},
                         "app kv r=1 w=1 consistency=causal\nn1 write x 1\nn1 write y 1\nwait "
                         "5ms\nn2 read y\nn2 read x\nomit n1 -> n2 put_object #1\n",
                         "--format history-svg");
    EXPECT_THAT(run.out, HasSubstr("the dependency that the read misses"));
    EXPECT_EQ(count_of(run.out, "'arrow order'"), 1U);
}

/// Reads `broadcast K` as a transaction that finds the other key empty and appends to key K.
std::optional<finding> write_skew(const evidence& trial) {
    client_history all = clients_of(trial.history);
    for (client_operation& each : all) {
        const history_values read{{"r"}, {1 - *each.key.number()}, {}};
        const history_values append{{"append"}, each.key, each.key};
        each.argument = each.result = {history_values{{read}, {append}}};
        each.function = "txn";
        each.key = {};
    }
    return finding_of(check_isolation(all, isolation_level::serializable));
}

TEST(why, shows_the_cycle_of_transactions) {
    application app = commit::lampson_2pc();
    app.properties = {{"serializable", "", write_skew}};
    const auto input = parse_schedule("app lampson-2pc\nn1 broadcast 0\nn1 broadcast 1\n");
    const std::string bars = cli::history_svg(cli::diagnose({app, *input}));
    EXPECT_THAT(bars, HasSubstr(">T2. n1 broadcast"));
    EXPECT_EQ(count_of(bars, "'arrow order'"), 2U);
}

TEST(why, explains_a_trial_that_ends_its_process) {
    application app = commit::lampson_2pc();
    app.commands.front().run = [](auto&&...) -> response { std::abort(); };
    const cli::diagnosis result = cli::diagnose({app, *parse_schedule(lost_commit)});
    EXPECT_THAT(result.headline, HasSubstr("SIGABRT"));
    EXPECT_EQ(result.chain, (std::vector<std::size_t>{5, 6}));
}

TEST(why, explains_a_recording) {
    const test_directory here;
    here.write("a.schedule", lost_commit);
    ASSERT_EQ(here.call(words("cluster a.schedule --record run.json")).code, 1);
    const auto run = here.call(words("why run.json"));
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_THAT(run.out, HasSubstr("Without `omit n1 -> n2 commit #1`, the property holds."));
    EXPECT_EQ(here.call(words("replay run.json --html a.html")).code, 1);
    EXPECT_THAT(text_of(here / "a.html"), HasSubstr("recorded timing"));
}

TEST(why, pages_are_also_written_by_run_replay_and_explore) {
    const test_directory here;
    here.write("a.schedule", lost_commit);
    for (const std::string line :
         {"run a.schedule", "replay a.schedule", "explore lampson-2pc --kinds omission --seed 1"}) {
        EXPECT_EQ(here.call(words(line + " --json --html a.html")).json()["verdict"], "violated");
        EXPECT_TRUE(contains(text_of(here / "a.html"), headline)) << line;
        std::filesystem::remove(here / "a.html");
    }
}

TEST(why, rejects_bad_input_in_one_line) {
    const test_directory here;
    for (const auto& run :
         {why(here, "app none\n"), why(here, lost_commit, "--format png"),
          why(here, lost_commit, "--html missing/a.html"), here.call(words("why 3f9c"))}) {
        EXPECT_EQ(run.code, 2) << run;
        EXPECT_EQ(count_of(run.out + run.err, "\n"), 1U) << run;
    }
}

TEST(why, failing_tests_publish_a_page_and_a_summary) {
    const test_directory here;
    here.write("a.schedule", lost_commit);
    here.write("a.scenario", lost_commit + std::string("verdict\n----\nholds\n"));
    const application app = commit::lampson_2pc();
    const auto body = [](live_trial& trial) { (void)trial.take("n1 broadcast 1"); };
    ::setenv("PARTITA_REPORTS", (here / "pages").c_str(), 1);
    ::setenv("GITHUB_STEP_SUMMARY", (here / "summary.md").c_str(), 1);
    EXPECT_EQ(here.call(words("regress --from . --junit report.xml")).code, 1);
    const std::vector<std::string> messages{
        text_of(here / "report.xml"), here.call(words("run a.scenario")).out,
        regression_tests(here.path(), {app}).at(0).run(),
        scenario_tests(here.path(), {app}).at(0).run(),
        fault_tests(body, app).at(1).run("commit/omission").wrong};
    ::unsetenv("PARTITA_REPORTS");
    ::unsetenv("GITHUB_STEP_SUMMARY");
    for (const std::string& each : messages) {
        ASSERT_THAT(each, HasSubstr("page: "));
        EXPECT_TRUE(contains(text_of(words(each.substr(each.find("page: "))).at(1)), headline));
    }
    EXPECT_EQ(count_of(text_of(here / "summary.md"), "```mermaid\nsequenceDiagram"), 5U);
}

}  // namespace partita::test::why_command_test
