#include <gtest/gtest.h>

#include <any_draws.hpp>

#include "order_oracle.hpp"

namespace partita::order_search_test {

using namespace test;
namespace oracle = order_oracle;

constexpr std::array orders{kept_order::real_time, kept_order::process};

search_reductions reductions_of(unsigned bits) {
    search_reductions chosen;
    chosen.partitions = (bits & 1U) != 0;
    chosen.reads_at_once = (bits & 2U) != 0;
    chosen.unknown_last = (bits & 4U) != 0;
    chosen.equal_in_order = (bits & 8U) != 0;
    chosen.fewer_unknown = (bits & 16U) != 0;
    chosen.observations = (bits & 32U) != 0;
    chosen.first_responded = (bits & 64U) != 0;
    chosen.observe_late = (bits & 128U) != 0;
    return chosen;
}

std::string text_of(const client_history& history) {
    std::string all;
    for (const client_operation& each : history) {
        all += std::to_string(each.invoked) + ".." +
               (each.responded == client_operation::never ? "" : std::to_string(each.responded)) +
               " " + to_text(each) + "\n";
    }
    return all;
}

oracle::shape any_shape() {
    oracle::shape options;
    options.operations = 2 + any_below(6);
    options.processes = 2 + any_below(3);
    options.keys = 1 + any_below(2);
    options.values = 1 + any_below(3);
    options.unknown_percent = any_below(60);
    options.unique_values = any_below(2) == 0;
    return options;
}

client_history any_history(const oracle::model& judge) {
    return oracle::history_maker(judge, any_shape(), any_below).make();
}

check_outcome check(const oracle::model& judge, kept_order order, const client_history& history,
                    const search_options& options = {}) {
    const auto found = check_stock_model(judge.name, order, history, {}, options);
    RC_ASSERT(found.has_value());
    return *found;
}

void expect_right(const oracle::model& judge, kept_order order, const client_history& history) {
    const bool expected = oracle::has_order(judge, history, order);
    RC_TAG(std::string(expected ? "has an order" : "has none"));
    const search_reductions chosen = reductions_of(static_cast<unsigned>(any_below(256)));
    const check_outcome found = check(judge, order, history, {chosen, true});
    RC_LOG() << text_of(history) << to_text(found.verdict) << " " << found.explanation << "\n";
    RC_ASSERT(found.verdict == (expected ? verdict::holds : verdict::violated));
    if (expected) {
        RC_ASSERT(oracle::is_order(judge, history, order, found.witness));
        return;
    }
    RC_ASSERT(!found.evidence.empty());
    RC_ASSERT(!found.explanation.empty());
    if (order == kept_order::process) return;
    RC_ASSERT(!oracle::has_order(judge, oracle::prefix(history, found.prefix_end), order));
    RC_ASSERT(oracle::has_order(judge, oracle::prefix(history, found.prefix_end - 1), order));
    RC_ASSERT(history[found.evidence.front()].responded == found.prefix_end);
}

/// The evidence alone keeps the history from having an order: forgetting every other response does
/// not help.
void expect_enough_evidence(const oracle::model& judge, kept_order order,
                            const client_history& history) {
    const check_outcome found = check(judge, order, history);
    if (found.verdict == verdict::holds) return;
    client_history relaxed =
        order == kept_order::real_time ? oracle::prefix(history, found.prefix_end) : history;
    client_history kept;
    for (client_operation each : relaxed) {
        const auto is_it = [&](std::size_t index) {
            return history[index].invoked == each.invoked;
        };
        const bool shown = std::any_of(found.evidence.begin(), found.evidence.end(), is_it);
        if (!shown && each.outcome == response_kind::ok) {
            each.outcome = response_kind::unknown;
            each.responded = client_operation::never;
            each.result = {};
        }
        kept.push_back(each);
    }
    RC_LOG() << text_of(history) << found.explanation << "\n";
    // A refused operation that is left out could yet succeed when it is of unknown outcome.
    for (std::size_t i = kept.size(); i-- > 0;) {
        const auto of_given = std::find_if(history.begin(), history.end(), [&](const auto& each) {
            return each.invoked == kept[i].invoked;
        });
        const bool refused = of_given->result == value(false) ||
                             (oracle::takes(of_given->function) && of_given->result.nothing());
        if (kept[i].outcome == response_kind::unknown && refused) {
            kept.erase(kept.begin() + static_cast<std::ptrdiff_t>(i));
        }
    }
    RC_ASSERT(!oracle::has_order(judge, kept, order));
}

class order_search : public testing::TestWithParam<std::size_t> {
   protected:
    [[nodiscard]] const oracle::model& judge() const { return oracle::models()[GetParam()]; }
};
INSTANTIATE_TEST_SUITE_P(each, order_search, testing::Range<std::size_t>(0, 7),
                         [](const testing::TestParamInfo<std::size_t>& each) {
                             std::string name = oracle::models()[each.param].name;
                             std::replace(name.begin(), name.end(), '-', '_');
                             return name;
                         });

TEST_P(order_search, agrees_with_every_permutation_on_linearizability) {
    expect_always([&] { expect_right(judge(), kept_order::real_time, any_history(judge())); });
}

TEST_P(order_search, agrees_with_every_permutation_on_sequential_consistency) {
    expect_always([&] { expect_right(judge(), kept_order::process, any_history(judge())); });
}

TEST_P(order_search, agrees_with_every_permutation_on_thousands_of_histories) {
    for (std::uint64_t seed = 0; seed < 4'000; ++seed) {
        oracle::shape options;
        options.operations = 2 + seed % 6;
        options.unique_values = seed % 5 == 0;
        options.keys = 1 + seed % 2;
        const client_history history = oracle::make_history(judge(), options, seed);
        for (const kept_order order : orders) {
            const search_options observing{{.observe_late = false}, false};
            const auto found = check_stock_model(judge().name, order, history, {}, observing);
            ASSERT_TRUE(found.has_value());
            ASSERT_EQ(found->verdict == verdict::holds, oracle::has_order(judge(), history, order))
                << text_of(history);
        }
    }
}

TEST_P(order_search, shows_evidence_that_is_enough) {
    expect_always([&] {
        const kept_order order = orders[any_below(orders.size())];
        expect_enough_evidence(judge(), order, any_history(judge()));
    });
}

TEST_P(order_search, finds_the_same_with_any_reductions) {
    for (std::uint64_t seed = 0; seed < 60; ++seed) {
        oracle::shape options;
        options.operations = 7;
        options.unique_values = seed % 2 == 0;
        options.keys = 1 + seed % 2;
        const client_history history = oracle::make_history(judge(), options, seed);
        for (const kept_order order : orders) {
            const bool expected = oracle::has_order(judge(), history, order);
            for (unsigned bits = 0; bits < 256; ++bits) {
                const auto found = check_stock_model(judge().name, order, history, {},
                                                     {reductions_of(bits), false});
                ASSERT_TRUE(found.has_value());
                ASSERT_EQ(found->verdict, expected ? verdict::holds : verdict::violated)
                    << bits << "\n"
                    << text_of(history);
                if (expected) {
                    ASSERT_TRUE(oracle::is_order(judge(), history, order, found->witness));
                }
            }
        }
    }
}

/// Longer than permutations allow: the plain search judges.
TEST_P(order_search, finds_the_same_in_longer_histories) {
    for (std::uint64_t seed = 0; seed < 120; ++seed) {
        oracle::shape options;
        options.operations = 24;
        options.unique_values = seed % 2 == 0;
        options.unknown_percent = 10;
        options.wrong_percent = seed % 3 == 0 ? 5 : 1;
        const client_history history = oracle::make_history(judge(), options, seed);
        for (const kept_order order : orders) {
            const auto plain =
                check_stock_model(judge().name, order, history, {}, {reductions_of(0), false});
            ASSERT_TRUE(plain.has_value());
            ASSERT_NE(plain->verdict, verdict::inconclusive);
            for (const unsigned bits : {255U, 127U, 32U}) {
                const auto found = check_stock_model(judge().name, order, history, {},
                                                     {reductions_of(bits), false});
                ASSERT_EQ(found->verdict, plain->verdict) << bits << "\n" << text_of(history);
            }
        }
    }
}

TEST_P(order_search, sees_both_verdicts_in_the_histories_of_these_tests) {
    std::array<int, 2> seen{};
    for (std::uint64_t seed = 0; seed < 300; ++seed) {
        const client_history history = oracle::make_history(judge(), {}, seed);
        ++seen[oracle::has_order(judge(), history, kept_order::real_time) ? 1 : 0];
    }
    EXPECT_GT(seen[0], 20);
    EXPECT_GT(seen[1], 20);
}

client_history renamed(client_history history) {
    for (client_operation& each : history) {
        each.process = 40 - 3 * each.process;
        if (!each.key.nothing()) each.key = value("key of " + to_text(each.key));
    }
    return history;
}

TEST_P(order_search, does_not_depend_on_the_names_of_processes_and_keys) {
    expect_always([&] {
        const client_history history = any_history(judge());
        for (const kept_order order : orders) {
            const check_outcome one = check(judge(), order, history);
            const check_outcome other = check(judge(), order, renamed(history));
            RC_ASSERT(one.verdict == other.verdict);
            RC_ASSERT(one.prefix_end == other.prefix_end);
        }
    });
}

/// Two calls in a row, or two responses, at each other's place: the same operations are concurrent.
client_history swapped(client_history history, std::uint64_t position) {
    std::array<client_operation*, 2> calls{};
    std::array<std::uint64_t*, 2> responded{};
    for (client_operation& each : history) {
        for (std::size_t i : {0U, 1U}) {
            if (each.invoked == position + i) calls[i] = &each;
            if (each.responded == position + i) responded[i] = &each.responded;
        }
    }
    // Calls of one process keep their order, on which sequential consistency depends.
    if (calls[0] && calls[1] && calls[0]->process != calls[1]->process)
        std::swap(calls[0]->invoked, calls[1]->invoked);
    if (responded[0] && responded[1]) std::swap(*responded[0], *responded[1]);
    std::sort(history.begin(), history.end(),
              [](const auto& one, const auto& other) { return one.invoked < other.invoked; });
    return history;
}

TEST_P(order_search, does_not_depend_on_the_order_of_neighbouring_calls_or_responses) {
    expect_always([&] {
        const client_history history = any_history(judge());
        const auto position = 1 + any_below(13);
        for (const kept_order order : orders) {
            RC_ASSERT(check(judge(), order, history).verdict ==
                      check(judge(), order, swapped(history, position)).verdict);
        }
    });
}

TEST_P(order_search, calls_sequential_whatever_is_linearizable) {
    expect_always([&] {
        const client_history history = any_history(judge());
        if (check(judge(), kept_order::real_time, history).verdict == verdict::holds) {
            RC_ASSERT(check(judge(), kept_order::process, history).verdict == verdict::holds);
        }
    });
}

/// What a hurried author may say of a model that is not so. The comparison with the oracle has to
/// find it out: it is what the stock models are tested by.
enum class slip {
    none,
    unknown_swaps_read_only,  ///< one of unknown outcome may miss, but need not
    writes_read_only,         ///< not even those of what is there already
    writes_unobserved,
    divided_by_process,
};

/// A model of the oracle's as a user would write it, with a slip. It does not say either that it
/// looks at processes.
struct suspect_model {
    using state = history_value;

