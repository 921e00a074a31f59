#include <gtest/gtest.h>

#include <partita/checkers/history_codec.hpp>
#include <partita/workloads/contracts.hpp>
#include <partita/workloads/final_reads.hpp>
#include <partita/workloads/table.hpp>

namespace partita::final_reads_test {

using namespace std::chrono_literals;

struct written_call {
    int process = 1;
    std::string function;
    std::string argument = "null";
    std::string result = "null";
    std::string outcome = "ok";
};

/// One call after the other.
client_history history_of(const std::vector<written_call>& calls) {
    std::string text;
    for (const written_call& each : calls) {
        const std::string start = R"({"process":)" + std::to_string(each.process) + R"(,"f":")" +
                                  each.function + R"(","type":")";
        text += start + R"(invoke","value":)" + each.argument + "}\n";
        text += start + each.outcome + R"(","value":)" + each.result + "}\n";
    }
    return parse_history(text, "").value();
}

bool is_lost(std::string_view workload, const std::vector<written_call>& earlier,
             const std::vector<written_call>& finals) {
    return workloads::find_workload(workload)
        ->lost_update(history_of(earlier), history_of(finals))
        .has_value();
}

std::vector<written_call> reading(const std::string& result) {
    return {{1, "read", "null", result}};
}

TEST(lost_update, a_register_may_end_with_the_last_write_of_any_client) {
    const std::vector<written_call> writes{{1, "write", "1"}, {1, "write", "2"}, {2, "write", "3"}};
    EXPECT_TRUE(is_lost("register", writes, reading("null")));
    EXPECT_TRUE(is_lost("register", writes, reading("1")));
    EXPECT_FALSE(is_lost("register", writes, reading("2")));
    EXPECT_FALSE(is_lost("register", writes, reading("3")));
}

TEST(lost_update, a_write_follows_what_its_client_has_found) {
    EXPECT_TRUE(is_lost("register",
                        {{1, "write", "1"}, {2, "read", "null", "1"}, {2, "write", "2"}},
                        reading("1")));
    EXPECT_TRUE(
        is_lost("register", {{1, "write", "1"}, {2, "cas", "[1,2]", "true"}}, reading("1")));
    EXPECT_FALSE(
        is_lost("register", {{1, "write", "1"}, {2, "cas", "[1,2]", "false"}}, reading("1")));
    // The other writer of that value may have come last.
    EXPECT_FALSE(is_lost("register",
                         {{1, "write", "1"}, {2, "cas", "[1,2]", "true"}, {3, "write", "1"}},
                         reading("1")));
}

TEST(lost_update, an_update_of_unknown_outcome_may_count_or_not) {
    const std::vector<written_call> writes{{1, "write", "1"}, {1, "write", "2", "2", "info"}};
    EXPECT_FALSE(is_lost("register", writes, reading("1")));
    EXPECT_FALSE(is_lost("register", writes, reading("2")));

    const std::vector<written_call> adds{{1, "add", "1"}, {1, "add", "2", "2", "info"}};
    EXPECT_FALSE(is_lost("set", adds, reading("[1]")));
    EXPECT_TRUE(is_lost("set", adds, reading("[2]")));
    EXPECT_FALSE(is_lost("counter", adds, reading("1")));
    EXPECT_FALSE(is_lost("counter", adds, reading("3")));
    EXPECT_TRUE(is_lost("counter", adds, reading("0")));
}

TEST(lost_update, a_key_is_empty_only_after_its_delete) {
    const std::vector<written_call> nothing{{1, "get"}};
    EXPECT_TRUE(is_lost("kv", {{1, "delete"}, {1, "put", "1"}}, nothing));
    EXPECT_FALSE(is_lost("kv", {{2, "delete"}, {1, "put", "1"}}, nothing));
    EXPECT_TRUE(is_lost("kv", {{1, "put", "1"}, {1, "delete"}}, {{1, "get", "null", "1"}}));
}

TEST(lost_update, a_list_has_each_acknowledged_append) {
    const std::string append = R"([["append",0,7]])";
    const auto read = [](const std::string& list) {
        return std::vector<written_call>{
            {1, "txn", R"([["r",0,null]])", R"([["r",0,)" + list + "]]"}};
    };
    EXPECT_TRUE(is_lost("list-append", {{1, "txn", append, append}}, read("null")));
    EXPECT_FALSE(is_lost("list-append", {{1, "txn", append, append}}, read("[7]")));
    EXPECT_FALSE(is_lost("list-append", {{1, "txn", append, append, "info"}}, read("[]")));
}

