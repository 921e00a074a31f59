// `partita check`: input formats, reports and exit codes.

#include <algorithm>
#include <cstdint>

#include "program_runs.hpp"

namespace partita::test::check_command_test {

std::string event(int process, const std::string& type, const std::string& function,
                  const std::string& entries) {
    return R"({"process":)" + std::to_string(process) + R"(,"type":")" + type + R"(","f":")" +
           function + "\"" + (entries.empty() ? "" : "," + entries) + "}\n";
}

/// A completed operation as two lines: its invocation and its response. `entries` is, for example,
/// `"value":1`; `returned` is the result.
std::string done(int process, const std::string& function, const std::string& entries,
                 const std::string& returned = "null") {
    return event(process, "invoke", function, entries) +
           event(process, "ok", function,
                 (entries.empty() ? "" : entries + ",") + R"("result":)" + returned);
}
std::string of_key(const std::string& key, const std::string& value = "null") {
    return R"("key":")" + key + R"(","value":)" + value;
}
std::string value(const std::string& json_text) { return R"("value":)" + json_text; }

/// A history whose second to last operation reads an overwritten value.
const std::string stale_read = done(0, "write", value("1")) + done(0, "write", value("2")) + "\n" +
                               done(1, "read", "", "1") + done(1, "read", "", "2");

program_run check(const test_directory& here, const std::string& options,
                  const std::string& history) {
    std::vector<std::string> all{"check", here.write("h", history)};
    for (const std::string& word : words(options)) all.push_back(word);
    return here.call(all);
}

/// Expects a bad-input failure. Returns the error line without the program name.
std::string refusal(const program_run& run) {
    EXPECT_EQ(run.code, 2) << run;
    EXPECT_EQ(run.out, "");
    EXPECT_TRUE(run.err.starts_with("partita: ") && run.err.ends_with("\n")) << run;
    EXPECT_EQ(std::count(run.err.begin(), run.err.end(), '\n'), 1) << run;
    return run.err.substr(9, run.err.size() - 10);
}

TEST(check_command, reports_an_illegal_history_with_its_lines) {
    const test_directory here;
    const auto run = check(here, "--model register", stale_read);
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_EQ(run.err, "");
    EXPECT_TRUE(
        unwrapped(run.out).starts_with("verdict: violated\n"
                                       "kind: no linearization\n"
                                       "because: process 1 read = 1 (lines 6 and 7), but at that "
                                       "point the register can only be 2."))
        << run;
    EXPECT_TRUE(
        run.out.ends_with("shortest illegal prefix: up to line 7\n"
                          "does not fit: lines 6 and 7: process 1 read : ok 1\n"
                          "related:      lines 1 and 2: process 0 write 1 : ok\n"
                          "related:      lines 3 and 4: process 0 write 2 : ok\n"
                          "read: 2 ok, 0 failed, 0 unknown\n"
                          "write: 2 ok, 0 failed, 0 unknown\n"))
        << run;
}

TEST(check_command, json_reports_the_same_violation) {
    const test_directory here;
    const auto found = check(here, "--model register --json", stale_read).json();
    EXPECT_EQ(found["model"], "register");
    EXPECT_EQ(found["consistency"], "linearizable");
    EXPECT_EQ(found["verdict"], "violated");
    EXPECT_EQ(found["kind"], "no linearization");
    EXPECT_TRUE(contains(found["explanation"], "process 1 read = 1")) << found;
    EXPECT_EQ(found["evidence"][0],
              nlohmann::json::parse(
                  R"({"operation":"process 1 read : ok 1","line":6,"response_line":7})"));
    EXPECT_EQ(found["evidence"].size(), 3U);
    EXPECT_EQ(found["witness"], nlohmann::json::array());
    EXPECT_EQ(found["operations"], 4);
    EXPECT_EQ(found["prefix_line"], 7);
    EXPECT_GT(found["steps"], 0);
}

