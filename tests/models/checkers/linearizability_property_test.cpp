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

/// Expects that the evidence alone has no order, even with all other responses removed.
void expect_enough_evidence(const oracle::model& judge, kept_order order,
                            const client_history& history) {
    const check_outcome found = check(judge, order, history);
    if (found.verdict == verdict::holds) return;
    client_history relaxed =
        order == kept_order::real_time ? oracle::prefix(history, found.prefix_end) : history;
    client_history reduced;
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
        reduced.push_back(each);
    }
    RC_LOG() << text_of(history) << found.explanation << "\n";
    RC_ASSERT(!oracle::has_order(judge, reduced, order));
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

TEST_P(order_search, gives_sufficient_evidence) {
    expect_always([&] {
        const kept_order order = orders[any_below(orders.size())];
        expect_enough_evidence(judge(), order, any_history(judge()));
    });
}

TEST_P(order_search, gives_the_same_verdict_with_any_reductions) {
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

/// These histories are too long for permutations, so the unreduced search is the reference.
TEST_P(order_search, gives_the_same_verdict_on_longer_histories) {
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

TEST_P(order_search, generated_histories_cover_both_verdicts) {
    std::array<int, 2> verdict_counts{};
    for (std::uint64_t seed = 0; seed < 300; ++seed) {
        const client_history history = oracle::make_history(judge(), {}, seed);
        ++verdict_counts[oracle::has_order(judge(), history, kept_order::real_time) ? 1 : 0];
    }
    EXPECT_GT(verdict_counts[0], 20);
    EXPECT_GT(verdict_counts[1], 20);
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

/// Swaps two adjacent calls or two adjacent responses. The same operations remain concurrent.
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

TEST_P(order_search, every_linearizable_history_is_sequentially_consistent) {
    expect_always([&] {
        const client_history history = any_history(judge());
        if (check(judge(), kept_order::real_time, history).verdict == verdict::holds) {
            RC_ASSERT(check(judge(), kept_order::process, history).verdict == verdict::holds);
        }
    });
}

/// False claims that an author may make about a model. The comparison with the oracle must detect
/// them, because it is what tests the stock models.
enum class model_mistake {
    none,
    unknown_swaps_read_only,  ///< a swap of unknown outcome may miss, but may also succeed
    writes_read_only,         ///< false even for a write of the current value
    writes_unobserved,
    divided_by_process,
};

/// One of the oracle's models as a user would write it, with a mistake. It also does not declare
/// that it depends on processes.
struct suspect_model {
    using state = history_value;

    const oracle::model* judge;
    model_mistake mistake = model_mistake::none;

    [[nodiscard]] state initial() const { return {}; }
    [[nodiscard]] std::optional<state> step(const state& now, const client_operation& next) const {
        state changed = now;
        const history_value answer = judge->apply(changed, next);
        if (!oracle::agrees(next, answer)) return std::nullopt;
        return changed;
    }
    [[nodiscard]] history_value partition(const client_operation& each) const {
        return mistake == model_mistake::divided_by_process ? value(each.process) : each.key;
    }
    [[nodiscard]] bool read_only(const client_operation& each) const {
        const bool swap = each.function == "cas";
        if (mistake == model_mistake::writes_read_only) return !swap;
        const bool unsure =
            mistake == model_mistake::unknown_swaps_read_only && swap && each.result.nothing();
        return each.function == "read" || unsure;
    }
    [[nodiscard]] std::vector<observation<state>> observe(
        const std::vector<client_operation>& all) const {
        std::vector<observation<state>> observations(all.size());
        if (mistake != model_mistake::writes_unobserved) return observations;
        for (std::size_t i = 0; i < all.size(); ++i) {
            observations[i].leads_anywhere = false;
            const bool read = all[i].function == "read" && all[i].outcome == response_kind::ok;
            if (read) observations[i].before = all[i].result;
        }
        return observations;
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

TEST(order_oracle, agrees_with_a_correct_model) {
    for (const kept_order order : orders) {
        EXPECT_EQ(disagreements({&oracle::models()[1]}, order), 0);
    }
}

TEST(order_oracle, detects_a_model_with_a_false_claim) {
    for (const kept_order order : orders) {
        for (const model_mistake mistake :
             {model_mistake::unknown_swaps_read_only, model_mistake::writes_read_only,
              model_mistake::writes_unobserved, model_mistake::divided_by_process}) {
            EXPECT_GT(disagreements({&oracle::models()[1], mistake}, order), 0);
        }
    }
}

/// Equal acquires of two processes are not equal.
TEST(order_oracle, detects_a_lock_with_an_undeclared_dependency_on_processes) {
    EXPECT_GT(disagreements({&oracle::models()[6]}, kept_order::real_time), 0);
}

}  // namespace partita::order_search_test
