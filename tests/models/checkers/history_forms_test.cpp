// The forms in which tools and people write histories.

#include <gmock/gmock.h>

#include <partita/checkers/history_codec.hpp>
#include <partita/checkers/initial_state.hpp>

#include <client_histories.hpp>

namespace partita::forms_test {

using testing::HasSubstr;

/// The operations with their positions, or the error.
std::string read(std::string_view text) {
    const auto history = parse_history(text, "h", {.form = form_of(text)});
    if (!history) return history.error().message;
    std::string lines;
    for (const client_operation& each : *history) {
        lines += std::to_string(each.invoked) + ".." +
                 (each.responded == client_operation::never ? "" : std::to_string(each.responded));
        lines += " " + to_text(each) + "; ";
    }
    return lines;
}

/// `holds`, the kind of another verdict, or the error. `model` may end in `, CONSISTENCY`.
std::string judge(const std::string& model, std::string_view text,
                  const std::optional<std::optional<history_value>>& initial = {}) {
    auto history = parse_history(text, "h", {.form = form_of(text)});
    if (!history) return history.error().message;
    const auto checker = std::ranges::find_if(history_checkers(), [&](const auto& it) {
        return it.model == model || it.model + ", " + it.consistency == model;
    });
    const auto outcome =
        initial ? check_from(*initial, *checker, *history) : checker->check(*history, {});
    if (!outcome) return outcome.error().message;
    return outcome->verdict == verdict::holds ? "holds" : outcome->kind;
}
const std::optional<std::optional<history_value>> unknown{std::in_place};

const std::string overlap = "1..4 process 0 write 1 : ok; 2..3 process 1 read : ok null; ";

TEST(history_forms, events_are_sorted_by_time_or_index) {
    const auto in_pairs = [](const std::vector<std::string>& stamps) {
        return read("{:process 0 :type :invoke :f :write :value 1 " + stamps[0] +
                    "}\n{:process 0 :type :ok :f :write :value 1 " + stamps[1] +
                    "}\n{:process 1 :type :invoke :f :read " + stamps[2] +
                    "}\n{:process 1 :type :ok :f :read " + stamps[3] + "}");
    };
    EXPECT_EQ(in_pairs({":time 10", ":time 50", ":time 20", ":time 30"}), overlap);
    EXPECT_EQ(in_pairs({":index 0", ":index 3", ":index 1", ":index 2"}), overlap);
    EXPECT_EQ(in_pairs({":time 0.1 :index 0", ":time 1 :index 1", ":time 2e-1 :index 0",
                        ":time \"0.3\" :index 1"}),
              overlap);
    EXPECT_EQ(in_pairs({R"(:time "2026-01-31T12:00:00Z")", R"(:time "2026-01-31T12:00:00.5Z")",
                        R"(:time "2026-01-31 13:00:00,25+01:00")",
                        R"(:time "2026-01-31T12:00:00.250000001")"}),
              overlap);
    EXPECT_EQ(in_pairs({":time 10", ":time 50", ":time 20", ""}),
              "h:3: line 3 is earlier than line 2, and line 4 has no time to sort it by (or use "
              "--line-order)");
    EXPECT_THAT(in_pairs({":index 0", ":index 1", ":index 0", ":index 1"}),
                HasSubstr("h:3: line 3 is earlier than line 2"));
    EXPECT_THAT(in_pairs({":time 10", ":time 5", ":time 20", ":time 30"}),
                HasSubstr("h:2: a response of process 0"));
    EXPECT_THAT(in_pairs({":time \"12:05\"", ":time \"12:01\"", "", ""}),
                HasSubstr("h:2: time: expected"));
    EXPECT_EQ(in_pairs({":time \"12:01\"", ":time \"12:05\"", "", ""}), in_pairs({"", "", "", ""}));
}

TEST(history_forms, no_operation_or_value_is_dropped_silently) {
    const std::string write = "{:f :write :value 1 :start 1 :end 2}";
    EXPECT_THAT(read(write + "{:f :delete :start 3 :end 4}"), HasSubstr("delete"));
    EXPECT_THAT(read(write + "{:f :read :response 1 :start 3 :end 4}"),
                HasSubstr("found response"));
    EXPECT_THAT(read("{:type :invoke :f :write :val 1}"), HasSubstr("found val"));
    for (const char* entry : {":timeout 500", ":err :ErrNoKey"})
        EXPECT_EQ(judge("register", write + "{:f :read :value nil :start 3 :end 4 " + entry + "}"),
                  "no linearization");
    EXPECT_EQ(judge("register", "0 :ok :write 1\n:chaos :ok :kill :n1"), "holds");
    EXPECT_THAT(judge("lock", "0 :invoke :acquire\n0 :ok :acquire :denied"), HasSubstr("expected"));
}

TEST(history_forms, arrays_logs_and_whole_operations_give_the_same_history) {
    for (
        const char* text : {
            R"([{"Process":"0","Type":"INVOKE","F":"Write","Value":1.0}, {"process":1,"type":"invoke",
            "f":"read"}, {"phase":"two"}, "three", {"process":1,"type":"ok","f":"read"},
            {"type":"info","f":"phase"}, {"process":0,"type":"ok","f":"write","value":1}])",
            "0\t:invoke\t:write\t1\n1 :invoke :read nil\n:nemesis :info :start \"cut\n1 :ok :read "
            "nil\n0 :ok :write 1",
            "2026-01-31 INFO jepsen.core - Running\nINFO  jepsen.util - 0 :invoke :write 1\nINFO  "
            "jepsen.util - 1 :invoke :read nil\n"
            "10:00:00,123{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1 :ok :read nil\nINFO  "
            "jepsen.util - 0 :ok :write 1",
            R"({"client":1,"op":"read","value":null,"start":2,"end":3}
           {"client":0,"op":"write","value":1,"start":1,"end":9})",
            R"({"ClientId":0,"Input":{"Op":"write","Value":1},"Call":1,"Output":{"Value":0},"Return":9}
           {"ClientId":1,"Input":{"Op":"read","Value":0},"Call":2,"Output":{"Value":null},
            "Return":3})"})
        EXPECT_EQ(read(text), overlap) << text;
}

