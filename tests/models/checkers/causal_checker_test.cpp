#include <gtest/gtest.h>

#include <any_draws.hpp>
#include <partita/checkers/causal.hpp>
#include <register_oracles.hpp>

namespace partita::causal_test {

using namespace test;

check_outcome check(const client_history& history, causal_level level) {
    const auto found = check_causal(history, level);
    EXPECT_TRUE(found) << found.error().message;
    return found.value_or(check_outcome{});
}
bool is_causal(const client_history& history, causal_level level) {
    return check(history, level).verdict == verdict::holds;
}
std::string refusal(const client_history& history) {
    const auto found = check_causal(history, causal_level::memory);
    return found ? "no error" : found.error().message;
}

// The definitions, by brute force.

bool weak_by_definition(const register_relations& relations) {
    return std::all_of(relations.real.begin(), relations.real.end(), [&](std::size_t read) {
        std::vector<std::size_t> past{read};
        for (const std::size_t index : relations.real) {
            if (relations.before[index][read]) past.push_back(index);
        }
        return relations.writes(read) ||
               sequence_exists(relations, past, [&](std::size_t index) { return index == read; });
    });
}
bool memory_by_definition(const register_relations& relations) {
    for (std::int64_t process = 0; process < 4; ++process) {
        std::vector<std::size_t> visible;
        for (const std::size_t index : relations.real) {
            if (relations.writes(index) || relations.history[index].process == process)
                visible.push_back(index);
        }
        if (!sequence_exists(relations, visible, [](std::size_t) { return true; })) return false;
    }
    return true;
}
bool convergence_by_definition(const register_relations& relations) {
    std::vector<std::size_t> order;
    for (const std::size_t index : relations.real) {
        if (relations.writes(index)) order.push_back(index);
    }
    const auto explains = [&] {
        for (std::size_t first = 0; first < order.size(); ++first) {
            for (std::size_t second = first + 1; second < order.size(); ++second) {
                if (relations.before[order[second]][order[first]]) return false;
            }
        }
        for (const std::size_t read : relations.real) {
            std::size_t last = relations.history.size();
            for (const std::size_t write : order) {
                if (relations.before[write][read] && relations.same_key(write, read)) last = write;
            }
            if (relations.is_read(read) && last != relations.source[read]) return false;
        }
        return true;
    };
    do {
        if (explains()) return true;
    } while (std::next_permutation(order.begin(), order.end()));
    return false;
}
bool by_definition(const client_history& history, causal_level level) {
    const register_relations relations(history);
    if (relations.cyclic()) return false;
    if (level == causal_level::weak) return weak_by_definition(relations);
    return level == causal_level::memory ? memory_by_definition(relations)
                                         : convergence_by_definition(relations);
}

constexpr std::array levels{causal_level::weak, causal_level::memory, causal_level::convergence};

void expect_as_defined(std::size_t length, std::size_t processes, std::size_t histories) {
    dice roll(length * 31 + processes);
    std::array<std::size_t, 3> hold{};
    for (std::size_t round = 0; round < histories; ++round) {
        const client_history history =
            register_history(register_steps(std::ref(roll), length), processes);
        for (std::size_t level = 0; level < levels.size(); ++level) {
            const bool expected = by_definition(history, levels[level]);
            hold[level] += expected ? 1U : 0U;
            ASSERT_EQ(is_causal(history, levels[level]), expected) << "level " << level;
        }
    }
    for (const std::size_t some : hold) {
        EXPECT_GT(some, histories / 100) << "or the test compares nothing";
        EXPECT_LT(some, histories * 99 / 100);
    }
}

TEST(causal_checker, agrees_with_the_definitions_on_short_histories) {
    expect_as_defined(6, 2, 3'000);
    expect_as_defined(6, 3, 3'000);
}
TEST(causal_checker, agrees_with_the_definitions_on_longer_histories) {
    expect_as_defined(8, 2, 1'500);
    expect_as_defined(9, 3, 1'500);
}

client_history any_history() {
    return register_history(register_steps(any_below, any_below(10)), 3);
}

TEST(causal_checker, agrees_with_the_definitions) {
    expect_always([] {
        const client_history history = any_history();
        for (const causal_level level : levels) {
            RC_ASSERT(is_causal(history, level) == by_definition(history, level));
        }
    });
}

TEST(causal_checker, does_not_depend_on_the_names_of_processes_keys_and_values) {
    expect_always([] {
        const client_history history = any_history();
        client_history renamed = history;
        for (client_operation& each : renamed) {
            each.process = 100 - each.process * 7;
            each.key = list({each.key, value("renamed")});
            if (!each.argument.nothing()) each.argument = value(*each.argument.number() * -3);
            if (!each.result.nothing()) each.result = value(*each.result.number() * -3);
        }
        for (const causal_level level : levels) {
            const check_outcome one = check(history, level);
            const check_outcome other = check(renamed, level);
            RC_ASSERT(one.kind == other.kind);
            RC_ASSERT(one.evidence == other.evidence);
        }
    });
}

// The examples of Bouajjani et al., POPL 2017, figure 3.

TEST(causal_checker, permanent_disagreement_is_causal_memory_but_not_convergence) {
    history_writer history;
    history.write(0, "x", 1).write(1, "x", 2).read(0, "x", 2).read(1, "x", 1);
    EXPECT_TRUE(is_causal(history, causal_level::weak));
    EXPECT_TRUE(is_causal(history, causal_level::memory));
    EXPECT_FALSE(is_causal(history, causal_level::convergence));
}

TEST(causal_checker, distinguishes_convergence_from_causal_memory) {
    history_writer history;
    history.write(0, "z", 1).write(0, "x", 1).write(0, "y", 1);
    history.write(1, "x", 2).read(1, "z", nothing).read(1, "y", 1).read(1, "x", 2);
    EXPECT_TRUE(is_causal(history, causal_level::convergence));
    const check_outcome found = check(history, causal_level::memory);
    EXPECT_EQ(found.kind, "read of the initial value after a write");
    EXPECT_EQ(found.evidence.front(), 4U);
}

TEST(causal_checker, recognises_a_history_that_is_only_weakly_causal) {
    history_writer history;
    history.write(0, "x", 1).write(1, "x", 2).read(1, "x", 1).read(1, "x", 2);
    EXPECT_TRUE(is_causal(history, causal_level::weak));
    EXPECT_EQ(check(history, causal_level::memory).kind, "no order of writes for a process");
    EXPECT_EQ(check(history, causal_level::convergence).kind, "no order of writes");
}

TEST(causal_checker, finds_a_read_of_a_causally_overwritten_value) {
    history_writer history;
    history.write(0, "x", 1).read(1, "x", 1).write(1, "x", 2).write(1, "y", 3);
    history.read(2, "y", 3).read(2, "x", 1);
    for (const causal_level level : levels) {
        const check_outcome found = check(history, level);
        EXPECT_EQ(found.kind, "read of an overwritten value");
        EXPECT_EQ(found.evidence, (std::vector<std::size_t>{5, 2, 0}));
    }
}

TEST(causal_checker, explains_why_a_read_is_impossible) {
    history_writer history;
    history.write(0, "x", 1).read(1, "x", 1).write(1, "x", 2).read(2, "x", 2).read(2, "x", 1);
    EXPECT_EQ(check(history, causal_level::memory).explanation,
              "`process 2 read x : ok 1` (line 5) returned the value of `process 0 write x 1 : ok` "
              "(line 1), although it knew of the later `process 1 write x 2 : ok` (line 3). "
              "line 1 comes before `process 1 read x : ok 1` (line 2), because it returned the "
              "value written there. line 2 comes before line 3, because process 1 did them in this "
              "order. line 3 comes before `process 2 read x : ok 2` (line 4), because it returned "
              "the value written there. line 4 comes before line 5, because process 2 did them in "
              "this order");
}

TEST(causal_checker, explains_why_no_write_order_fits_a_process) {
    history_writer history;
    history.write(0, "x", 1).write(1, "x", 2).read(2, "x", 1).read(2, "x", 2).read(2, "x", 1);
    const check_outcome found = check(history, causal_level::memory);
    EXPECT_EQ(found.explanation,
              "No order of the writes explains what process 2 read. `process 0 write x 1 : ok` "
              "(line 1) comes before `process 1 write x 2 : ok` (line 2), because `process 2 read "
              "x : ok 2` (line 4) returned the value of the second when process 2 knew of both. "
              "However, line 2 comes before line 1, because `process 2 read x : ok 1` (line 5) "
              "returned the value of the second when process 2 knew of both: a contradiction");
    EXPECT_EQ(found.evidence, (std::vector<std::size_t>{4, 3, 0, 1}));
}

TEST(causal_checker, finds_effects_that_come_before_their_causes) {
    history_writer history;
    history.read(0, "x", 2).write(0, "y", 1).read(1, "y", 1).write(1, "x", 2);
    EXPECT_EQ(check(history, causal_level::weak).kind, "causal cycle");
}

TEST(causal_checker, finds_reads_of_failed_or_missing_writes) {
    history_writer history;
    history.write(0, "x", 1, response_kind::fail).read(1, "x", 1);
    EXPECT_EQ(check(history, causal_level::memory).kind, "read of a failed write");
    history_writer other;
    other.write(0, "x", 1).read(1, "y", 1);
    EXPECT_EQ(check(other, causal_level::memory).kind, "read of a value never written");
}

TEST(causal_checker, lets_an_unanswered_write_happen_late_or_never) {
    history_writer history;
    history.write(0, "x", 1).write(0, "x", 2, response_kind::unknown);
    history.read(0, "x", 1).read(0, "x", 1);
    EXPECT_TRUE(is_causal(history, causal_level::memory));
    history.read(0, "x", 2);
    EXPECT_TRUE(is_causal(history, causal_level::memory)) << "it took effect at last";
    history.read(1, "x", 2).read(1, "x", 1);
    EXPECT_FALSE(is_causal(history, causal_level::memory))
        << "it came after the first in its process";
}

TEST(causal_checker, accepts_put_and_get) {
    history_writer history;
    history.add(0, "put", value("x"), value(1), nothing)
        .add(0, "get", value("x"), nothing, nothing);
    EXPECT_FALSE(is_causal(history, causal_level::weak));
}

TEST(causal_checker, rejects_invalid_operations_with_their_line) {
    history_writer twice;
    twice.write(0, "x", 1).write(1, "y", 1).write(1, "x", 1);
    EXPECT_EQ(refusal(twice),
              "line 3: writes 1 again, after line 1; each value may be written once, so that reads "
              "identify its writer");
    history_writer swaps;
    swaps.add(0, "cas", value("x"), numbers({1, 2}), nothing);
    EXPECT_EQ(refusal(swaps), "line 1: unknown function cas; expected read or write");
    history_writer nothings;
    nothings.write(0, "x", 1).add(0, "write", value("x"), nothing, nothing);
    EXPECT_EQ(refusal(nothings), "line 2: cannot write null, which is the initial value");
    client_history fileless = nothings;
    fileless[1].line = 0;
    EXPECT_EQ(refusal(fileless), "operation 1: cannot write null, which is the initial value");
}

/// Replicas that apply each other's writes late: in causal order, or in any.
client_history replicated(std::size_t seed, bool in_causal_order) {
    constexpr std::size_t replicas = 4;
    dice roll(seed);
    struct update {
        std::size_t key;
        std::int64_t written;
        std::array<std::size_t, replicas> after;  // the number of preceding updates per replica
    };
    std::array<std::vector<update>, replicas> log;
    std::array<std::array<std::size_t, replicas>, replicas> applied{};
    std::array<std::array<std::int64_t, 3>, replicas> store{};
    constexpr std::array<const char*, 3> keys{"x", "y", "z"};
    history_writer writer;
    for (std::int64_t step = 1; step <= 1'000; ++step) {
        const std::size_t replica = roll(replicas);
        const std::size_t from = roll(replicas);
        const std::size_t key = roll(3);
        if (roll.chance(10)) {
            log[replica].push_back({key, step, applied[replica]});
            ++applied[replica][replica];
            store[replica][key] = step;
            writer.write(static_cast<std::int64_t>(replica), keys[key], step);
        } else if (roll.chance(30)) {
            writer.read(static_cast<std::int64_t>(replica), keys[key],
                        store[replica][key] == 0 ? nothing : value(store[replica][key]));
        } else if (from != replica && applied[replica][from] < log[from].size()) {
            const update& next = log[from][applied[replica][from]];
            bool ready = true;
            for (std::size_t other = 0; other < replicas; ++other) {
                ready = ready && next.after[other] <= applied[replica][other];
            }
            if (in_causal_order && !ready) continue;
            store[replica][next.key] = next.written;
            ++applied[replica][from];
        }
    }
    return writer.done();
}

TEST(causal_checker, accepts_replicas_that_apply_writes_in_causal_order) {
    for (std::size_t seed = 0; seed < 30; ++seed) {
        const check_outcome found = check(replicated(seed, true), causal_level::memory);
        EXPECT_EQ(found.verdict, verdict::holds) << found.explanation;
    }
}
TEST(causal_checker, rejects_replicas_that_apply_writes_in_any_order) {
    std::size_t caught = 0;
    for (std::size_t seed = 0; seed < 30; ++seed) {
        caught += is_causal(replicated(seed, false), causal_level::memory) ? 0U : 1U;
    }
    EXPECT_GE(caught, 25U);
}

TEST(causal_checker, is_inconclusive_at_its_bounds) {
    const client_history history = replicated(1, true);
    const auto few = check_causal(history, causal_level::memory, {.steps_max = 1'000});
    EXPECT_EQ(few->verdict, verdict::inconclusive);
    EXPECT_EQ(few->kind, "step bound");
    const auto little = check_causal(history, causal_level::memory, {.memory_bytes_max = 1'000});
    EXPECT_EQ(little->verdict, verdict::inconclusive);
    EXPECT_EQ(little->kind, "memory bound");
}

TEST(causal_checker, holds_for_an_empty_history) {
    EXPECT_TRUE(is_causal({}, causal_level::memory));
}

TEST(causal_checker, is_registered_by_name_like_all_checkers) {
    const auto named = [](const char* model, const char* consistency) {
        const auto& all = history_checkers();
        return std::count_if(all.begin(), all.end(), [&](const history_checker& each) {
            return each.model == model && each.consistency == consistency;
        });
    };
    for (const char* model : {"register", "kv"}) {
        for (const char* consistency :
             {"causal", "causal-convergence", "weak-causal", "session", "read-your-writes",
              "monotonic-reads", "monotonic-writes", "writes-follow-reads"}) {
            EXPECT_EQ(named(model, consistency), 1) << model << " " << consistency;
        }
    }
    for (const char* level : {"strict-serializable", "serializable", "snapshot-isolation",
                              "read-committed", "read-uncommitted", "strong-session-serializable",
                              "strong-snapshot-isolation", "strong-session-snapshot-isolation"}) {
        EXPECT_EQ(named("list-append", level), 1) << level;
    }
    for (const char* model : {"set-full", "broadcast", "g-counter", "pn-counter"}) {
        EXPECT_EQ(named(model, "eventual"), 1) << model;
        EXPECT_EQ(named(model, "immediate"), 1) << model;
    }
    EXPECT_EQ(named("unique-ids", "unique"), 1);
}

TEST(causal_checker, rejects_unknown_functions_like_all_checkers) {
    const client_history strange =
        history_writer().add(0, "dance", nothing, nothing, nothing).done();
    for (const history_checker& each : history_checkers()) {
        const auto empty = each.check({}, {});
        ASSERT_TRUE(empty) << each.model;
        EXPECT_EQ(empty->verdict, verdict::holds) << each.model << " " << each.consistency;
        const auto refused = each.check(strange, {});
        ASSERT_FALSE(refused) << each.model << " " << each.consistency;
        EXPECT_EQ(refused.error().message.rfind("line 1: ", 0), 0U) << refused.error().message;
    }
}

}  // namespace partita::causal_test
