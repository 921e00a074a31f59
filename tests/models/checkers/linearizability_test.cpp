#include <gtest/gtest.h>

#include <map>

#include <partita/checkers/linearizability.hpp>

#include "order_oracle.hpp"

namespace partita::linearizability_test {

using test::value;
using indices = std::vector<std::size_t>;

/// Builds a history with one line per event, as in a file.
class history_builder {
   public:
    history_builder& call(std::int64_t process, std::string function, history_value key = {},
                          history_value argument = {}) {
        client_operation each;
        each.process = process;
        each.function = std::move(function);
        each.key = std::move(key);
        each.argument = std::move(argument);
        each.invoked = ++line_;
        each.line = line_;
        open_[process] = operations_.size();
        operations_.push_back(each);
        return *this;
    }
    history_builder& ok(std::int64_t process, history_value result = {}) {
        client_operation& each = operations_[open_.at(process)];
        each.outcome = response_kind::ok;
        each.responded = ++line_;
        each.response_line = line_;
        each.result = std::move(result);
        return *this;
    }
    history_builder& does(std::int64_t process, const std::string& function, history_value key = {},
                          history_value argument = {}, history_value result = {}) {
        return call(process, function, std::move(key), std::move(argument))
            .ok(process, std::move(result));
    }
    [[nodiscard]] const client_history& operations() const { return operations_; }

