// What a check reports next to its verdict: evidence, counts, and the rules of Jepsen.

#include <gmock/gmock.h>

#include <partita/checkers/history_codec.hpp>
#include <partita/checkers/jepsen_rules.hpp>
#include <partita/checkers/linearizability.hpp>
#include <partita/checkers/operation_counts.hpp>

#include <client_histories.hpp>

namespace partita::results_test {

using namespace test;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;

/// Each line is a whole operation in EDN without its times; they run one after the other.
client_history in_sequence(const std::vector<std::string>& lines) {
    std::string text;
    for (std::size_t index = 0; index < lines.size(); ++index) {
        text += "{:process 0, :start " + std::to_string(2 * index) + ", :end " +
                std::to_string(2 * index + 1) + ", " + lines[index] + "}\n";
    }
    return parse_history(text, "h", {.form = history_form::edn}).value();
}

check_outcome linearized(const char* model, const client_history& history,
                         const check_bounds& bounds = {}) {
    return check_stock_model(model, kept_order::real_time, history, bounds).value();
}

TEST(explanation, of_a_long_history_with_repeated_values_cites_only_its_end) {
    history_writer history;
    for (std::int64_t round = 0; round < 500; ++round)
        history.write(0, "x", round % 5).read(1, "x", round % 5);
    const check_outcome found = linearized("register", history.write(0, "x", 2).read(1, "x", 4));
    EXPECT_EQ(found.evidence.front(), 1'001U);
    EXPECT_LE(found.evidence.size(), 3U);
    EXPECT_THAT(found.explanation, HasSubstr("x can only be 2."));
    EXPECT_THAT(found.explanation, EndsWith("in any state that earlier operations can leave."));
}

TEST(explanation, reports_that_it_ran_out_of_steps) {
    history_writer history;
    for (int round = 0; round < 300; ++round) history.add(0, "add", nothing, value(1), nothing);
    history.add(0, "read", nothing, nothing, value(299));
    EXPECT_THAT(linearized("counter", history, {.steps_max = 5'000}).explanation,
                EndsWith("the search for a shorter proof ran out of steps."));
}

TEST(explanation, cites_a_refused_swap_that_could_have_changed_the_value) {
    history_writer history;
    history.add(0, "write", nothing, value(3), nothing);
    history.add(1, "cas", nothing, numbers({1, 3}), value(false)).during(20, 35);
    history.add(0, "write", nothing, value(1), nothing);
    history.add(0, "read", nothing, nothing, value(3));
    EXPECT_THAT(linearized("cas-register", history).evidence, testing::Contains(1U));
}

TEST(explanation, names_numeric_keys_fences_and_maps) {
    const auto stale = in_sequence({":f :write, :key 0, :value {0 55, 1 nil}", ":f :read, :key 0"});
    EXPECT_EQ(linearized("register", stale).explanation,
              "process 0 read key 0 = null (line 2), but at that point key 0 can only be "
              "{0:55,1:null}. That follows from process 0 write key 0 {0:55,1:null} (line 1).");
    const auto fences =
        in_sequence({":f :acquire, :result 5", ":f :release", ":f :acquire, :result 4"});
    EXPECT_THAT(linearized("fenced-lock", fences).explanation,
                HasSubstr("the lock can only be free for a fence greater than 5."));
}

TEST(operation_counts, tell_successful_updates_from_other_operations) {
    const auto history = in_sequence(
        {":f :write, :value 1, :type :fail", ":f :write, :value 1, :type :info", ":f :read",
         ":f :cas, :value [1 2], :result false", ":f :dequeue", ":f :dequeue, :value 1",
         ":f :txn, :value [[:r 1 nil]]", ":f :txn, :value [[:append 1 1]]"});
    EXPECT_THAT(
        count_operations(history),
        ElementsAre(function_count{.function = "cas", .ok = 1, .updates = 1},
                    function_count{.function = "dequeue", .ok = 2, .updates = 2, .ok_updates = 1},
                    function_count{.function = "read", .ok = 1},
                    function_count{.function = "txn", .ok = 2, .updates = 1, .ok_updates = 1},
                    function_count{.function = "write", .failed = 1, .unknown = 1, .updates = 2}));
}

/// Partita's verdict, and that under the rules of Jepsen.
std::string verdicts(const std::string& model, const std::vector<std::string>& lines) {
    client_history history = in_sequence(lines);
    const auto& checker = *std::ranges::find(history_checkers(), model, &history_checker::model);
    const std::string strict(to_text(checker.check(history, {})->verdict));
    const jepsen_rules rules = apply_jepsen_rules(checker, history);
    return strict + ", " + std::string(to_text(rules.checker.check(history, {})->verdict));
}

TEST(jepsen_rules, accept_only_what_knossos_and_elle_accept) {
    const std::string write = ":f :write, :value 4";
    EXPECT_EQ(verdicts("cas-register", {write, ":f :read"}), "violated, holds");
    EXPECT_EQ(verdicts("cas-register", {write, ":f :read, :value 3"}), "violated, violated");
    const std::string both = ":f :txn, :value [[:w :x 1] [:w :y 1]]";
    EXPECT_EQ(verdicts("multi-register", {both, ":f :txn, :value [[:r :x nil] [:r :y 1]]"}),
              "violated, holds");
    EXPECT_EQ(verdicts("multi-register", {both, ":f :txn, :value [[:r :x nil] [:r :y 2]]"}),
              "violated, violated");
    EXPECT_EQ(verdicts("rw-register", {":f :txn, :value [[:r :x 7]]"}), "violated, holds");
    EXPECT_EQ(verdicts("rw-register", {":f :txn, :value [[:w :x 1] [:r :x 7]]"}),
              "violated, violated");
}

}  // namespace partita::results_test
