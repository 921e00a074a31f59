// Verdicts and explanations for random histories, compared with trying every order.

#include <gtest/gtest.h>

#include <partita/checkers/initial_state.hpp>
#include <partita/checkers/transactions.hpp>

#include <transaction_histories.hpp>
#include "fifo_queue.hpp"
#include "order_oracle.hpp"

namespace partita::brute_force_test {

using namespace test;
namespace oracle = order_oracle;

const oracle::model& model_named(const std::string& name) {
    return *std::ranges::find(oracle::models(), name, &oracle::model::name);
}

bool is_linearizable(const std::string& model, const client_history& history) {
    return oracle::has_order(model_named(model), history, kept_order::real_time);
}

TEST(brute_force, a_shortest_illegal_prefix_is_illegal_alone_when_writes_fail) {
    int failures_at_the_end = 0;
    for (std::uint64_t seed = 0; seed < 3'000; ++seed) {
        client_history history = oracle::make_history(model_named("register"), {}, seed);
        client_operation& victim = history[seed % history.size()];
        if (victim.outcome == response_kind::ok) victim.outcome = response_kind::fail;
        const auto outcome = check_stock_model("register", kept_order::real_time, history);
        if (outcome->verdict == verdict::holds) continue;
        failures_at_the_end += outcome->prefix_end == victim.responded;
        ASSERT_FALSE(is_linearizable("register", oracle::prefix(history, outcome->prefix_end)))
            << seed;
        ASSERT_TRUE(is_linearizable("register", oracle::prefix(history, outcome->prefix_end - 1)))
            << seed;
    }
    EXPECT_GT(failures_at_the_end, 10);
}

TEST(brute_force, the_quoted_operations_allow_exactly_the_values_that_are_named) {
    int explanations = 0;
    for (const std::string model : {"counter", "register"}) {
        for (std::uint64_t seed = 0; seed < 2'000; ++seed) {
            const client_history history =
                oracle::make_history(model_named(model), {.operations = 7, .keys = 1}, seed);
            const auto outcome = check_stock_model(model, kept_order::real_time, history);
            const std::size_t begin = outcome->explanation.find("can only be");
            if (begin == std::string::npos) continue;
            ++explanations;
            std::string named =
                outcome->explanation.substr(begin, outcome->explanation.find('.') - begin) + " ";
            std::erase(named, ',');
            client_history quoted;
            for (const std::size_t index : outcome->evidence) quoted.push_back(history[index]);
            quoted = oracle::prefix(quoted, outcome->prefix_end);
            for (int number = 0; number < 20; ++number) {
                quoted.front().result = value(number);
                ASSERT_EQ(is_linearizable(model, quoted),
                          named.find(" " + std::to_string(number) + " ") != named.npos)
                    << number << ": " << outcome->explanation;
            }
        }
    }
    EXPECT_GT(explanations, 500);
}

TEST(brute_force, the_polynomial_queue_check_agrees_and_gives_a_witness) {
    const oracle::model& queue = model_named("queue");
    int violations = 0;
    for (std::uint64_t seed = 0; seed < 20'000; ++seed) {
        client_history history = oracle::make_history(
            queue, {.operations = 3 + seed % 7, .keys = 1 + seed % 5 / 4, .unique_values = true},
            seed);
        if (seed % 3 == 0) history[seed / 3 % history.size()].result = {};
        const check_outcome outcome = detail::check_fifo_queue(history, {}).value();
        ASSERT_EQ(outcome.verdict == verdict::holds, is_linearizable("queue", history)) << seed;
        violations += outcome.verdict == verdict::violated;
        ASSERT_TRUE(outcome.verdict == verdict::violated ||
                    oracle::is_order(queue, history, kept_order::real_time, outcome.witness))
            << seed;
    }
    EXPECT_GT(violations, 1'000);
    const auto large = oracle::make_history(queue,
                                            {.operations = 5'000,
                                             .processes = 8,
                                             .keys = 1,
                                             .unknown_percent = 2,
                                             .wrong_percent = 0,
                                             .unique_values = true},
                                            1);
    EXPECT_EQ(check_stock_model("queue", kept_order::real_time, large)->verdict, verdict::holds);
}

TEST(brute_force, an_unknown_initial_value_is_any_one_value) {
    for (const std::string model : {"cas-register", "counter"}) {
        const auto& checker =
            *std::ranges::find(history_checkers(), model, &history_checker::model);
        for (std::uint64_t seed = 0; seed < 1'000; ++seed) {
            client_history history =
                oracle::make_history(model_named(model), {.operations = 7, .keys = 1}, seed);
            history.erase(history.begin(), history.begin() + 2);
            bool expected = is_linearizable(model, history);
            for (int number = -15; number < 20 && !expected; ++number) {
                client_history longer =
                    history_writer()
                        .add(9, model == "counter" ? "add" : "write", {}, value(number), {})
                        .during(0, 0);
                longer.insert(longer.end(), history.begin(), history.end());
                expected = is_linearizable(model, longer);
            }
            ASSERT_EQ(check_from(std::nullopt, checker, history)->verdict == verdict::holds,
                      expected)
                << seed;
        }
    }
}

void compare_isolation_levels(bool registers) {
    using enum isolation_level;
    const std::vector<std::tuple<isolation_level, isolation_level, precedence>> levels{
        {serializable, snapshot_isolation, no_order},
        {strong_session_serializable, strong_session_snapshot_isolation, in_sessions},
        {strict_serializable, strong_snapshot_isolation, in_real_time}};
    dice roll(7);
    int searches = 0;
    for (std::size_t round = 0; round < 3'000; ++round) {
        auto records = chaotic_database(roll, {.transactions = 2 + round % 4,
                                               .reads_all_at_the_end = false,
                                               .unknown_percent = 10})
                           .run();
        for (transaction_record& record : records) {
            for (micro& each : record.micros) each.is_register = registers;
        }
        const auto holds = [&](isolation_level level) {
            const auto outcome = (registers ? check_register_isolation : check_isolation)(
                                     to_history(records), level, {})
                                     .value();
            searches += outcome.explanation.starts_with("Every order");
            EXPECT_NE(outcome.verdict, verdict::inconclusive);
            return outcome.verdict == verdict::holds;
        };
        for (const auto& [serial, snapshot, precedes] : levels) {
            ASSERT_EQ(holds(serial), serial_order_exists(records, precedes))
                << round << to_text(serial);
            ASSERT_EQ(holds(snapshot), snapshot_order_exists(records, precedes))
                << round << to_text(snapshot);
        }
    }
    EXPECT_GT(searches, 10);
}

TEST(brute_force, list_transactions_are_decided_when_some_appends_are_never_read) {
    compare_isolation_levels(false);
}
TEST(brute_force, register_transactions_are_decided) { compare_isolation_levels(true); }

}  // namespace partita::brute_force_test