TEST(check_command, a_legal_history_holds_and_json_has_a_witness) {
    const test_directory here;
    const auto run = check(here, "--model register --consistency sequential", stale_read);
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_TRUE(run.out.starts_with("verdict: holds\n4 operations, ")) << run;
    const auto json = check(here, "--model register --consistency sequential --json", stale_read);
    EXPECT_EQ(json.code, 0) << json;
    std::vector<int> lines;
    const auto found = json.json();
    for (const auto& each : found["witness"]) lines.push_back(each["line"]);
    EXPECT_EQ(lines, (std::vector{1, 6, 3, 8})) << json;
    EXPECT_EQ(found["prefix_line"], 0);
}

TEST(check_command, a_check_that_reaches_the_step_bound_is_inconclusive) {
    const test_directory here;
    const auto run = check(here, "--model register --steps-max 1", stale_read);
    EXPECT_EQ(run.code, 4) << run;
    EXPECT_TRUE(run.out.starts_with("verdict: inconclusive\nkind: step bound\nbecause: ")) << run;
    const auto json = check(here, "--model register --steps-max 1 --json", stale_read);
    EXPECT_EQ(json.code, 4) << json;
    EXPECT_EQ(json.json()["kind"], "step bound");
    EXPECT_TRUE(contains(refusal(check(here, "--model register --steps-max 0", stale_read)),
                         "--steps-max 0: expected a number from 1 to "));
}

TEST(check_command, a_history_in_which_nothing_succeeded_is_inconclusive) {
    const auto run = check({}, "--model register",
                           event(0, "invoke", "write", value("1")) + event(0, "fail", "write", ""));
    EXPECT_EQ(run.code, 4);
    EXPECT_EQ(run.out,
              "verdict: inconclusive\nkind: nothing succeeded\n"
              "because: no operation has the outcome ok, so the check proves nothing\n"
              "write: 0 ok, 1 failed, 0 unknown\n");
}

TEST(check_command, names_a_difference_from_knossos_and_can_give_its_verdict) {
    const std::string nil_read = done(0, "write", value("4")) + done(1, "read", "");
    const auto strict = check({}, "--model cas-register", nil_read);
    EXPECT_EQ(strict.code, 1);
    EXPECT_TRUE(contains(
        unwrapped(strict.out),
        "Jepsen's checker Knossos accepts a read of nil even after a write; with --as-jepsen, this "
        "history holds"))
        << strict;
    EXPECT_EQ(check({}, "--model cas-register --as-jepsen", nil_read).code, 0);
    EXPECT_FALSE(contains(check({}, "--model register", stale_read).out, "Knossos"));
}

TEST(check_command, passes_no_control_sequence_of_a_file_to_the_terminal) {
    const std::string awkward = R"("\u001b\u009b\u202e")";
    const std::string history =
        done(0, "write", value("1") + "," + awkward + ":1") + done(1, "read", "", awkward);
    for (const char* options : {"--model register", "--model register --json", "--model queue"}) {
        const auto run = check({}, options, history);
        EXPECT_EQ((run.out + run.err).find_first_of("\x1b\x9b\xae"), std::string::npos) << run;
    }
}

TEST(check_command, detects_the_jepsen_format) {
    const test_directory here;
    const std::string history =
        "; by Jepsen\n"
        "{:type :invoke, :f :cas, :value [1 2], :process 0, :time 1, :index 0}\n"
        "{:type :info, :f :start, :value {:n1 1.5}, :process :nemesis, :time 2, :index 1}\n"
        "{:type :ok, :f :cas, :value [1 2], :process 0, :time 3, :index 2}\n";
    const auto run = check(here, "--model cas-register", history);
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(contains(run.out, "does not fit: lines 2 and 4: process 0 cas [1,2] : ok\n"))
        << run;
    EXPECT_EQ(check(here, "--model cas-register --format edn", history).out, run.out);
    EXPECT_EQ(refusal(check(here, "--model cas-register --format json", history)),
              "h:1: not JSON at column 1");
    EXPECT_EQ(refusal(check(here, "--model register --format edn", stale_read)),
              "h:1: expected EDN, found JSON");
}