   private:
    client_history operations_;
    std::map<std::int64_t, std::size_t> open_;
    std::size_t line_ = 0;
};

check_outcome linearizable(std::string_view model, const client_history& history,
                           const check_bounds& bounds = {}, const search_options& options = {}) {
    const auto found = check_stock_model(model, kept_order::real_time, history, bounds, options);
    EXPECT_TRUE(found.has_value()) << found.error().message;
    return found.value_or(check_outcome{});
}

check_outcome sequential(std::string_view model, const client_history& history) {
    const auto found = check_stock_model(model, kept_order::process, history);
    EXPECT_TRUE(found.has_value()) << found.error().message;
    return found.value_or(check_outcome{});
}

std::string error_of(std::string_view model, const client_history& history) {
    const auto found = check_stock_model(model, kept_order::real_time, history);
    return found ? "no error" : found.error().message;
}

history_value pair_of(std::int64_t from, std::int64_t to) {
    return {history_values{value(from), value(to)}};
}

TEST(linearizability, of_an_empty_history_holds) {
    EXPECT_EQ(linearizable("register", {}).verdict, verdict::holds);
    EXPECT_EQ(sequential("register", {}).verdict, verdict::holds);
}

TEST(linearizability, names_a_read_of_an_overwritten_value) {
    history_builder builder;
    builder.does(1, "write", value("x"), value(1)).does(2, "write", value("x"), value(2));
    builder.does(4, "read", value("y")).does(3, "read", value("x"), {}, value(1));
    builder.does(3, "read", value("x"), {}, value(2));
    const check_outcome found = linearizable("register", builder.operations());
    EXPECT_EQ(found.verdict, verdict::violated);
    EXPECT_EQ(found.kind, "no linearization");
    EXPECT_EQ(found.prefix_end, 8U);
    EXPECT_EQ(found.evidence, (indices{3, 0, 1}));
    EXPECT_EQ(found.explanation,
              "process 3 read x = 1 (lines 7 and 8), but at that point x can only be 2."
              " That follows from process 1 write x 1 (lines 1 and 2) and process 2 write x 2"
              " (lines 3 and 4).");
}

TEST(linearizability, lists_the_values_that_a_read_could_have_returned) {
    history_builder builder;
    builder.does(1, "write", value("x"), value(1)).call(1, "write", value("x"), value(2));
    builder.call(2, "write", value("x"), value(3)).ok(1).ok(2);
    builder.does(3, "read", value("x"), {}, value(1));
    const check_outcome found = linearizable("register", builder.operations());
    EXPECT_NE(found.explanation.find("but at that point x can only be 2 or 3."), std::string::npos)
        << found.explanation;
}

TEST(linearizability, names_a_value_that_was_never_written) {
    history_builder builder;
    builder.does(1, "write", value("x"), value(1)).does(3, "read", value("x"), {}, value(4));
    EXPECT_EQ(linearizable("register", builder.operations()).explanation,
              "process 3 read x = 4 (lines 3 and 4), but nothing up to then could have made x 4.");
}

TEST(linearizability, names_an_old_value_read_after_a_newer_one) {
    history_builder builder;
    builder.does(1, "write", value("x"), value(1)).call(1, "write", value("x"), value(2));
    builder.does(3, "read", value("x"), {}, value(2)).does(3, "read", value("x"), {}, value(1));
    EXPECT_EQ(linearizable("register", builder.operations()).explanation,
              "process 3 read x = 1 (lines 6 and 7), but at that point x can only be 2."
              " That follows from process 1 write x 1 (lines 1 and 2), process 1 write x 2 (line "
              "3) and process 3 read x = 2"
              " (lines 4 and 5).");
}

TEST(linearizability, names_a_swap_that_should_have_been_refused) {
    history_builder builder;
    builder.does(1, "write", value("x"), value(1)).call(1, "cas", value("x"), pair_of(1, 2));
    builder.call(2, "cas", value("x"), pair_of(1, 3)).ok(2, value(true)).ok(1);
    EXPECT_EQ(linearizable("cas-register", builder.operations()).explanation,
              "process 1 cas x [1,2] (lines 3 and 6), but at that point x can only be 3."
              " That follows from process 1 write x 1 (lines 1 and 2) and process 2 cas x [1,3] = "
              "true (lines 4 and 5).");
}

TEST(linearizability, names_an_element_lost_from_a_queue) {
    history_builder builder;
    builder.does(1, "enqueue", {}, value(1)).does(1, "enqueue", {}, value(2));
    builder.does(2, "dequeue", {}, {}, value(2));
    const check_outcome found = linearizable("queue", builder.operations());
    EXPECT_EQ(
        found.explanation,
        "process 2 dequeue = 2 (lines 5 and 6), but at that point the queue can only be [1,2]."
        " That follows from process 1 enqueue 1 (lines 1 and 2) and process 1 enqueue 2 (lines 3 "
        "and 4).");
}

TEST(linearizability, names_a_lock_held_twice) {
    history_builder builder;
    builder.does(1, "acquire", value("l")).call(1, "release", value("l"));
    builder.does(2, "acquire", value("l")).does(3, "acquire", value("l"), {}, value(true));
    EXPECT_EQ(linearizable("lock", builder.operations()).explanation,
              "process 3 acquire l = true (lines 6 and 7), but at that point l can only be held by"
              " process 2."
              " That follows from process 2 acquire l (lines 4 and 5).");
}

TEST(linearizability, names_a_lost_append) {
    history_builder builder;
    builder.does(1, "append", value("x"), value("a")).does(2, "append", value("x"), value("b"));
    builder.does(1, "get", value("x"), {}, value("b"));
    EXPECT_EQ(linearizable("kv", builder.operations()).explanation,
              "process 1 get x = \"b\" (lines 5 and 6), but at that point x can only be \"ab\"."
              " That follows from process 1 append x \"a\" (lines 1 and 2) and process 2 append x "
              "\"b\" (lines 3 and 4).");
}

TEST(linearizability, names_a_wrong_sum) {
    history_builder builder;
    builder.does(1, "add", {}, value(2)).call(2, "add", {}, value(3));
    builder.does(1, "read", {}, {}, value(3));
    EXPECT_EQ(
        linearizable("counter", builder.operations()).explanation,
        "process 1 read = 3 (lines 4 and 5), but at that point the counter can only be 2 or 5."
        " That follows from process 1 add 2 (lines 1 and 2) and process 2 add 3 (line 3).");
}

TEST(linearizability, names_an_element_that_is_missing) {
    history_builder builder;
    builder.does(1, "add", {}, value(2)).does(1, "add", {}, value(3));
    builder.does(1, "read", {}, {}, {history_values{value(3)}});
    EXPECT_EQ(
        linearizable("set", builder.operations()).explanation,
        "process 1 read = [3] (lines 5 and 6), but at that point the set can only be [2,3]."
        " That follows from process 1 add 2 (lines 1 and 2) and process 1 add 3 (lines 3 and 4).");
    history_builder membership;
    membership.does(1, "add", {}, value(2)).does(1, "contains", {}, value(2), value(false));
    EXPECT_EQ(linearizable("set", membership.operations()).explanation,
              "process 1 contains 2 = false (lines 3 and 4), but at that point the set can only be"
              " [2]."
              " That follows from process 1 add 2 (lines 1 and 2).");
}

TEST(sequential_consistency, allows_a_stale_read) {
    history_builder builder;
    builder.does(1, "write", value("x"), value(1)).does(2, "read", value("x"));
    EXPECT_EQ(linearizable("register", builder.operations()).verdict, verdict::violated);
    const check_outcome found = sequential("register", builder.operations());
    EXPECT_EQ(found.verdict, verdict::holds);
    EXPECT_EQ(found.witness, (indices{1, 0}));
}

/// Dekker's test: each of x and y alone is sequentially consistent.
TEST(sequential_consistency, applies_to_the_whole_store) {
    history_builder builder;
    builder.does(1, "write", value("x"), value(1)).does(2, "write", value("y"), value(1));
    builder.does(1, "read", value("y")).does(2, "read", value("x"));
    const check_outcome found = sequential("register", builder.operations());
    EXPECT_EQ(found.kind, "no sequential order");
    EXPECT_EQ(found.prefix_end, client_operation::never);
    EXPECT_EQ(found.evidence, (indices{3, 0, 1, 2}));
    EXPECT_EQ(found.explanation,
              "process 2 read x = null (lines 7 and 8), but if every process keeps its own order x"
              " can only be 1."
              " That follows from process 1 write x 1 (lines 1 and 2), process 2 write y 1 (lines 3"
              " and 4) and process 1 read y = null (lines 5 and 6).");
}

TEST(linearizability, ignores_failed_operations_and_lets_unknown_ones_happen_late) {
    history_builder builder;
    builder.does(1, "write", value("x"), value(1)).call(2, "write", value("x"), value(2));
    builder.does(3, "read", value("x"), {}, value(1)).does(3, "read", value("x"), {}, value(2));
    client_history history = builder.operations();
    EXPECT_EQ(linearizable("register", history).verdict, verdict::holds);
    history[1].outcome = response_kind::fail;
    EXPECT_EQ(linearizable("register", history).verdict, verdict::violated);
}

/// A program may record when it abandoned an operation; that is not a response.
TEST(linearizability, ignores_the_response_time_of_an_unknown_outcome) {
    history_builder builder;
    builder.call(1, "write", value("x"), value(1)).ok(1).does(2, "read", value("x"));
    builder.does(2, "read", value("x"), {}, value(1));
    client_history history = builder.operations();
    history[0].outcome = response_kind::unknown;
    EXPECT_EQ(linearizable("register", history).verdict, verdict::holds);
}

TEST(linearizability, names_the_way_to_record_an_operation_of_another_model) {
    EXPECT_EQ(error_of("register", history_builder().does(1, "get").operations()),
              "line 1: unknown function get; expected read or write, or the model kv");
    EXPECT_EQ(error_of("kv", history_builder().does(1, "delete").operations()),
              "line 1: unknown function delete; expected a put of null in its place");
}

TEST(linearizability, an_operation_shows_a_null_that_it_reads_or_writes) {
    const auto history = history_builder().does(1, "write").does(1, "read").operations();
    EXPECT_EQ(to_text(history[0]), "process 1 write null : ok");
    EXPECT_EQ(to_text(history[1]), "process 1 read : ok null");
}

TEST(linearizability, rejects_operations_outside_the_model) {
    EXPECT_EQ(
        error_of("register", history_builder().does(1, "cas", {}, pair_of(1, 2)).operations()),
        "line 1: unknown function cas; expected read or write");
    EXPECT_EQ(
        error_of("cas-register", history_builder().does(1, "read").does(1, "cas").operations()),
        "line 3: cas of null; expected [from, to]");
    EXPECT_EQ(
        error_of("counter", history_builder().does(1, "read", {}, {}, value("1")).operations()),
        "line 1: read returned \"1\"; expected a number");
    EXPECT_EQ(error_of("kv", history_builder().does(1, "append", {}, value(1)).operations()),
              "line 1: append of 1; expected a string");
    EXPECT_EQ(error_of("set", history_builder().does(1, "contains", {}, value(1)).operations()),
              "line 1: contains returned null; expected true or false");
    EXPECT_EQ(error_of("fenced-lock",
                       history_builder().does(1, "acquire", {}, {}, value(true)).operations()),
              "line 1: acquire returned true; expected a fence: a whole number");
    EXPECT_EQ(error_of("queue", history_builder().does(1, "enqueue").operations()),
              "line 1: enqueue of null; expected a value");
    client_history unwritten = history_builder().does(1, "push").operations();
    unwritten[0].line = 0;
    EXPECT_EQ(error_of("queue", unwritten),
              "operation 0: unknown function push; expected enqueue or dequeue");
    EXPECT_EQ(error_of("heap", {}), "no stock model heap");
}

/// `count` concurrent writes of distinct values, and reads that no order of them explains.
client_history hard(std::int64_t count) {
    history_builder builder;
    for (std::int64_t i = 0; i < count; ++i) builder.call(i, "add", {}, value(i * i + 1));
    builder.does(count, "read", {}, {}, value(-1));
    return builder.operations();
}

TEST(linearizability, is_inconclusive_at_a_bound) {
    const check_outcome steps = linearizable("counter", hard(24), {.steps_max = 10'000});
    EXPECT_EQ(steps.verdict, verdict::inconclusive);
    EXPECT_EQ(steps.kind, "step bound");
    EXPECT_EQ(steps.explanation, "neither an order nor its absence was found within 10000 steps.");
    EXPECT_LT(steps.steps, 11'000U);
    const check_outcome memory = linearizable("counter", hard(24), {.memory_bytes_max = 1U << 20U});
    EXPECT_EQ(memory.verdict, verdict::inconclusive);
    EXPECT_EQ(memory.kind, "memory bound");
}

/// Clients leave such writes when nodes are killed: any subset may have happened at any time.
TEST(linearizability, does_not_try_unobserved_writes_of_unknown_outcome) {
    history_builder builder;
    for (int each = 0; each < 16; ++each)
        builder.call(100 + each, "write", {}, value(1'000 + each));
    for (int each = 0; each < 8; ++each) {
        builder.call(1, "write", {}, value(each))
            .call(2, "write", {}, value(100 + each))
            .ok(1)
            .ok(2);
    }
    builder.does(3, "read").call(4, "write");
    const check_outcome found =
        linearizable("register", builder.operations(), {.steps_max = 10'000});
    EXPECT_EQ(found.verdict, verdict::violated);
    EXPECT_EQ(found.prefix_end, 50U);
}

TEST(linearizability, lets_an_unobserved_write_explain_a_refused_swap) {
    history_builder builder;
    builder.does(1, "write", {}, value(1)).call(2, "write", {}, value(2));
    builder.does(3, "cas", {}, pair_of(1, 3), value(false));
    EXPECT_EQ(linearizable("cas-register", builder.operations()).verdict, verdict::holds);
}

TEST(linearizability, finds_a_violation_in_one_partition_although_another_is_intractable) {
    client_history history = hard(24);
    for (client_operation& each : history) each.key = value("hard");
    client_operation wrong;
    wrong.function = "read";
    wrong.key = value("wrong");
    wrong.outcome = response_kind::ok;
    wrong.result = value(7);
    wrong.invoked = 1'000;
    wrong.responded = 1'001;
    history.push_back(wrong);
    const check_outcome found = linearizable("counter", history);
    EXPECT_EQ(found.verdict, verdict::violated);
    EXPECT_EQ(found.evidence, (indices{history.size() - 1}));
}

TEST(linearizability, reports_the_first_of_several_violating_partitions) {
    history_builder builder;
    for (const char* key : {"c", "a", "b"}) {
        builder.does(1, "write", value(key), value(1)).does(1, "read", value(key), {}, value(2));
    }
    EXPECT_EQ(linearizable("register", builder.operations()).prefix_end, 4U);
}

TEST(linearizability, of_10000_operations_on_50_keys_is_found) {
    order_oracle::shape options;
    options.operations = 10'000;
    options.processes = 20;
    options.keys = 50;
    options.unknown_percent = 0;
    options.wrong_percent = 0;
    for (const std::size_t model : {1U, 2U, 5U}) {
        const order_oracle::model& judge = order_oracle::models()[model];
        const client_history history = order_oracle::make_history(judge, options, 1);
        const check_outcome found = linearizable(judge.name, history);
        EXPECT_EQ(found.verdict, verdict::holds) << judge.name;
        EXPECT_TRUE(order_oracle::is_order(judge, history, kept_order::real_time, found.witness));
        EXPECT_LT(found.steps, 40'000U) << judge.name;
    }
}

/// A user's own object.
class stack {
   public:
    history_value apply(const client_operation& each) {
        if (each.function == "push") {
            values_.push_back(each.argument);
            return {};
        }
        if (values_.empty()) return {};
        const history_value top = values_.back();
        values_.pop_back();
        return top;
    }
    [[nodiscard]] std::uint64_t hash() const { return values_.size(); }
    friend bool operator==(const stack&, const stack&) = default;

   private:
    history_values values_;
};

TEST(model_by_example, uses_a_class_of_the_user_as_the_model) {
    history_builder builder;
    builder.does(1, "push", {}, value(1)).does(1, "push", {}, value(2));
    builder.does(2, "pop", {}, {}, value(2));
    const model_by_example<stack> model;
    const check_outcome good = check_linearizable(model, builder.operations());
    EXPECT_EQ(good.verdict, verdict::holds);
    EXPECT_TRUE(replays(model, builder.operations(), kept_order::real_time, good.witness));
    EXPECT_FALSE(replays(model, builder.operations(), kept_order::real_time, {0, 2, 1}));
    EXPECT_FALSE(replays(model, builder.operations(), kept_order::real_time, {0, 1}));
    builder.does(2, "pop", {}, {}, value(2));
    EXPECT_EQ(check_linearizable(model, builder.operations()).explanation,
              "process 2 pop = 2 (lines 7 and 8), but at that point the answer can only be 1."
              " That follows from process 1 push 1 (lines 1 and 2), process 1 push 2 (lines 3 and "
              "4) and process 2 pop = 2 (lines 5 and 6).");
}

TEST(history_checkers, begin_with_linearizability_and_then_sequential_consistency) {
    std::map<std::string, std::vector<std::string>> consistencies;
    for (const history_checker& each : history_checkers()) {
        EXPECT_FALSE(each.about.empty());
        consistencies[each.model].push_back(each.consistency);
    }
    for (const order_oracle::model& each : order_oracle::models()) {
        ASSERT_GE(consistencies[each.name].size(), 2U) << each.name;
        EXPECT_EQ(consistencies[each.name][0], "linearizable");
        EXPECT_EQ(consistencies[each.name][1], "sequential");
    }
}

TEST(client_history, prints_operations_in_readable_form) {
    history_builder builder;
    builder.does(3, "write", value("x"), value(1)).does(3, "read", value("x"), {}, value("a\"\n"));
    builder.call(4, "cas", {}, pair_of(1, 2));
    EXPECT_EQ(to_text(builder.operations()[0]), "process 3 write x 1 : ok");
    EXPECT_EQ(to_text(builder.operations()[1]), "process 3 read x : ok \"a\\\"\\n\"");
    EXPECT_EQ(to_text(builder.operations()[2]), "process 4 cas [1,2] : unknown");
    EXPECT_EQ(to_text(history_value{}), "null");
    EXPECT_EQ(to_text(value(false)), "false");
}

TEST(client_history, has_totally_ordered_values) {
    const history_values ascending{{},         value(false), value(true),   value(-1),    value(2),
                                   value("a"), value("b"),   pair_of(1, 2), pair_of(1, 3)};
    for (std::size_t i = 0; i < ascending.size(); ++i) {
        for (std::size_t j = 0; j < ascending.size(); ++j) {
            EXPECT_EQ(ascending[i] <=> ascending[j], i <=> j);
        }
    }
}

}  // namespace partita::linearizability_test
