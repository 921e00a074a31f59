#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <map>
#include <set>

#include <any_draws.hpp>
#include <client_histories.hpp>
#include <partita/checkers/counting.hpp>

namespace partita::counting_test {

using namespace test;

class counting_writer : public history_writer {
   public:
    counting_writer& add(std::int64_t process, std::int64_t amount,
                         response_kind outcome = response_kind::ok) {
        history_writer::add(process, "add", nothing, value(amount), nothing, outcome);
        return *this;
    }
    counting_writer& read(std::int64_t process, history_value result) {
        history_writer::add(process, "read", nothing, nothing, std::move(result));
        return *this;
    }
    counting_writer& during(std::uint64_t invoked, std::uint64_t responded) {
        history_writer::during(invoked, responded);
        return *this;
    }
};

check_outcome check_elements(const client_history& history, freshness fresh = freshness::eventual) {
    const auto found = check_set(history, fresh);
    EXPECT_TRUE(found) << found.error().message;
    return found.value_or(check_outcome{});
}
check_outcome check_sum(const client_history& history, freshness fresh = freshness::eventual) {
    const auto found = check_counter(history, {.freshness = fresh});
    EXPECT_TRUE(found) << found.error().message;
    return found.value_or(check_outcome{});
}

// Sets.

TEST(set_checker, accepts_elements_that_appear_late) {
    counting_writer history;
    history.add(0, 1).add(0, 2).read(1, numbers({1})).read(1, numbers({1, 2}));
    EXPECT_EQ(check_elements(history).verdict, verdict::holds);
    const check_outcome found = check_elements(history, freshness::immediate);
    EXPECT_EQ(found.kind, "stale read");
    EXPECT_EQ(found.evidence, (std::vector<std::size_t>{2, 1}));
}
TEST(set_checker, finds_an_acknowledged_element_that_never_appears) {
    counting_writer history;
    history.add(0, 1).add(0, 2).read(1, numbers({1}));
    const check_outcome found = check_elements(history);
    EXPECT_EQ(found.kind, "lost element");
    EXPECT_EQ(found.explanation,
              "`process 1 read : ok [1]` (line 3) lacks 2, which `process 0 add 2 : ok` (line 2) "
              "had added before it began, and no later read returned it");
}
TEST(set_checker, finds_an_element_that_disappears_after_a_read) {
    counting_writer history;
    history.add(0, 1, response_kind::unknown).read(1, numbers({1})).read(2, numbers({}));
    const check_outcome found = check_elements(history);
    EXPECT_EQ(found.kind, "lost element");
    EXPECT_EQ(found.evidence, (std::vector<std::size_t>{2, 1}));
}
TEST(set_checker, does_not_report_a_loss_if_a_concurrent_read_has_the_element) {
    counting_writer history;
    history.add(0, 1).read(1, numbers({1})).during(20, 60).read(2, numbers({})).during(30, 40);
    EXPECT_EQ(check_elements(history).verdict, verdict::holds);
}
TEST(set_checker, lets_an_unknown_add_appear_or_not) {
    counting_writer never;
    never.add(0, 1, response_kind::unknown).add(0, 2).read(1, numbers({2}));
    EXPECT_EQ(check_elements(never, freshness::immediate).verdict, verdict::holds);
    counting_writer late;
    late.add(0, 1, response_kind::unknown).add(0, 2).read(1, numbers({2}));
    late.read(1, numbers({2, 1}));
    EXPECT_EQ(check_elements(late, freshness::immediate).verdict, verdict::holds);
}
TEST(set_checker, finds_elements_that_were_never_added) {
    counting_writer history;
    history.add(0, 1, response_kind::fail).read(1, numbers({1}));
    const check_outcome found = check_elements(history);
    EXPECT_EQ(found.kind, "unexpected element");
    EXPECT_EQ(found.evidence, (std::vector<std::size_t>{1, 0}));
    counting_writer early;
    early.read(1, numbers({1})).add(0, 1);
    EXPECT_EQ(check_elements(early).kind, "unexpected element");
    EXPECT_EQ(check_elements(counting_writer().read(1, numbers({1}))).kind, "unexpected element");
}
TEST(set_checker, finds_duplicate_elements) {
    counting_writer history;
    history.add(0, 1).read(1, numbers({1, 1}));
    EXPECT_EQ(check_elements(history).kind, "duplicate element");
}
TEST(set_checker, is_inconclusive_without_a_final_read) {
    counting_writer history;
    history.read(1, numbers({})).add(0, 1);
    const check_outcome found = check_elements(history);
    EXPECT_EQ(found.verdict, verdict::inconclusive);
    EXPECT_EQ(found.kind, "never read");
}
TEST(set_checker, keeps_sets_with_different_keys_apart) {
    history_writer history;
    history.add(0, "broadcast", value("a"), value(1), nothing);
    history.add(0, "read", value("b"), nothing, numbers({1}));
    EXPECT_EQ(check_elements(history).kind, "unexpected element");
}

/// An operation of a small random history of one set or counter.
struct counting_step {
    std::size_t kind = 0;
    std::size_t amount = 0;
    std::size_t observed = 0;
    std::size_t length = 0;
};
/// `below(n)` gives a number below n.
std::vector<counting_step> random_steps(const std::function<std::size_t(std::size_t)>& below,
                                        std::size_t length) {
    std::vector<counting_step> steps(length);
    for (counting_step& each : steps) {
        each.kind = below(256);
        each.amount = below(256);
        each.observed = below(256);
        each.length = below(256);
    }
    return steps;
}
client_history set_history(const std::vector<counting_step>& steps) {
    counting_writer writer;
    // Most reads return elements that were added.
    const std::size_t early = steps.empty() ? 0 : steps[0].length / 8;
    for (std::int64_t element = 0; element < 3; ++element) {
        if ((early >> element & 1) != 0) writer.add(99, element, response_kind::unknown);
    }
    for (std::size_t index = 0; index < steps.size(); ++index) {
        const counting_step& each = steps[index];
        if (each.kind % 2 == 0) {
            writer.add(static_cast<std::int64_t>(index), each.amount % 3,
                       each.kind % 8 == 0 ? response_kind::unknown : response_kind::ok);
        } else {
            std::vector<std::int64_t> list;
            for (std::int64_t element = 0; element < 3; ++element) {
                if ((each.observed >> element & 1) != 0) list.push_back(element);
            }
            writer.read(static_cast<std::int64_t>(index), numbers(list));
        }
        const std::uint64_t begin = 50 + 10 * index;
        const bool unknown = writer.done().back().outcome == response_kind::unknown;
        writer.during(begin, unknown ? client_operation::never : begin + 5 + 7 * (each.length % 8));
    }
    return writer.done();
}

/// The definition, pair by pair.
std::string set_by_definition(const client_history& history, bool immediate) {
    const auto has = [](const client_operation& read, std::int64_t element) {
        const auto& list = *read.result.list();
        return std::find(list.begin(), list.end(), value(element)) != list.end();
    };
    bool lost = false;
    bool stale = false;
    for (std::int64_t element = 0; element < 3; ++element) {
        std::uint64_t known_since = client_operation::never;
        for (const client_operation& each : history) {
            const bool adds = each.function == "add" && each.argument == value(element);
            const bool reveals = adds || (each.function == "read" && has(each, element));
            if (reveals) known_since = std::min(known_since, each.responded);
            if (each.function != "read" || !has(each, element)) continue;
            if (std::none_of(history.begin(), history.end(), [&](const client_operation& add) {
                    return add.function == "add" && add.argument == value(element) &&
                           add.invoked <= each.responded;
                })) {
                return "unexpected element";
            }
        }
        for (const client_operation& read : history) {
            if (read.function != "read" || has(read, element) || read.invoked <= known_since)
                continue;
            stale = true;
            lost = lost ||
                   std::all_of(history.begin(), history.end(), [&](const client_operation& other) {
                       return other.function != "read" || !has(other, element) ||
                              other.responded < read.invoked;
                   });
        }
    }
    if (lost) return "lost element";
    return stale && immediate ? "stale read" : "";
}

void expect_set_as_defined(const client_history& history, freshness fresh,
                           std::map<std::string, std::size_t>& kind_counts) {
    const check_outcome found = check_elements(history, fresh);
    const std::string expected = set_by_definition(history, fresh == freshness::immediate);
    ++kind_counts[expected];
    EXPECT_EQ(found.verdict == verdict::violated, !expected.empty()) << expected << found.kind;
    // If two elements have findings, either may be reported first.
    if (expected == "unexpected element") {
        EXPECT_EQ(found.kind, expected);
    }
}

TEST(set_checker, agrees_with_the_definition) {
    expect_always([] {
        std::map<std::string, std::size_t> kind_counts;
        const client_history history = set_history(random_steps(any_below, any_below(20)));
        expect_set_as_defined(history, freshness::eventual, kind_counts);
        expect_set_as_defined(history, freshness::immediate, kind_counts);
        RC_ASSERT(!testing::Test::HasFailure());
    });
}

TEST(set_checker, agrees_with_the_definition_on_many_histories) {
    dice roll(1);
    std::map<std::string, std::size_t> kind_counts;
    for (std::size_t round = 0; round < 5'000; ++round) {
        const client_history history = set_history(random_steps(std::ref(roll), 2 + roll(8)));
        expect_set_as_defined(history, freshness::eventual, kind_counts);
        expect_set_as_defined(history, freshness::immediate, kind_counts);
    }
    for (const char* kind : {"", "unexpected element", "lost element", "stale read"}) {
        EXPECT_GT(kind_counts[kind], 100U) << kind;
    }
}

TEST(set_checker, is_inconclusive_at_its_bounds) {
    counting_writer history;
    history.add(0, 1).add(0, 2).read(1, numbers({1, 2}));
    EXPECT_EQ(check_set(history, freshness::eventual, {.steps_max = 1})->kind, "step bound");
}
TEST(set_checker, rejects_invalid_operations_with_their_line) {
    const auto refusal = [](const client_history& history) {
        return check_set(history, freshness::eventual).error().message;
    };
    EXPECT_EQ(refusal(history_writer().write(0, "x", 1)),
              "line 1: unknown function write; expected add, broadcast or read");
    EXPECT_EQ(refusal(counting_writer().read(0, value(1))),
              "line 1: read returned 1; expected a list of elements");
    EXPECT_EQ(refusal(history_writer().add(0, "add", nothing, nothing, nothing)),
              "line 1: add of null; expected an element");
}

// Identifiers.

client_history generated(const std::vector<std::int64_t>& ids) {
    history_writer history;
    for (const std::int64_t id : ids) history.add(0, "generate", nothing, nothing, value(id));
    return history.done();
}
TEST(unique_ids_checker, finds_a_duplicate_identifier) {
    EXPECT_EQ(check_unique_ids(generated({3, 1, 2}))->verdict, verdict::holds);
    const auto found = check_unique_ids(generated({3, 1, 3}));
    EXPECT_EQ(found->kind, "duplicate identifier");
    EXPECT_EQ(found->evidence, (std::vector<std::size_t>{2, 0}));
    EXPECT_EQ(found->explanation,
              "`process 0 generate : ok 3` (line 3) returned an identifier that `process 0 "
              "generate : ok 3` (line 1) had returned");
}
TEST(unique_ids_checker, agrees_with_a_set) {
    expect_always([] {
        std::vector<std::int64_t> ids(any_below(30));
        for (std::int64_t& each : ids) each = static_cast<std::int64_t>(any_below(256));
        const bool unique = std::set<std::int64_t>(ids.begin(), ids.end()).size() == ids.size();
        RC_ASSERT((check_unique_ids(generated(ids))->verdict == verdict::holds) == unique);
    });
}
TEST(unique_ids_checker, distinguishes_numbers_strings_and_lists) {
    history_writer history;
    history.add(0, "generate", nothing, nothing, value(1));
    history.add(0, "generate", nothing, nothing, value("1"));
    history.add(0, "generate", nothing, nothing, numbers({1}));
    EXPECT_EQ(check_unique_ids(history)->verdict, verdict::holds);
}
TEST(unique_ids_checker, ignores_unanswered_calls_and_rejects_a_null_result) {
    history_writer history;
    history.add(0, "generate", nothing, nothing, nothing, response_kind::unknown);
    EXPECT_EQ(check_unique_ids(history)->verdict, verdict::holds);
    history.add(0, "generate", nothing, nothing, nothing);
    EXPECT_EQ(check_unique_ids(history).error().message, "line 2: generate returned no identifier");
}

// Counters.

TEST(counter_checker, accepts_sums_that_arrive_late) {
    counting_writer history;
    history.add(0, 2).add(1, -3).read(2, value(2)).read(2, value(0)).read(2, value(-1));
    EXPECT_EQ(check_sum(history).verdict, verdict::holds);
    EXPECT_EQ(check_sum(history, freshness::immediate).kind, "read out of bounds");
}
TEST(counter_checker, finds_a_final_value_that_lacks_an_add) {
    counting_writer history;
    history.add(0, 2).add(1, 3).read(2, value(2));
    const check_outcome found = check_sum(history);
    EXPECT_EQ(found.kind, "wrong final value");
    EXPECT_EQ(found.explanation,
              "`process 2 read : ok 2` (line 3) began after all adds, the acknowledged of which "
              "are 5 together");
}
TEST(counter_checker, finds_an_impossible_sum) {
    counting_writer history;
    history.add(0, 2).read(1, value(3)).add(0, 5).read(1, value(7));
    const check_outcome found = check_sum(history);
    EXPECT_EQ(found.kind, "read out of bounds");
    EXPECT_EQ(found.evidence, (std::vector<std::size_t>{1}));
}
TEST(counter_checker, counts_an_unknown_add_fully_or_not_at_all) {
    for (const std::int64_t observed : {10, 11, 14, 15}) {
        counting_writer history;
        history.add(0, 10).add(1, 4, response_kind::unknown).add(2, 1, response_kind::unknown);
        EXPECT_EQ(check_sum(history.read(3, value(observed))).verdict, verdict::holds);
    }
    for (const std::int64_t observed : {9, 12, 13, 16}) {
        counting_writer history;
        history.add(0, 10).add(1, 4, response_kind::unknown).add(2, 1, response_kind::unknown);
        EXPECT_EQ(check_sum(history.read(3, value(observed))).verdict, verdict::violated);
    }
}
TEST(counter_checker, leaves_out_failed_adds) {
    counting_writer history;
    history.add(0, 2).add(0, 5, response_kind::fail);
    EXPECT_EQ(check_sum(history.read(1, value(2))).verdict, verdict::holds);
    EXPECT_EQ(check_sum(history.read(1, value(7))).verdict, verdict::violated);
}
TEST(counter_checker, bounds_the_choices_of_unknown_adds) {
    counting_writer history;
    for (std::int64_t index = 0; index < 40; ++index) {
        history.add(index, std::int64_t{1} << index, response_kind::unknown);
    }
    EXPECT_EQ(check_sum(history.read(99, value((std::int64_t{1} << 40) - 1))).verdict,
              verdict::holds);
    history.read(99, value(std::int64_t{1} << 40));
    EXPECT_EQ(check_sum(history).verdict, verdict::violated);
}
TEST(counter_checker, is_inconclusive_without_a_final_read) {
    EXPECT_EQ(check_sum(counting_writer().add(0, 1)).kind, "never read");
}

client_history counter_history(const std::vector<counting_step>& steps) {
    counting_writer writer;
    for (std::size_t index = 0; index < steps.size(); ++index) {
        const counting_step& each = steps[index];
        const auto process = static_cast<std::int64_t>(index);
        if (each.kind % 2 == 0) {
            writer.add(process, each.amount % 7 - 3,
                       each.kind % 8 == 0 ? response_kind::unknown : response_kind::ok);
        } else {
            writer.read(process, value(each.observed % 9 - 4));
        }
        const std::uint64_t begin = 10 * index;
        const bool unknown = writer.done().back().outcome == response_kind::unknown;
        writer.during(begin, unknown ? client_operation::never : begin + 5 + 7 * (each.length % 8));
    }
    return writer.done();
}
/// Checks by enumeration that each read lies between the sums of the adds it must and may have
/// seen.
bool sums_by_definition(const client_history& history, bool immediate) {
    for (const client_operation& read : history) {
        if (read.function != "read") continue;
        bool final = true;
        std::int64_t least = 0;
        std::int64_t most = 0;
        std::set<std::int64_t> exact{0};
        for (const client_operation& add : history) {
            if (add.function != "add") continue;
            const std::int64_t amount = *add.argument.number();
            const bool answered = add.outcome == response_kind::ok;
            const bool ended = answered && add.responded < read.invoked;
            final = final && (answered ? ended : add.invoked < read.invoked);
            if (add.invoked <= read.responded) {
                const bool must = ended && immediate;
                least += must ? amount : std::min<std::int64_t>(amount, 0);
                most += must ? amount : std::max<std::int64_t>(amount, 0);
            }
            std::set<std::int64_t> next;
            for (const std::int64_t sum : exact) {
                next.insert(sum + amount);
                if (!answered) next.insert(sum);
            }
            exact = next;
        }
        const std::int64_t sum = *read.result.number();
        if (sum < least || sum > most || (final && exact.count(sum) == 0)) return false;
    }
    return true;
}
TEST(counter_checker, agrees_with_the_definition) {
    expect_always([] {
        const client_history history = counter_history(random_steps(any_below, any_below(13)));
        for (const freshness fresh : {freshness::eventual, freshness::immediate}) {
            const bool expected = sums_by_definition(history, fresh == freshness::immediate);
            RC_ASSERT((check_sum(history, fresh).verdict != verdict::violated) == expected);
        }
    });
}

TEST(counter_checker, agrees_with_the_definition_on_many_histories) {
    dice roll(2);
    std::size_t violated = 0;
    for (std::size_t round = 0; round < 5'000; ++round) {
        const client_history history = counter_history(random_steps(std::ref(roll), 2 + roll(8)));
        for (const freshness fresh : {freshness::eventual, freshness::immediate}) {
            const bool expected = sums_by_definition(history, fresh == freshness::immediate);
            violated += expected ? 0U : 1U;
            ASSERT_EQ(check_sum(history, fresh).verdict != verdict::violated, expected);
        }
    }
    EXPECT_GT(violated, 500U);
    EXPECT_LT(violated, 9'500U);
}

TEST(counter_checker, rejects_invalid_operations_with_their_line) {
    const auto refusal = [](const client_history& history, counter_rules rules = {}) {
        return check_counter(history, rules).error().message;
    };
    EXPECT_EQ(refusal(counting_writer().add(0, 1).add(0, -1), {.grows_only = true}),
              "line 2: add of -1; expected a non-negative number");
    EXPECT_EQ(refusal(counting_writer().read(0, value("1"))),
              "line 1: read returned \"1\"; expected a whole number");
    EXPECT_EQ(refusal(history_writer().add(0, "add", nothing, value("1"), nothing)),
              "line 1: add of \"1\"; expected a whole number");
    EXPECT_EQ(refusal(history_writer().write(0, "x", 1)),
              "line 1: unknown function write; expected add or read");
    constexpr std::int64_t most = std::numeric_limits<std::int64_t>::max();
    EXPECT_EQ(refusal(counting_writer().add(0, most).add(0, 1)),
              "line 2: the sum of all adds does not fit 64 bits");
}

}  // namespace partita::counting_test
