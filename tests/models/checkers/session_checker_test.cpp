#include <gtest/gtest.h>

#include <any_draws.hpp>
#include <partita/checkers/causal.hpp>
#include <partita/checkers/sessions.hpp>
#include <register_oracles.hpp>

namespace partita::session_test {

using namespace test;
using guarantee = session_guarantee;

check_outcome check(const client_history& history, guarantee which) {
    const auto found = check_sessions(history, which);
    EXPECT_TRUE(found) << found.error().message;
    return found.value_or(check_outcome{});
}
bool keeps(const client_history& history, guarantee which) {
    return check(history, which).verdict == verdict::holds;
}

// The definitions, by brute force: the least sets of known writes, and all orders of writes.

struct demands {
    bool own_writes, reads, writes, writes_after_reads;
};
demands demands_of(guarantee which) {
    const bool all = which == guarantee::all;
    return {all || which == guarantee::read_your_writes, which != guarantee::read_your_writes,
            all || which == guarantee::monotonic_writes,
            all || which == guarantee::writes_follow_reads};
}

/// The writes that each read knows of, and the writes that each write depends on.
std::vector<std::set<std::size_t>> known_writes(const register_relations& relations,
                                                const demands& required) {
    std::vector<std::set<std::size_t>> dependencies(relations.history.size());
    const auto learn = [&](std::size_t reader, std::size_t write) {
        const std::size_t before = dependencies[reader].size();
        dependencies[reader].insert(dependencies[write].begin(), dependencies[write].end());
        dependencies[reader].insert(write);
        return dependencies[reader].size() > before;
    };
    const auto inherit = [&](std::size_t reader, std::size_t from) {
        const std::size_t before = dependencies[reader].size();
        dependencies[reader].insert(dependencies[from].begin(), dependencies[from].end());
        return dependencies[reader].size() > before;
    };
    for (bool changed = true; changed;) {
        changed = false;
        for (const std::size_t index : relations.real) {
            if (relations.source[index] < relations.history.size())
                changed |= learn(index, relations.source[index]);
            for (const std::size_t past : relations.real) {
                if (!relations.in_session(past, index)) continue;
                const bool wrote = relations.writes(past);
                if (relations.is_read(index) && wrote && required.own_writes)
                    changed |= learn(index, past);
                if (relations.is_read(index) && !wrote && required.reads)
                    changed |= inherit(index, past);
                if (relations.writes(index) && wrote && required.writes)
                    changed |= learn(index, past);
                if (relations.writes(index) && !wrote && required.writes_after_reads) {
                    changed |= inherit(index, past);
                }
            }
        }
    }
    return dependencies;
}

bool by_definition(const client_history& history, guarantee which) {
    const register_relations relations(history);
    const demands required = demands_of(which);
    const auto dependencies = known_writes(relations, required);
    std::vector<std::size_t> order;
    for (const std::size_t index : relations.real) {
        if (relations.writes(index)) order.push_back(index);
    }
    const auto explains = [&] {
        std::vector<std::size_t> place(history.size());
        for (std::size_t index = 0; index < order.size(); ++index) place[order[index]] = index;
        for (const std::size_t write : order) {
            for (const std::size_t past : dependencies[write]) {
                if (place[past] >= place[write]) return false;
            }
        }
        for (const std::size_t read : relations.real) {
            if (relations.writes(read)) continue;
            std::size_t last = history.size();
            for (const std::size_t write : order) {
                if (dependencies[read].count(write) > 0 && relations.same_key(write, read))
                    last = write;
            }
            if (last != relations.source[read]) return false;
        }
        return true;
    };
    do {
        if (explains()) return true;
    } while (std::next_permutation(order.begin(), order.end()));
    return false;
}

constexpr std::array guarantees{guarantee::read_your_writes, guarantee::monotonic_reads,
                                guarantee::monotonic_writes, guarantee::writes_follow_reads,
                                guarantee::all};

void expect_as_defined(std::size_t length, std::size_t processes, std::size_t histories) {
    dice roll(length * 17 + processes);
    std::array<std::size_t, guarantees.size()> hold{};
    for (std::size_t round = 0; round < histories; ++round) {
        const client_history history =
            register_history(register_steps(std::ref(roll), length), processes);
        for (std::size_t which = 0; which < guarantees.size(); ++which) {
            const bool expected = by_definition(history, guarantees[which]);
            hold[which] += expected ? 1U : 0U;
            ASSERT_EQ(keeps(history, guarantees[which]), expected) << to_text(guarantees[which]);
        }
        EXPECT_EQ(keeps(history, guarantee::all),
                  check_causal(history, causal_level::convergence)->verdict == verdict::holds)
            << "all four together are causal convergence";
    }
    for (const std::size_t some : hold) {
        EXPECT_GT(some, histories / 100) << "or the test compares nothing";
        EXPECT_LT(some, histories * 99 / 100);
    }
}

TEST(session_checker, agrees_with_the_definitions_on_short_histories) {
    expect_as_defined(6, 2, 3'000);
    expect_as_defined(7, 3, 3'000);
}
TEST(session_checker, agrees_with_the_definitions_on_longer_histories) {
    expect_as_defined(9, 2, 1'000);
    expect_as_defined(11, 3, 1'000);
}

client_history any_history() {
    return register_history(register_steps(any_below, any_below(11)), 3);
}

TEST(session_checker, agrees_with_the_definitions) {
    expect_always([] {
        const client_history history = any_history();
        for (const guarantee which : guarantees) {
            RC_ASSERT(keeps(history, which) == by_definition(history, which));
        }
    });
}

TEST(session_checker, does_not_depend_on_the_names_of_processes_and_keys) {
    expect_always([] {
        const client_history history = any_history();
        client_history renamed = history;
        for (client_operation& each : renamed) {
            each.process = 50 - each.process;
            each.key = list({value(7), each.key});
        }
        for (const guarantee which : guarantees) {
            const check_outcome one = check(history, which);
            const check_outcome other = check(renamed, which);
            RC_ASSERT(one.kind == other.kind);
            RC_ASSERT(one.evidence == other.evidence);
        }
    });
}

/// For each guarantee: a history that breaks it, and the guarantees that this history keeps.
struct broken {
    guarantee which;
    client_history history;
    std::vector<guarantee> satisfied;
};
std::vector<broken> broken_guarantees() {
    history_writer own;
    own.write(0, "x", 1).read(0, "x", nothing);
    history_writer reads;
    reads.write(0, "x", 1).write(1, "x", 2).read(2, "x", 1).read(2, "x", 2).read(2, "x", 1);
    history_writer writes;
    writes.write(0, "x", 1).write(0, "x", 2).read(1, "x", 2).read(1, "x", 1);
    history_writer follow;
    follow.write(0, "x", 1).read(1, "x", 1).write(1, "x", 2).read(2, "x", 2).read(2, "x", 1);
    return {
        {guarantee::read_your_writes,
         own,
         {guarantee::monotonic_reads, guarantee::monotonic_writes, guarantee::writes_follow_reads}},
        {guarantee::monotonic_reads, reads, {guarantee::read_your_writes}},
        {guarantee::monotonic_writes,
         writes,
         {guarantee::read_your_writes, guarantee::monotonic_reads, guarantee::writes_follow_reads}},
        {guarantee::writes_follow_reads,
         follow,
         {guarantee::read_your_writes, guarantee::monotonic_reads, guarantee::monotonic_writes}}};
}

TEST(session_checker, distinguishes_the_guarantees) {
    for (const broken& each : broken_guarantees()) {
        EXPECT_EQ(check(each.history, each.which).kind, to_text(each.which));
        EXPECT_EQ(check(each.history, guarantee::all).kind, to_text(each.which));
        for (const guarantee satisfied : each.satisfied) {
            EXPECT_TRUE(keeps(each.history, satisfied))
                << to_text(each.which) << to_text(satisfied);
        }
    }
}

TEST(session_checker, blames_reads_that_are_not_monotonic_rather_than_the_writes) {
    history_writer history;
    history.write(0, "x", 1).write(1, "x", 2).read(2, "x", 1).read(2, "x", 2).read(2, "x", 1);
    EXPECT_EQ(check(history, guarantee::monotonic_writes).kind, "monotonic-reads");
}

TEST(session_checker, finds_a_violation_of_only_all_four_guarantees_together) {
    history_writer history;
    history.write(0, "x", 1).write(0, "y", 1).read(1, "y", 1).write(1, "z", 1);
    history.read(2, "z", 1).read(2, "x", nothing);
    for (const guarantee which : guarantees) {
        EXPECT_EQ(keeps(history, which), which != guarantee::all) << to_text(which);
    }
    EXPECT_EQ(check(history, guarantee::all).kind, "session");
}

TEST(session_checker, does_not_report_an_unanswered_write_as_lost) {
    history_writer history;
    history.write(0, "x", 1, response_kind::unknown).read(0, "x", nothing).read(0, "x", 1);
    EXPECT_TRUE(keeps(history, guarantee::all));
    history.read(0, "x", nothing);
    EXPECT_FALSE(keeps(history, guarantee::monotonic_reads));
}

TEST(session_checker, reports_only_certain_violations) {
    history_writer history;
    history.write(0, "x", 1).write(1, "x", 2).read(0, "x", 2).read(2, "x", 2).read(2, "x", 1);
    EXPECT_TRUE(keeps(history, guarantee::monotonic_reads)) << "2 may have come before 1";
    EXPECT_TRUE(keeps(history, guarantee::read_your_writes)) << "2 may have come after 1";
    EXPECT_FALSE(keeps(history, guarantee::all)) << "but not both";
}

TEST(session_checker, explains_a_read_that_misses_an_own_write) {
    history_writer history;
    history.write(3, "x", 1).read(3, "x", nothing);
    const check_outcome found = check(history, guarantee::read_your_writes);
    EXPECT_EQ(
        found.explanation,
        "`process 3 read x : ok null` (line 2) returned the initial value, although it knew of "
        "`process 3 write x 1 : ok` (line 1). line 1 comes before line 2, because process 3 "
        "did them in this order");
    EXPECT_EQ(found.evidence, (std::vector<std::size_t>{1, 0}));
}

TEST(session_checker, explains_reordered_writes) {
    history_writer history;
    history.write(0, "x", 1).write(0, "x", 2).read(1, "x", 2).read(1, "x", 1);
    EXPECT_EQ(check(history, guarantee::monotonic_writes).explanation,
              "`process 0 write x 2 : ok` (line 2) comes before `process 0 write x 1 : ok` (line "
              "1), because `process 1 read x : ok 1` (line 4) returned the value of the second "
              "when process 1 knew of both. However, line 1 comes before line 2, because process 0 "
              "did them in this order: a contradiction");
}

/// A client that reads from random replicas, or always from the same one if `stays`.
client_history roaming(std::size_t seed, bool stays) {
    constexpr std::size_t replicas = 3;
    dice roll(seed);
    std::array<std::vector<std::int64_t>, replicas> logs;  // each a prefix of the first
    history_writer writer;
    for (std::int64_t step = 1; step <= 300; ++step) {
        const std::size_t replica = 1 + roll(replicas - 1);
        if (roll.chance(25)) {
            logs[0].push_back(step);
            writer.write(0, "x", step);
        } else if (roll.chance(40)) {
            if (logs[replica].size() < logs[0].size()) {
                logs[replica].push_back(logs[0][logs[replica].size()]);
            }
        } else {
            const auto& log = logs[stays ? 1 : replica];
            writer.read(1, "x", log.empty() ? nothing : value(log.back()));
        }
    }
    return writer.done();
}

TEST(session_checker, accepts_a_sticky_client_and_rejects_one_that_switches_replicas) {
    std::size_t caught = 0;
    for (std::size_t seed = 0; seed < 20; ++seed) {
        EXPECT_TRUE(keeps(roaming(seed, true), guarantee::all));
        caught += keeps(roaming(seed, false), guarantee::monotonic_reads) ? 0U : 1U;
    }
    EXPECT_GE(caught, 18U);
}

TEST(session_checker, is_inconclusive_at_its_bounds) {
    for (const guarantee which : guarantees) {
        const auto found = check_sessions(roaming(1, true), which, {.steps_max = 150});
        EXPECT_EQ(found->verdict, verdict::inconclusive) << to_text(which);
    }
}

TEST(session_checker, refuses_a_value_written_twice) {
    history_writer history;
    history.write(0, "x", 1).write(1, "x", 1);
    const auto found = check_sessions(history, guarantee::all);
    ASSERT_FALSE(found);
    EXPECT_EQ(found.error().message.rfind("line 2: writes 1 again, after line 1", 0), 0U);
}

}  // namespace partita::session_test