TEST(lost_update, a_dequeue_of_unknown_outcome_explains_one_element) {
    std::vector<written_call> calls{{1, "enqueue", "1"}, {2, "dequeue", "null", "null", "info"}};
    EXPECT_FALSE(is_lost("queue", calls, {{1, "dequeue"}}));
    calls.push_back({1, "enqueue", "2"});
    EXPECT_TRUE(is_lost("queue", calls, {{1, "dequeue"}}));
}

TEST(lost_update, a_lock_stays_held) {
    const std::vector<written_call> granted{{1, "acquire", "null", "true"}};
    EXPECT_TRUE(is_lost("lock", granted, granted));
    EXPECT_FALSE(is_lost("lock", granted, {{1, "acquire", "null", "false"}}));
    EXPECT_FALSE(is_lost("lock", {granted[0], {2, "release", "null", "null", "info"}}, granted));
}

TEST(difference_between, ignores_the_order_of_a_set) {
    const client_history one = history_of(reading("[1,2]"));
    EXPECT_FALSE(workloads::difference_between("a", one, "b", history_of(reading("[2,1]"))));
    EXPECT_EQ(workloads::difference_between("a", one, "b", history_of(reading("[1]"))),
              "the final `read` returned [1,2] on a, but [1] on b");
}

/// Each call takes no time, and they are one second apart.
verdict with_lease(duration lease, const std::vector<written_call>& calls) {
    std::vector<time_point> times;
    for (std::size_t index = 0; index < calls.size(); ++index)
        times.insert(times.end(), 2, time_point(1s * static_cast<int>(index)));
    client_history history = history_of(calls);
    workloads::add_expiries(history, lease, true, times);
    return workloads::checker_named("lock", "linearizable").check(history, {}).value().verdict;
}

TEST(add_expiries, a_second_holder_needs_the_end_of_the_lease) {
    const std::vector<written_call> calls{{1, "acquire", "null", "true"},
                                          {2, "acquire", "null", "false"},
                                          {2, "acquire", "null", "true"}};
    EXPECT_EQ(with_lease(500ms, calls), verdict::holds);
    EXPECT_EQ(with_lease(2s, calls), verdict::holds);
    EXPECT_EQ(with_lease(2'001ms, calls), verdict::violated);
}

TEST(add_expiries, a_lease_that_was_released_late_excuses_no_later_holder) {
    EXPECT_EQ(with_lease(1'500ms, {{1, "acquire", "null", "true"},
                                   {2, "acquire", "null", "false"},
                                   {1, "release", "null", "true"},
                                   {1, "acquire", "null", "true"},
                                   {2, "acquire", "null", "true"}}),
              verdict::violated);
}

TEST(overlapping_leases, an_old_acquire_of_unknown_outcome_excuses_nothing) {
    const std::vector times{time_point(0s),  time_point(0s),  time_point(20s), time_point(20s),
                            time_point(21s), time_point(21s), time_point(22s), time_point(22s)};
    std::vector<written_call> calls{{3, "acquire", "null", "null", "info"},
                                    {1, "acquire", "null", "true"},
                                    {2, "acquire", "null", "true"}};
    EXPECT_TRUE(workloads::overlapping_leases(history_of(calls), 10s, times));
    EXPECT_FALSE(workloads::overlapping_leases(history_of(calls), 1s, times));
    calls.insert(calls.end() - 1, {1, "release", "null", "true"});
    EXPECT_FALSE(workloads::overlapping_leases(history_of(calls), 10s, times));
}

TEST(eventual_counter, has_only_one_final_read) {
    for (const std::string last : {"5", "0"}) {
        client_history history =
            history_of({{1, "add", "5"}, {2, "read", "null", "0"}, {1, "read", "null", last}});
        workloads::drop_unsettled_reads(history, 0);
        EXPECT_EQ(workloads::checker_named("pn-counter", "eventual").check(history, {})->verdict,
                  last == "5" ? verdict::holds : verdict::violated);
    }
}

}  // namespace partita::final_reads_test