TEST(history_forms, a_whole_operation_with_an_error_or_no_end_has_an_unknown_outcome) {
    for (const std::string ending : {"", ":end nil", ":end -1", ":end 2 :error :timeout",
                                     ":end 2 :ok false", ":end 2 :status :info"})
        EXPECT_EQ(read("{:f :write :value 1 :start 1 " + ending + "}"),
                  "1.. process 1 write 1 : unknown; ")
            << ending;
    EXPECT_EQ(read("{:f :read :start 5 :end 2}"), "h:1: the end is earlier than the start");
}

TEST(history_forms, operations_that_touch_are_concurrent_unless_they_have_one_process) {
    const std::string write = "{:process 0 :f :write :value 1 :start 1 :end 2}";
    EXPECT_EQ(judge("register", write + "{:process 1 :f :read :start 2 :end 3}"), "holds");
    EXPECT_EQ(judge("register", "{:process 0 :f :read :start 2 :end 3}" + write),
              "no linearization");
    EXPECT_EQ(judge("register, sequential",
                    "{:process 1 :f :read :start 1 :end 2} {:process 1 :f :read :start 2 :end 3}" +
                        write + "{:process 0 :f :read :start 2 :end 3}"),
              "no sequential order");
}

TEST(history_forms, function_process_and_invocations_may_be_missing) {
    EXPECT_EQ(judge("list-append",
                    "{:type :invoke :value [[:append :x 1] [:r :x]]} {:type :ok :value [[:append "
                    ":x 1] [:r :x [1]]]}"),
              "holds");
    EXPECT_EQ(
        read("0 :ok :write 1\n1 :ok :read 1\n0 :ok :read 1"),
        "2..3 process 0 write 1 : ok; 2..5 process 1 read : ok 1; 4..6 process 0 read : ok 1; ");
    EXPECT_THAT(read("{:type :invoke :f :read} {:type :invoke :f :read}"),
                HasSubstr("need a process"));
}

TEST(history_forms, named_clients_count_and_a_read_may_hold_its_result) {
    EXPECT_EQ(
        read(":alice :invoke :write 4\n:alice :ok :write 4\n0 :invoke :read 4\n0 :ok :read 4"),
        "1..2 process alice write 4 : ok; 3..4 process 0 read 4 : ok 4; ");
    EXPECT_EQ(judge("register", ":a :ok :write 4\n0 :invoke :read 4\n0 :ok :read 4"), "holds");
}