    const oracle::model* judge;
    slip said = slip::none;

    [[nodiscard]] state initial() const { return {}; }
    [[nodiscard]] std::optional<state> step(const state& now, const client_operation& next) const {
        state changed = now;
        const history_value answer = judge->apply(changed, next);
        if (!oracle::agrees(next, answer)) return std::nullopt;
        return changed;
    }
    [[nodiscard]] history_value partition(const client_operation& each) const {
        return said == slip::divided_by_process ? value(each.process) : each.key;
    }
    [[nodiscard]] bool read_only(const client_operation& each) const {
        const bool swap = each.function == "cas";
        if (said == slip::writes_read_only) return !swap;
        const bool unsure = said == slip::unknown_swaps_read_only && swap && each.result.nothing();
        return each.function == "read" || unsure;
    }
    [[nodiscard]] std::vector<observation<state>> observe(
        const std::vector<client_operation>& all) const {
        std::vector<observation<state>> seen(all.size());
        if (said != slip::writes_unobserved) return seen;
        for (std::size_t i = 0; i < all.size(); ++i) {
            seen[i].leads_anywhere = false;
            const bool read = all[i].function == "read" && all[i].outcome == response_kind::ok;
            if (read) seen[i].before = all[i].result;
        }
        return seen;
    }
};

/// How many of 2,000 histories a model is wrong about.
int disagreements(const suspect_model& suspect, kept_order order) {
    int wrong = 0;
    for (std::uint64_t seed = 0; seed < 2'000; ++seed) {
        oracle::shape options;
        options.unknown_percent = 40;
        options.keys = 1;
        const client_history history = oracle::make_history(*suspect.judge, options, seed);
        const search_options search{{.observe_late = false}, false};
        const check_outcome found = order == kept_order::real_time
                                        ? check_linearizable(suspect, history, {}, search)
                                        : check_sequential(suspect, history, {}, search);
        const bool holds = found.verdict == verdict::holds;
        if (holds != oracle::has_order(*suspect.judge, history, order)) ++wrong;
        EXPECT_EQ(holds, holds && replays(suspect, history, order, found.witness));
    }
    return wrong;
}

TEST(order_oracle, finds_nothing_against_an_honest_model) {
    for (const kept_order order : orders) {
        EXPECT_EQ(disagreements({&oracle::models()[1]}, order), 0);
    }
}

TEST(order_oracle, finds_out_a_model_that_says_something_false) {
    for (const kept_order order : orders) {
        for (const slip said : {slip::unknown_swaps_read_only, slip::writes_read_only,
                                slip::writes_unobserved, slip::divided_by_process}) {
            EXPECT_GT(disagreements({&oracle::models()[1], said}, order), 0);
        }
    }
}

/// Equal acquires of two processes are not equal.
TEST(order_oracle, finds_out_a_lock_that_looks_at_processes_unannounced) {
    EXPECT_GT(disagreements({&oracle::models()[6]}, kept_order::real_time), 0);
}

}  // namespace partita::order_search_test