TEST(check_command, keyed_values_refer_to_separate_objects) {
    const test_directory here;
    const std::string history =
        "{:process 0 :type :invoke :f :write :value [:x 1]}\n"
        "{:process 0 :type :ok :f :write :value [:x 1]}\n"
        "{:process 1 :type :invoke :f :read :value [:y nil]}\n"
        "{:process 1 :type :ok :f :read :value [:y nil]}\n";
    EXPECT_EQ(check(here, "--model register --keyed", history).code, 0);
    const auto run = check(here, "--model register --keyed",
                           history +
                               "{:process 1 :type :invoke :f :read :value [:x nil]}\n"
                               "{:process 1 :type :ok :f :read :value [:x nil]}\n");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(contains(run.out, "does not fit: lines 5 and 6: process 1 read x : ok null\n"))
        << run;
    EXPECT_EQ(refusal(check(here, "--model register --keyed", stale_read)),
              "h:1: value: expected [key, value], found 1");
}

TEST(check_command, the_list_names_every_model_and_level) {
    const test_directory here;
    const auto list = here.call({"check", "--list"});
    EXPECT_EQ(list.code, 0) << list;
    EXPECT_TRUE(list.out.starts_with("register, linearizable\n    read -> ")) << list;
    const auto json = here.call({"check", "--list", "--json"}).json();
    std::string expected;
    for (const auto& each : json) {
        expected += std::string(each["model"]) + ", " + std::string(each["consistency"]) + " " +
                    std::string(each["about"]) + "\n";
    }
    EXPECT_EQ(unwrapped(list.out), expected);
}

TEST(check_command, reports_unknown_names_with_the_valid_ones) {
    const test_directory here;
    const auto refused = [&](const std::string& options) {
        return refusal(check(here, options, stale_read));
    };
    EXPECT_TRUE(refused("").starts_with("--model: expected one of register, cas-register, kv, "));
    EXPECT_TRUE(refused("--model regster")
                    .starts_with("--model regster: unknown model, expected one of register, "));
    EXPECT_EQ(refused("--model queue --consistency causal"),
              "--consistency causal: not supported by model queue, expected one of linearizable, "
              "sequential");
    EXPECT_EQ(refused("--model queue --format xml"), "--format xml: expected json, edn or log");
    EXPECT_EQ(refusal(here.call({"check", "--model", "queue"})), "FILE: expected a history");
}

TEST(check_command, reports_an_operation_outside_the_model_with_its_line) {
    const test_directory here;
    EXPECT_TRUE(refusal(check(here, "--model counter", stale_read))
                    .starts_with("h: line 1: unknown function write; expected "));
    EXPECT_TRUE(refusal(check(here, "--model register",
                              done(0, "write", value("1")) + done(0, "cas", value("[1,2]"))))
                    .starts_with("h: line 3: "));
    EXPECT_TRUE(refusal(check(here, "--model cas-register", "\n" + done(0, "cas", value("[1]"))))
                    .starts_with("h: line 2: "));
    EXPECT_TRUE(refusal(check(here, "--model list-append", "\n" + done(0, "txn", value("1"))))
                    .starts_with("h: line 2: "));
    EXPECT_TRUE(refusal(check(here, "--model counter", done(0, "add", value("\"1\""))))
                    .starts_with("h: line 1: "));
}

TEST(check_command, rejects_a_file_without_operations) {
    const test_directory here;
    const std::string message = "h: no operation: expected events with process, type, f and value";
    EXPECT_EQ(refusal(check(here, "--model register", "")), message);
    EXPECT_EQ(refusal(check(here, "--model register",
                            R"({"process":"nemesis","type":"invoke","f":"read"})")),
              message);
}