TEST(history_models, a_bank_keeps_its_total) {
    const std::string start =
        "0 :ok :read {0 10, 1 0}\n0 :ok :transfer {:from 0 :to 1 :amount 3}\n0 :ok :read ";
    EXPECT_EQ(judge("bank", start + "[7 3]"), "holds");
    EXPECT_EQ(judge("bank", start + "[7 3]", test::value(11)), "wrong total");
    EXPECT_EQ(judge("bank", start + "{0 7, 1 0}"), "wrong total");
    EXPECT_EQ(judge("bank", start + "{0 10, 1 nil}"), "missing balance");
    EXPECT_EQ(judge("bank", start + "[11 -1]"), "negative balance");
    EXPECT_EQ(judge("bank, total", start + "[11 -1]"), "holds");
}

TEST(history_models, reads_that_disagree_on_the_order_of_writes_are_a_long_fork) {
    const std::string start =
        "0 :ok :write [[:w 0 1]]\n1 :ok :write [[:w 1 1]]\n2 :ok :read [[:r 0 1] [:r 1 nil]]\n3 "
        ":ok :read ";
    EXPECT_EQ(judge("long-fork", start + "[[:r 1 1] [:r 0 1]]"), "holds");
    EXPECT_EQ(judge("long-fork", start + "[[:r 0 1] [:r 0 1] [:r 1 nil]]"), "holds");
    EXPECT_EQ(judge("long-fork", start + "[[:r 1 1] [:r 0 nil]]"), "long fork");
    EXPECT_EQ(judge("rw-register, snapshot-isolation", start + "[[:r 1 1] [:r 0 nil]]"),
              "G-nonadjacent");
}

TEST(history_models, register_transactions_have_the_anomalies_of_elle) {
    for (const auto& [kind, text] : std::vector<std::pair<std::string, std::string>>{
             {"G1a", "0 :fail :txn [[:w :x 1]]\n1 :ok :txn [[:r :x 1]]"},
             {"G1b", "0 :ok :txn [[:w :x 1] [:w :x 2]]\n1 :ok :txn [[:r :x 1]]"},
             {"G1c", "0 :ok :txn [[:w :x 1] [:r :y 1]]\n1 :ok :txn [[:w :y 1] [:r :x 1]]"},
             {"G-single", "0 :ok :txn [[:w :x 1] [:w :y 1]]\n1 :ok :txn [[:r :y 1] [:r :x nil]]"},
             {"G2-item", "0 :ok :txn [[:r :x nil] [:w :y 1]]\n1 :ok :txn [[:r :y nil] [:w :x 1]]"},
             {"lost update",
              "0 :ok :txn [[:r :x nil] [:w :x 1]]\n1 :ok :txn [[:r :x nil] [:w :x 2]]"},
             {"internal", "0 :ok :txn [[:w :x 1] [:r :x nil]]"},
             {"value never written", "0 :ok :txn [[:r :x 1]]"}})
        EXPECT_EQ(judge("rw-register", text), kind);
    const std::string repeats =
        "0 :ok :txn [[:w :x 1] [:w :y 1]]\n0 :ok :txn [[:w :x 1]]\n1 :ok :txn ";
    EXPECT_EQ(judge("multi-register", repeats + "[[:r :x 1] [:r :y 1]]"), "holds");
    EXPECT_EQ(judge("multi-register", repeats + "[[:r :x 1] [:r :y nil]]"), "no linearization");
}

TEST(history_models, a_queue_without_order_loses_and_repeats_nothing) {
    const std::string start = "0 :ok :enqueue 1\n0 :ok :enqueue 2\n0 :ok :dequeue 2\n";
    EXPECT_EQ(judge("unordered-queue", start + "0 :ok :drain [1]"), "holds");
    EXPECT_EQ(judge("unordered-queue", start + "0 :ok :drain []"), "lost element");
    EXPECT_EQ(judge("unordered-queue", start + "1 :info :dequeue nil\n0 :ok :drain []"), "holds");
    EXPECT_EQ(judge("unordered-queue", start + "0 :ok :drain [1 3]"), "unexpected element");
    EXPECT_EQ(judge("unordered-queue", start + "0 :ok :drain [1 2]"), "duplicate element");
    EXPECT_EQ(judge("unordered-queue", start), "never read");
    EXPECT_EQ(judge("total-queue", start + "0 :ok :drain [1 2]"), "holds");
    EXPECT_EQ(judge("total-queue", start), "lost element");
}

