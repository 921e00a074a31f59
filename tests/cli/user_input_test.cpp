// What users type and save: typing errors, encodings, arguments, scenarios with options.

#include <gmock/gmock.h>

#include <partita/cli/program.hpp>
#include <partita/corpus/counterexample.hpp>
#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/decimal.hpp>

#include "background_program.hpp"

namespace partita::test::user_input_test {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::Not;

struct payment {
    int amount = 0;
};
PARTITA_MESSAGE(payment, amount)

response run_pay(fiber_context& self, const command& request, const settings& parameters) {
    const int amount = request.number<int>(0, 1, 1000) * (parameters.is("bug", "twice") ? 2 : 1);
    self.note(payment{amount});
    return response::ok(std::to_string(amount));
}

response run_slowly(fiber_context& self, const command&) {
    for (int left = 150; left > 0; --left) {
        std::this_thread::sleep_for(10ms);
        self.sleep(1ms);
    }
    return response::ok();
}

std::optional<finding> is_below_the_limit(const evidence& trial) {
    for (const auto& each : trial.trace.notes<payment>()) {
        if (each.value.amount == 1000) return finding{"limit", "1000 was paid"};
        if (each.value.amount > 1000) return finding{"limit", "too much:\n\nsee the log "};
    }
    return std::nullopt;
}

class user_input : public ::testing::Test {
   protected:
    [[nodiscard]] program_run shop(std::vector<std::string> line) const {
        const application definition =
            define_application("shop")
                .option({.name = "bug", .usual = "none"})
                .command({.usage = "pay AMOUNT", .run = run_pay, .arguments = one_integer(1, 1000)})
                .command({.usage = "work", .run = run_slowly})
                .workload({"n1 pay 1"})
                .always("limit", "", is_below_the_limit)
                .tells<payment>(
                    [](const payment& it) { return "pays " + std::to_string(it.amount); });
        line.insert(line.begin(), "shop");
        return here.call_function(
            [&](int argc, char** argv) { return run_program(argc, argv, {definition}); }, line);
    }
    static void expect_refusal(const program_run& run, const std::string& message) {
        EXPECT_EQ(run.code, 2) << run;
        EXPECT_EQ(run.out, "");
        EXPECT_THAT(run.err, HasSubstr(message));
    }

