#include <gtest/gtest.h>

#include <array>

#include <any_draws.hpp>
#include <model_database.hpp>
#include <partita/checkers/transactions.hpp>

namespace partita::transaction_test {

using namespace test;
using level = isolation_level;

check_outcome check(const client_history& history, level which) {
    const auto found = check_isolation(history, which);
    EXPECT_TRUE(found) << found.error().message;
    return found.value_or(check_outcome{});
}
bool allowed(const client_history& history, level which) {
    return check(history, which).verdict == verdict::holds;
}
std::set<std::string> kinds(const client_history& history,
                            level which = level::strict_serializable) {
    std::set<std::string> all;
    const auto anomalies = find_anomalies(history, which);
    for (const transaction_anomaly& each : anomalies->found) all.insert(each.kind);
    return all;
}
std::string refusal(const client_history& history) {
    const auto found = check_isolation(history, level::serializable);
    return found ? "no error" : found.error().message;
}

/// The levels for which there is an oracle.
struct oracle {
    level which;
    bool serial;
    bool (*precedes)(const transaction_record&, const transaction_record&);
    [[nodiscard]] bool order_exists(const std::vector<transaction_record>& history) const {
        return serial ? serial_order_exists(history, precedes)
                      : snapshot_order_exists(history, precedes);
    }
};
constexpr std::array oracles{
    oracle{level::serializable, true, no_order},
    oracle{level::strong_session_serializable, true, in_sessions},
    oracle{level::strict_serializable, true, in_real_time},
    oracle{level::snapshot_isolation, false, no_order},
    oracle{level::strong_session_snapshot_isolation, false, in_sessions},
    oracle{level::strong_snapshot_isolation, false, in_real_time},
};

void expect_what_brute_force_finds(std::size_t transactions, std::size_t histories) {
    dice roll(transactions);
    std::array<std::size_t, oracles.size()> hold{};
    for (std::size_t round = 0; round < histories; ++round) {
        const auto records = chaotic_database(roll, {.transactions = transactions}).run();
        const client_history history = to_history(records);
        for (std::size_t index = 0; index < oracles.size(); ++index) {
            const bool expected = oracles[index].order_exists(records);
            hold[index] += expected ? 1U : 0U;
            const check_outcome found = check(history, oracles[index].which);
            ASSERT_EQ(found.verdict == verdict::holds, expected)
                << to_text(oracles[index].which) << ": " << found.explanation;
        }
    }
    for (const std::size_t some : hold) {
        EXPECT_GT(some, histories / 50) << "or the test compares nothing";
        EXPECT_LT(some, histories * 9 / 10);
    }
}

TEST(transaction_checker, agrees_with_brute_force_when_a_final_read_covers_all_keys) {
    expect_what_brute_force_finds(2, 1'500);
    expect_what_brute_force_finds(3, 1'500);
    expect_what_brute_force_finds(4, 400);
}

TEST(transaction_checker, raises_no_false_alarm_with_incomplete_information) {
    dice roll(5);
    std::size_t caught = 0;
    for (std::size_t round = 0; round < 2'000; ++round) {
        const auto records = chaotic_database(roll, {.transactions = 3 + round % 2,
                                                     .reads_all_at_the_end = false,
                                                     .unknown_percent = 20})
                                 .run();
        const client_history history = to_history(records);
        for (const oracle& each : oracles) {
            const check_outcome found = check(history, each.which);
            if (found.verdict == verdict::holds) continue;
            ++caught;
            ASSERT_FALSE(each.order_exists(records))
                << to_text(each.which) << ": " << found.explanation;
        }
    }
    EXPECT_GT(caught, 1'000U);
}

TEST(transaction_checker, agrees_with_brute_force) {
    expect_always([] {
        dice roll(any_below(1'000'000'000));
        const auto records = chaotic_database(roll, {.transactions = 1 + any_below(4)}).run();
        for (const oracle& each : oracles) {
            RC_ASSERT(allowed(to_history(records), each.which) == each.order_exists(records));
        }
    });
}

/// The same history with other names for processes, keys and elements.
client_history renamed(client_history history) {
    const auto element = [](const history_value& each) { return value(7 - 3 * *each.number()); };
    for (client_operation& operation : history) {
        operation.process = 100 - operation.process;
        for (history_value* micros : {&operation.argument, &operation.result}) {
            if (micros->nothing()) continue;
            for (history_value& micro : std::get<history_values>(micros->is)) {
                auto& parts = std::get<history_values>(micro.is);
                parts[1] = list({parts[1]});
                if (parts[2].number()) parts[2] = element(parts[2]);
                if (!parts[2].list()) continue;
                for (history_value& each : std::get<history_values>(parts[2].is)) {
                    each = element(each);
                }
            }
        }
    }
    return history;
}

TEST(transaction_checker, does_not_depend_on_the_names_of_processes_keys_and_elements) {
    expect_always([] {
        const client_history history =
            model_database(isolation_mode::none, any_below(1'000'000'000)).run(30);
        const auto expected = find_anomalies(history, level::strict_serializable);
        const auto found = find_anomalies(renamed(history), level::strict_serializable);
        RC_ASSERT(expected->found.size() == found->found.size());
        for (std::size_t index = 0; index < found->found.size(); ++index) {
            RC_ASSERT(expected->found[index].kind == found->found[index].kind);
            RC_ASSERT(expected->found[index].evidence == found->found[index].evidence);
        }
    });
}

// Databases, the levels that each provides, and a stronger level that it violates.

struct database_case {
    isolation_mode mode;
    std::vector<level> levels;
    level broken;
};
const std::vector<database_case>& database_cases() {
    static const std::vector<database_case> all{
        {isolation_mode::stale_reads,
         {level::serializable, level::snapshot_isolation},
         level::strict_serializable},
        {isolation_mode::snapshot,
         {level::snapshot_isolation, level::strong_snapshot_isolation,
          level::strong_session_snapshot_isolation, level::read_committed},
         level::serializable},
        {isolation_mode::read_committed,
         {level::read_committed, level::read_uncommitted},
         level::snapshot_isolation},
        {isolation_mode::dirty_reads, {level::read_uncommitted}, level::read_committed},
        {isolation_mode::none, {}, level::read_uncommitted},
    };
    return all;
}

TEST(transaction_checker, accepts_a_strict_database_at_every_level) {
    for (std::size_t seed = 0; seed < 10; ++seed) {
        const client_history history = model_database(isolation_mode::strict, seed).run(300);
        EXPECT_EQ(kinds(history), std::set<std::string>{}) << seed;
    }
}
TEST(transaction_checker, accepts_a_weaker_database_at_its_own_levels) {
    for (const database_case& each : database_cases()) {
        for (std::size_t seed = 0; seed < 10; ++seed) {
            const client_history history = model_database(each.mode, seed).run(300);
            for (const level provided_level : each.levels) {
                const check_outcome found = check(history, provided_level);
                EXPECT_EQ(found.verdict, verdict::holds)
                    << to_text(provided_level) << " " << seed << ": " << found.explanation;
            }
        }
    }
}
TEST(transaction_checker, rejects_a_weaker_database_at_a_stronger_level) {
    for (const database_case& each : database_cases()) {
        std::size_t caught = 0;
        for (std::size_t seed = 0; seed < 10; ++seed) {
            const client_history history = model_database(each.mode, seed).run(300);
            caught += allowed(history, each.broken) ? 0U : 1U;
        }
        EXPECT_GE(caught, 9U) << to_text(each.broken);
    }
}

// Each anomaly by itself.

TEST(transaction_checker, finds_a_write_cycle) {
    transaction_writer history;
    history.txn(0, {append("x", 1), append("y", 1)}).during(1, 9);
    history.txn(1, {append("x", 2), append("y", 2)}).during(2, 8);
    history.txn(2, {reads("x", {1, 2}), reads("y", {2, 1})});
    EXPECT_EQ(kinds(history, level::read_uncommitted), std::set<std::string>{"G0"});
}
TEST(transaction_checker, finds_transactions_that_saw_each_other) {
    transaction_writer history;
    history.txn(0, {append("x", 1), reads("y", {2})}).during(1, 9);
    history.txn(1, {append("y", 2), reads("x", {1})}).during(2, 8);
    EXPECT_EQ(kinds(history, level::read_committed), std::set<std::string>{"G1c"});
    EXPECT_TRUE(allowed(history, level::read_uncommitted));
}
TEST(transaction_checker, finds_an_inconsistent_read) {
    transaction_writer history;
    history.txn(0, {append("x", 1), append("y", 1)}).during(1, 9);
    history.txn(1, {reads("x", {1}), reads("y", {})}).during(2, 8);
    history.txn(2, {reads("y", {1})});
    EXPECT_EQ(kinds(history, level::snapshot_isolation), std::set<std::string>{"G-single"});
    EXPECT_TRUE(allowed(history, level::read_committed));
}
TEST(transaction_checker, finds_a_long_fork) {
    transaction_writer history;
    history.txn(0, {append("x", 1)}).during(1, 9).during(1, 99);
    history.txn(1, {append("y", 2)}).during(2, 98);
    history.txn(2, {reads("x", {1}), reads("y", {})}).during(3, 97);
    history.txn(3, {reads("x", {}), reads("y", {2})}).during(4, 96);
    EXPECT_EQ(kinds(history, level::snapshot_isolation), std::set<std::string>{"G-nonadjacent"});
}
TEST(transaction_checker, finds_write_skew_but_allows_it_under_snapshot_isolation) {
    transaction_writer history;
    history.txn(0, {reads("x", {}), append("y", 1)}).during(1, 9);
    history.txn(1, {reads("y", {}), append("x", 2)}).during(2, 8);
    history.txn(2, {reads("x", {2}), reads("y", {1})});
    EXPECT_EQ(kinds(history, level::serializable), std::set<std::string>{"G2-item"});
    EXPECT_TRUE(allowed(history, level::snapshot_isolation));
}
TEST(transaction_checker, finds_write_skew_without_a_later_read) {
    transaction_writer history;
    history.txn(0, {reads("x", {}), append("y", 1)}).during(1, 9);
    history.txn(1, {reads("y", {}), append("x", 2)}).during(2, 8);
    EXPECT_EQ(kinds(history, level::serializable), std::set<std::string>{"G2-item"});
}
TEST(transaction_checker, finds_a_lost_update_without_a_later_read) {
    transaction_writer history;
    history.txn(0, {reads("x", {}), append("x", 1)}).during(1, 9);
    history.txn(1, {reads("x", {}), append("x", 2)}).during(2, 8);
    EXPECT_EQ(kinds(history, level::snapshot_isolation), std::set<std::string>{"lost update"});
    EXPECT_EQ(check(history, level::snapshot_isolation).evidence, (std::vector<std::size_t>{1, 0}));
}
TEST(transaction_checker, finds_an_aborted_read_and_an_update_on_top_of_it) {
    transaction_writer history;
    history.txn(0, {append("x", 1)}, response_kind::fail);
    history.txn(1, {append("x", 2)}).txn(2, {reads("x", {1, 2})});
    EXPECT_EQ(kinds(history, level::read_committed),
              (std::set<std::string>{"G1a", "dirty update"}));
    EXPECT_TRUE(allowed(history, level::read_uncommitted));
}
TEST(transaction_checker, treats_an_observed_unknown_transaction_as_committed) {
    transaction_writer history;
    history.txn(0, {append("x", 1), append("y", 1)}, response_kind::unknown);
    history.txn(1, {reads("x", {1})});
    EXPECT_TRUE(allowed(history, level::strict_serializable));
    history.txn(2, {reads("y", {})});
    EXPECT_EQ(kinds(history), std::set<std::string>{"G-single-realtime"});
    EXPECT_TRUE(allowed(history, level::serializable)) << "the last may come first";
}
TEST(transaction_checker, ignores_an_unobserved_unknown_transaction) {
    transaction_writer history;
    history.txn(0, {append("x", 1)}, response_kind::unknown).txn(0, {reads("x", {})});
    EXPECT_TRUE(allowed(history, level::strict_serializable));
}
TEST(transaction_checker, finds_an_intermediate_read) {
    transaction_writer history;
    history.txn(0, {append("x", 1), append("x", 2)}).txn(1, {reads("x", {1})});
    EXPECT_EQ(kinds(history, level::read_committed), std::set<std::string>{"G1b"});
}
TEST(transaction_checker, finds_incompatible_orders) {
    transaction_writer history;
    history.txn(0, {append("x", 1)}).txn(0, {append("x", 2)});
    history.txn(1, {reads("x", {1, 2})}).txn(2, {reads("x", {2})});
    EXPECT_EQ(kinds(history, level::read_committed), std::set<std::string>{"incompatible orders"});
}
TEST(transaction_checker, finds_duplicate_and_never_appended_elements) {
    transaction_writer twice;
    twice.txn(0, {append("x", 1)}).txn(1, {reads("x", {1, 1})});
    EXPECT_EQ(kinds(twice), std::set<std::string>{"duplicate elements"});
    transaction_writer nowhere;
    nowhere.txn(0, {append("x", 1)}).txn(1, {reads("x", {1, 7})});
    EXPECT_EQ(kinds(nowhere), std::set<std::string>{"element never appended"});
}
TEST(transaction_checker, finds_transactions_that_contradict_themselves) {
    transaction_writer forgot;
    forgot.txn(0, {append("x", 1), reads("x", {})});
    EXPECT_TRUE(kinds(forgot).count("internal") > 0);
    transaction_writer changed;
    changed.txn(0, {append("x", 1)}).txn(1, {reads("x", {}), reads("x", {1})});
    EXPECT_TRUE(kinds(changed).count("internal") > 0);
    EXPECT_TRUE(allowed(changed, level::read_committed));
    transaction_writer foresaw;
    foresaw.txn(0, {reads("x", {1}), append("x", 1)});
    EXPECT_TRUE(kinds(foresaw).count("future read") > 0);
}
TEST(transaction_checker, finds_a_violation_of_process_order_only) {
    transaction_writer history;
    history.txn(0, {append("x", 1)}).txn(0, {reads("x", {})}).txn(1, {reads("x", {1})});
    EXPECT_EQ(kinds(history), std::set<std::string>{"G-single-process"});
    EXPECT_TRUE(allowed(history, level::serializable));
    EXPECT_FALSE(allowed(history, level::strong_session_snapshot_isolation));
}
TEST(transaction_checker, finds_a_violation_of_real_time_order_only) {
    transaction_writer history;
    history.txn(0, {append("x", 1)}).txn(1, {reads("x", {})}).txn(2, {reads("x", {1})});
    EXPECT_EQ(kinds(history), std::set<std::string>{"G-single-realtime"});
    EXPECT_TRUE(allowed(history, level::strong_session_serializable));
    EXPECT_FALSE(allowed(history, level::strong_snapshot_isolation));
}

TEST(transaction_checker, explains_a_cycle_in_words) {
    transaction_writer history;
    history.txn(0, {append("x", 1), append("y", 2)}).during(1, 9);
    history.txn(1, {reads("x", {1}), reads("y", {})}).during(2, 8);
    history.txn(2, {reads("y", {2})});
    EXPECT_EQ(check(history, level::snapshot_isolation).explanation,
              "T1 is `" + to_text(history.done()[1]) + "` (line 2). T2 is `" +
                  to_text(history.done()[0]) +
                  "` (line 1). T1 < T2, because T1 did not observe T2's append of 2 to \"y\". "
                  "However, T2 < T1, because T1 observed T2's append of 1 to \"x\": a "
                  "contradiction");
}
TEST(transaction_checker, explains_orders_of_writes_and_of_sessions) {
    transaction_writer history;
    history.txn(0, {append("x", 1)}).txn(0, {append("x", 2)}).txn(1, {reads("x", {2, 1})});
    const check_outcome found = check(history, level::strict_serializable);
    EXPECT_EQ(found.kind, "G0-process");
    EXPECT_EQ(
        found.explanation,
        "T1 is `" + to_text(history.done()[1]) + "` (line 2). T2 is `" +
            to_text(history.done()[0]) +
            "` (line 1). T1 < T2, because T2's append of 1 to \"x\" came after T1's append of "
            "2. However, T2 < T1, because process 0 did T2 before T1: a contradiction");
    EXPECT_EQ(found.evidence, (std::vector<std::size_t>{1, 0}));
}
TEST(transaction_checker, lists_the_other_anomalies_found) {
    transaction_writer history;
    history.txn(0, {append("x", 1)}, response_kind::fail);
    history.txn(1, {append("x", 2)}).txn(2, {reads("x", {1, 2})});
    const std::string text = check(history, level::serializable).explanation;
    EXPECT_NE(text.find(". Also found: G1a"), std::string::npos) << text;
}

TEST(transaction_checker, rejects_invalid_operations_with_their_line) {
    transaction_writer twice;
    twice.txn(0, {append("x", 1)}).txn(1, {append("y", 1)}).txn(2, {append("x", 1)});
    EXPECT_EQ(refusal(twice),
              "line 3: appends 1 to \"x\" again, after line 1; each element may be appended once, "
              "so that reads identify its writer");
    history_writer other;
    other.write(0, "x", 1);
    EXPECT_EQ(refusal(other), "line 1: unknown function write; expected txn");
    client_history wrong = transaction_writer().txn(0, {append("x", 1)}).done();
    wrong[0].result = list({list({value("append"), value("x"), value(2)})});
    EXPECT_EQ(refusal(wrong),
              "line 1: the result `[\"append\",\"x\",2]` does not match the request "
              "`[\"append\",\"x\",1]`");
    wrong[0].result = list({});
    EXPECT_EQ(refusal(wrong), "line 1: the result is not the list of its micro-operations");
    wrong[0].argument = wrong[0].result = list({value("x")});
    wrong[0].line = 0;
    EXPECT_EQ(refusal(wrong),
              "operation 0: `\"x\"` is neither [\"append\", key, element] nor [\"r\", key, list]");
}

TEST(transaction_checker, is_inconclusive_at_its_bounds) {
    const client_history history = model_database(isolation_mode::strict, 1).run(300);
    const auto few = check_isolation(history, level::strict_serializable, {.steps_max = 2'000});
    EXPECT_EQ(few->verdict, verdict::inconclusive);
    EXPECT_EQ(few->kind, "step bound");
    const auto little =
        check_isolation(history, level::strict_serializable, {.memory_bytes_max = 2'000});
    EXPECT_EQ(little->kind, "memory bound");
}

TEST(transaction_checker, takes_steps_in_proportion_to_the_length) {
    const auto steps = [](std::size_t transactions) {
        const check_outcome found =
            check(model_database(isolation_mode::strict, 1).run(transactions),
                  level::strict_serializable);
        EXPECT_EQ(found.verdict, verdict::holds);
        return found.steps;
    };
    EXPECT_LT(steps(4'000), 5 * steps(1'000));
}

}  // namespace partita::transaction_test