TEST(check_command, rejects_input_that_is_not_a_history) {
    const test_directory here;
    EXPECT_EQ(refusal(here.call({"check", "--model", "register", "none"})),
              "none: cannot be read: No such file or directory");
    EXPECT_EQ(refusal(here.call({"check", "--model", "register", "."})),
              ".: a directory, expected a file");
    std::string random_bytes;
    std::uint32_t state = 1;
    while (random_bytes.size() < 100'000)
        random_bytes += static_cast<char>((state = state * 69069 + 1) >> 24);
    for (const std::string form : {"", " --format edn", " --format json"}) {
        EXPECT_TRUE(
            refusal(check(here, "--model register" + form, random_bytes)).starts_with("h:1: "));
    }
    const std::string cut = stale_read.substr(0, stale_read.size() - 10);
    EXPECT_TRUE(
        refusal(check(here, "--model register", cut)).starts_with("h:9: not JSON at column "));
    EXPECT_EQ(refusal(check(here, "--model register",
                            event(0, "invoke", "a\\u001b[2J", "") + event(0, "ok", "read", ""))),
              R"(h:2: a response to "read", but process 0 invoked "a\u001b[2J" on line 1)");
}

TEST(check_command, a_huge_line_takes_no_more_memory_than_the_file) {
    const test_directory here;
    constexpr std::size_t file_bytes = 100'000'000;
    constexpr long kilobytes_max = 1'000'000;
    const auto refused = [&](const std::string& begin, const std::string& format) {
        here.write("h", begin);
        std::filesystem::resize_file(here / "h", file_bytes);
        return refusal(here.call({"check", "--model", "register", "--format", format, "h"}));
    };
    EXPECT_EQ(refused("{\"process\":0,\"value\":\"", "json"), "h:1: not JSON at column 23");
    EXPECT_EQ(refused("{:process 0 :value \"", "edn"), "h:1: an event of more than 67108864 bytes");
    EXPECT_EQ(refused("{:process 0 :value a", "edn"), "h:1: an event of more than 67108864 bytes");
    rusage used{};
    ASSERT_EQ(::getrusage(RUSAGE_CHILDREN, &used), 0);
    EXPECT_LT(used.ru_maxrss, kilobytes_max);
}

/// A model, a history that it allows, and one that it does not.
struct example {
    const char* options;
    std::string legal;
    std::string illegal;
};

std::string txn(int process, const std::string& request, const std::string& reply) {
    return event(process, "invoke", "txn", value(request)) +
           event(process, "ok", "txn", value(reply));
}

std::vector<example> examples() {
    const std::string write_1 = done(0, "write", value("1"));
    const std::string kv_begin =
        done(0, "append", of_key("x", "\"a\"")) + done(1, "append", of_key("x", "\"b\""));
    const std::string queue_begin = done(0, "enqueue", value("1")) + done(0, "enqueue", value("2"));
    const std::string locked = done(0, "acquire", "");
    const std::string append_1 = txn(0, R"([["append","x",1]])", R"([["append","x",1]])");
    const std::string two_writes = done(0, "write", value("1")) + done(0, "write", value("2"));
    const std::string caused = done(0, "put", of_key("x", "1")) + done(1, "get", of_key("x"), "1") +
                               done(1, "put", of_key("y", "2")) + done(2, "get", of_key("y"), "2");
    const std::string add_1 = done(0, "add", value("1"));
    return {
        {"register", write_1 + done(1, "read", "", "1"), write_1 + done(1, "read", "", "2")},
        {"cas-register",
         write_1 + done(1, "cas", value("[1,2]")) + done(2, "cas", value("[1,3]"), "false"),
         write_1 + done(1, "cas", value("[1,2]")) + done(2, "cas", value("[1,3]"), "true")},
        {"kv", kv_begin + done(2, "get", of_key("x"), "\"ab\"") + done(2, "get", of_key("y")),
         kv_begin + done(2, "get", of_key("x"), "\"ba\"")},
        {"queue", queue_begin + done(1, "dequeue", "", "1"),
         queue_begin + done(1, "dequeue", "", "2")},
        {"set", add_1 + done(1, "contains", value("1"), "true") + done(1, "read", "", "[1]"),
         add_1 + done(1, "read", "", "[]")},
        {"counter", add_1 + done(1, "add", value("-3")) + done(1, "read", "", "-2"),
         add_1 + done(1, "read", "", "2")},
        {"lock", locked + done(0, "release", "") + done(1, "acquire", ""),
         locked + done(1, "acquire", "")},
        {"list-append", append_1 + txn(1, R"([["r","x",null]])", R"([["r","x",[1]]])"),
         append_1 + txn(1, R"([["r","x",null]])", R"([["r","x",[]]])")},
        {"list-append --consistency serializable",
         append_1 + txn(1, R"([["r","x",null]])", R"([["r","x",[]]])"),
         append_1 +
             txn(1, R"([["r","x",null],["append","y",1]])", R"([["r","x",[]],["append","y",1]])") +
             txn(2, R"([["r","x",null],["r","y",null]])", R"([["r","x",[1]],["r","y",[]]])") +
             txn(3, R"([["r","x",null],["r","y",null]])", R"([["r","x",[]],["r","y",[1]]])")},
        {"set-full", add_1 + done(1, "read", "", "[]") + done(1, "read", "", "[1]"),
         add_1 + done(1, "read", "", "[1]") + done(1, "read", "", "[]")},
        {"set-full --consistency immediate", add_1 + done(1, "read", "", "[1]"),
         add_1 + done(1, "read", "", "[]") + done(1, "read", "", "[1]")},
        {"broadcast", done(0, "broadcast", value("1")) + done(1, "read", "", "[1]"),
         done(0, "broadcast", value("1")) + done(1, "read", "", "[1,2]")},
        {"unique-ids", done(0, "generate", "", "1") + done(1, "generate", "", "2"),
         done(0, "generate", "", "1") + done(1, "generate", "", "1")},
        {"g-counter", add_1 + done(1, "read", "", "0") + done(1, "read", "", "1"),
         add_1 + done(1, "read", "", "2")},
        {"pn-counter", add_1 + done(1, "add", value("-1")) + done(1, "read", "", "0"),
         add_1 + done(1, "add", value("-1")) + done(1, "read", "", "5")},
        {"register --consistency session",
         two_writes + done(1, "read", "", "1") + done(1, "read", "", "2"),
         two_writes + done(1, "read", "", "2") + done(1, "read", "", "1")},
        {"register --consistency read-your-writes", two_writes + done(1, "read", "", "1"),
         two_writes + done(0, "read", "")},
        {"register --consistency sequential", two_writes + done(1, "read", "", "1"),
         two_writes + done(1, "read", "", "2") + done(1, "read", "", "1")},
        {"kv --consistency causal", caused + done(2, "get", of_key("x"), "1"),
         caused + done(2, "get", of_key("x"))},
    };
}

TEST(check_command, a_register_may_begin_with_another_value) {
    const test_directory here;
    const std::string empty =
        done(0, "read", "", "\"\"") + done(1, "write", value("null")) + done(0, "read", "", "null");
    EXPECT_EQ(check(here, "--model register", empty).code, 1);
    const auto begins = [&](const std::string& history, const std::string& initial) {
        return here.call(
            {"check", "--model", "register", "--initial", initial, here.write("h", history)});
    };
    EXPECT_EQ(begins(empty, "").code, 0);
    EXPECT_EQ(begins(done(0, "read", "", "7"), "7").code, 0);
    const auto wrong = begins(done(0, "read", "", "null"), "7");
    EXPECT_EQ(wrong.code, 1) << wrong;
    EXPECT_TRUE(contains(wrong.out, "assumed: process initial write 7")) << wrong;
    EXPECT_EQ(here.call({"check", "--model", "queue", "--initial", "", "h"}).code, 2);
}

TEST(check_command, reads_standard_input) {
    const test_directory here;
    here.write("h", stale_read);
    const auto run = here.call_function(
        [](int, char** line) {
            ::dup2(::open("h", O_RDONLY), STDIN_FILENO);
            ::execv(program, line);
            return 127;
        },
        {"partita", "check", "--model", "register", "-"});
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(contains(run.out, "does not fit: line")) << run;
}

TEST(check_command, every_model_accepts_a_legal_history_and_rejects_an_illegal_one) {
    const test_directory here;
    for (const example& each : examples()) {
        const std::string options = "--model " + std::string(each.options);
        const auto legal = check(here, options, each.legal);
        EXPECT_EQ(legal.code, 0) << options << "\n" << each.legal << legal;
        EXPECT_TRUE(legal.out.starts_with("verdict: holds\n")) << options << "\n" << legal;
        const auto illegal = check(here, options, each.illegal);
        EXPECT_EQ(illegal.code, 1) << options << "\n" << each.illegal << illegal;
        EXPECT_TRUE(illegal.out.starts_with("verdict: violated\nkind: ")) << options << illegal;
        EXPECT_TRUE(contains(illegal.out, "\ndoes not fit: line")) << options << illegal;
    }
}

}  // namespace partita::test::check_command_test