    test_directory here;
};

TEST_F(user_input, a_bad_argument_is_refused_before_the_trial) {
    expect_refusal(shop({"run", "shop", "--with", "n1 pay 12,50"}),
                   "expected a whole number from 1 to 1000, found '12,50'");
    here.write("s", "app shop\nfault crash n1\nn1 pay twenty\n");
    for (const char* line : {"run s", "replay s", "shrink s", "exhaust shop --schedule s",
                             "explore shop --schedule s"})
        expect_refusal(shop(words(line)), "s:3:8: 'n1 pay twenty'");
}

TEST_F(user_input, the_expectations_of_a_scenario_apply_with_any_option) {
    here.write("s", "app shop\nn2 pay 5\n----\nn2 pay 5 : 5\n");
    EXPECT_EQ(shop({"run", "s", "--nodes", "4", "--with", "wait 1.5s"}).code, 0);
    EXPECT_EQ(shop({"run", "s", "--with", "n1 pay 2"}).code, 0);
    EXPECT_EQ(shop({"run", "s", "--with", "fault crash n2"}).code, 1);
    EXPECT_THAT(shop(words("run s --set bug=twice")).out,
                HasSubstr("- n2 pay 5 : 5\n+ n2 pay 5 : 10"));
    EXPECT_EQ(shop(words("cluster shop --schedule s --set bug=twice --json")).code, 1);
    expect_refusal(shop(words("run s --set bug=twice --rewrite")), "no options");
}

TEST_F(user_input, an_error_in_a_fault_has_the_column_of_its_word) {
    here.write("s", "app shop\nfault crush n1\n");
    expect_refusal(shop({"run", "s"}), "s:2:7: ");
    here.write("s", "app shop\nfault crash n1 twice\n");
    expect_refusal(shop({"run", "s"}), "s:2:16: ");
}

TEST_F(user_input, an_error_in_an_exported_counterexample_has_its_line) {
    const auto input = parse_schedule("app shop\nn1 pay 1\nomit n1 -> n9 payment #1\n");
    here.write("s", to_text(make_counterexample(*input, verdict::violated, {}, 0, {})));
    expect_refusal(shop({"run", "s"}), "s:16:12: ");
}

TEST_F(user_input, an_error_unpacks_into_code_and_message) {
    const auto [code, message] = fail(error_code::bad_input, "no", "word").value();
    EXPECT_EQ(code, error_code::bad_input);
    EXPECT_EQ(message, "no");
}

TEST_F(user_input, a_number_has_at_most_one_sign) {
    EXPECT_EQ(parse_number<double>("-0.5"), -0.5);
    EXPECT_EQ(canonical_decimal("1e+-2"), std::nullopt);
}

TEST_F(user_input, tables_are_listed_as_json) {
    EXPECT_THAT(here.call(words("tables --list --json")).out, HasSubstr("\"table\":"));
}

TEST_F(user_input, a_repair_keeps_the_violation_of_the_file) {
    here.write("s", "app shop\nn1 pay 1000\nomit n1 -> n2 payment #9\n");
    for (const char* name : {"replay", "regress"}) EXPECT_EQ(shop({name, "s"}).code, 1);
    EXPECT_THAT(shop({"shrink", "s"}).out, HasSubstr("left out omit"));
}

TEST_F(user_input, a_scenario_can_expect_notes) {
    const std::string steps = "app shop\nshow notes\nn2 pay 5\nshow notes\nn3 pay 6\nshow notes\n";
    here.write("s", steps);
    EXPECT_EQ(shop(words("run s --rewrite")).code, 0);
    EXPECT_EQ(text_of(here / "s"),
              steps + "----\nNO NOTES\nn2 pay 5 : 5\nn2 pays 5\nn3 pay 6 : 6\nn3 pays 6\n");
}

TEST_F(user_input, a_rewrite_escapes_the_explanation_of_a_verdict) {
    here.write("s", "app shop bug=twice\nn1 pay 600\n");
    EXPECT_EQ(shop(words("run s --rewrite")).code, 0);
    EXPECT_EQ(last_line(text_of(here / "s")), R"(because too much:\n\nsee the log)");
    EXPECT_EQ(shop(words("run s")).code, 0);
}

TEST_F(user_input, a_search_draws_the_upper_limit_of_an_integer) {
    EXPECT_THAT(shop(words("explore shop --seed 1 --trials 100")).out, HasSubstr("1000 was paid"));
}

TEST_F(user_input, explore_keeps_the_workload_of_a_schedule) {
    const auto own = shop({"explore", "shop", "--seed", "1", "--trials", "500", "--with",
                           "n1 pay 7", "--with", "fault crash n2"});
    EXPECT_EQ(own.code, 0) << own;
    here.write("s", "app lampson-2pc\nn2 broadcast 4711\n");
    const auto stock = here.call(words("explore lampson-2pc --schedule s --seed 1 --no-shrink"));
    EXPECT_EQ(stock.code, 1) << stock;
    EXPECT_THAT(stock.out, HasSubstr("n2 broadcast 4711\n"));
}

TEST_F(user_input, a_slow_trial_that_makes_progress_is_not_a_hang) {
    const auto run = shop({"run", "shop", "--with", "n1 work", "--watchdog", "0.9s"});
    EXPECT_EQ(run.code, 0) << run;
}

TEST_F(user_input, the_help_of_a_program_is_about_its_own_application) {
    EXPECT_THAT(shop({"--help"}).out, HasSubstr("Example: shop explore shop"));
    EXPECT_THAT(shop({"--help"}).out, Not(HasSubstr("tables")));
    EXPECT_THAT(shop({"exhaust", "--help"}).out, Not(HasSubstr("lampson")));
    EXPECT_EQ(shop({"tables", "--help"}).code, 0);
}

TEST_F(user_input, a_typing_error_gets_a_suggestion) {
    expect_refusal(shop(words("explore shop --sed 1")), "did you mean --seed?");
    expect_refusal(shop(words("explor shop")), "did you mean explore?");
    expect_refusal(shop(words("run nosuch.schedule")), "nosuch.schedule: no such file");
    expect_refusal(shop({"run", "shop", "--with", "crash n2"}), "did you mean 'fault crash n2'?");
}

TEST_F(user_input, shrink_shows_the_file_as_it_is) {
    here.write("s", "app lampson-2pc\nn1 broadcast 1\nomit n1 -> n2 commit #9\n");
    EXPECT_THAT(here.call(words("shrink s")).out, HasSubstr("commit #9\nrepaired:\n"));
}

TEST_F(user_input, files_are_read_in_any_common_encoding) {
    const auto utf16 = [](std::string_view latin) {
        std::string bytes = "\xff\xfe";
        for (const char each : latin) bytes += {each, '\0'};
        return bytes;
    };
    const std::string history = "0 :invoke :read nil\r\n0 :ok :read \"caf\xe9\"\r\n";
    for (const auto& [bytes, encoding] : {std::pair{history, "Windows-1252"},
                                          {utf16(history), "UTF-16LE"},
                                          {utf16(history).substr(2), "UTF-16LE"}}) {
        const auto run =
            here.call({"check", "--verbose", "--model", "register", here.write("h", bytes)});
        EXPECT_THAT(run.err, HasSubstr("Jepsen log, " + std::string(encoding)));
        EXPECT_THAT(run.out, HasSubstr("caf\xc3\xa9"));
        EXPECT_THAT(run.out, HasSubstr("use --initial unknown"));
    }
    EXPECT_EQ(here.call({"run", here.write("s", utf16(lost_commit))}).code, 1);
    expect_refusal(here.call({"run", here.write("s", utf16(lost_commit) + "x")}),
                   "line 4 is neither UTF-8 nor UTF-16LE");
}

TEST_F(user_input, a_history_beyond_the_memory_bound_is_inconclusive) {
    if (std::getenv("ASAN_OPTIONS") != nullptr || std::getenv("TSAN_OPTIONS") != nullptr)
        GTEST_SKIP() << "sanitizers replace the allocator";
    std::string history;
    for (int each = 0; each < 50'000; ++each)
        history += "0 :ok :txn [[:append 1 " + std::to_string(each) + "]]\n";
    here.write("h", history);
    EXPECT_EQ(here.call(words("check --model list-append h")).code, 0);
    const auto run = here.call(words("check --model list-append h --memory-max 8MiB"));
    EXPECT_EQ(run.code, 4);
    EXPECT_THAT(run.out, HasSubstr("reading h needs more memory than --memory-max 8MiB"));
}

TEST_F(user_input, a_node_with_an_unexpected_name_reports_the_flags_to_use) {
    const background_program node(here, "node", words("node --app kv --name kv-0"));
    ASSERT_TRUE(node.prints(" listening on "));
    const std::string advice =
        "kv assumes the nodes n1, n2, n3, but this node is kv-0: start each node with nodes=";
    EXPECT_THAT(node.err(), HasSubstr(advice));
    EXPECT_THAT(here.call({"ask", words(node.out()).back(), "write", "x", "1"}).out,
                HasSubstr(advice));
}

TEST_F(user_input, a_shard_under_bazel_creates_the_status_file) {
    here.write("c", "explore lampson-2pc --trials 1\n");
    const auto run = here.call_program(
        "/usr/bin/env", {"TEST_SHARD_INDEX=0", "TEST_TOTAL_SHARDS=2",
                         "TEST_SHARD_STATUS_FILE=status", program, "campaign", "shard", "c"});
    EXPECT_TRUE(std::filesystem::exists(here / "status")) << run;
}

TEST_F(user_input, membership_holds_over_overlays_that_keep_nodes_which_leave) {
    for (const std::string overlay : {"ring", "client-server", "static"}) {
        const auto run =
            here.call(words("explore membership --seed 1 --trials 100 --set overlay=" + overlay));
        EXPECT_EQ(run.code, 0) << run;
    }
}

TEST_F(user_input, a_new_project_overwrites_nothing_and_needs_a_usable_name) {
    EXPECT_EQ(here.call(words("new my-app/")).code, 0);
    EXPECT_THAT(text_of(here / "my-app/main.cpp"), HasSubstr("define_application(\"my-app\")"));
    expect_refusal(here.call(words("new my-app")), "already exists");
    expect_refusal(here.call({"new", "a\"b"}), "expected a name");
    expect_refusal(here.call({"new", "test"}), "choose another");
}

}  // namespace partita::test::user_input_test