TEST(history_models, locks_may_have_values_and_fences) {
    const std::string start = "0 :ok :acquire 5\n0 :ok :release 5\n0 :ok :acquire ";
    EXPECT_EQ(judge("lock", start + "5"), "holds");
    EXPECT_EQ(judge("fenced-lock", start + "{:fence 6}"), "holds");
    EXPECT_EQ(judge("fenced-lock", start + "5"), "no linearization");
    EXPECT_EQ(judge("lock", "0 :ok :acquire\n1 :ok :release"), "no linearization");
    EXPECT_EQ(judge("mutex", "0 :ok :acquire\n1 :ok :release"), "holds");
}

TEST(history_models, etcd_reads_return_the_latest_revision) {
    const std::string start = R"({"ClientId":1,"Call":1,"Return":2,"Input":{"Type":"txn",
        "LeaseGrant":null,"Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Delete":{"Key":""},
        "Put":{"Key":"k","Value":{"Value":"a","Hash":0}}}]}},
        "Output":{"Txn":{"Failure":false,"Results":[{"Count":0}]},"Revision":2,"Error":""}}
        {"ClientId":2,"Call":3,"Return":4,
        "Input":{"Type":"range","LeaseGrant":null,"Range":{"Start":"k","End":""}},"Output":)";
    EXPECT_EQ(judge("etcd", start + R"({"Revision":2,"Range":{"Count":1,
        "KVs":[{"Key":"k","Value":{"Value":"a"},"ModRevision":2}]}}})"),
              "holds");
    EXPECT_EQ(judge("etcd", start + R"({"Revision":1,"Range":{"KVs":[]}}})"), "no linearization");
    EXPECT_EQ(judge("etcd", start + R"({"Revision":2,"Range":{"KVs":[]}}})"), "no linearization");
}

TEST(history_models, an_unknown_initial_state_explains_one_state_only) {
    for (const auto& [model, excerpt, contradiction] : std::vector<std::array<std::string, 3>>{
             {"register", "0 :ok :read 7", "0 :ok :read 8"},
             {"register, causal", "0 :ok :read 7\n0 :ok :write 1", "0 :ok :read 7"},
             {"register, sequential", "0 :ok :read 1\n0 :ok :write 1", "0 :ok :read 7"},
             {"queue", "0 :ok :dequeue 1\n0 :ok :enqueue 1",
              "0 :ok :dequeue 2\n0 :ok :dequeue nil"},
             {"set", "0 :ok :read [1]\n0 :ok :remove 1\n0 :ok :add 1", "0 :ok :read []"},
             {"cas-register", "0 :ok :cas [3 4]", "0 :ok :read 3"},
             {"kv", "0 :ok :append \"b\"\n0 :ok :get \"ab\"", "0 :ok :get \"a\""},
             {"counter", "0 :ok :add 1\n0 :ok :read 7", "0 :ok :read 8"},
             {"lock", "0 :ok :release", "1 :ok :release"},
             {"queue", "0 :ok :dequeue 7", "0 :ok :dequeue 7"},
             {"rw-register", "0 :ok :txn [[:r :x 7]]", "0 :ok :txn [[:r :x 8]]"},
             {"list-append", "0 :ok :txn [[:r :x [8 7]]]", "0 :ok :txn [[:r :x [8]]]"}}) {
        EXPECT_NE(judge(model, excerpt), "holds") << model;
        EXPECT_EQ(judge(model, excerpt, unknown), "holds") << model;
        EXPECT_NE(judge(model, excerpt + "\n" + contradiction, unknown), "holds") << model;
    }
}

TEST(history_models, the_initial_state_precedes_all_operations_at_every_level) {
    EXPECT_EQ(judge("rw-register, serializable",
                    "0 :ok :txn [[:r :x 1] [:w :y 2]]\n1 :ok :txn [[:r :y 1] [:w :x 2]]", unknown),
              "G2-item");
    EXPECT_NE(judge("list-append, serializable",
                    "0 :ok :txn [[:append :x 2]]\n1 :ok :txn [[:r :x [2 1]]]", unknown),
              "holds");
}

TEST(history_models, an_initial_stack_may_be_deep) {
    std::string pops;
    for (int value = 0; value < 100; ++value) pops += "0 :ok :pop " + std::to_string(value) + "\n";
    EXPECT_EQ(judge("stack", pops, unknown), "holds");
}

}  // namespace partita::forms_test
