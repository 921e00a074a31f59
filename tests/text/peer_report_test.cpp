#include "../../bench/peer_report.hpp"

#include <gtest/gtest.h>

namespace partita::bench {
namespace {

TEST(peer_report, a_skipped_benchmark_has_a_reason_and_no_figures) {
    const auto rows = read_peer_report(R"({"benchmarks": [
        {"name": "orders/participants:3/iterations:1/manual_time", "error_occurred": true,
         "error_message": "it is not in PATH, or it failed"},
        {"name": "walks/manual_time_stddev", "aggregate_name": "stddev", "items_per_second": 3},
        {"name": "walks/manual_time", "items_per_second": 1.25e+03, "bytes_per_actor": 64}]})",
                                       "peer");
    ASSERT_TRUE(rows) << rows.error().message;
    ASSERT_EQ(rows->size(), 2U);
    EXPECT_EQ(rows->front().name, "orders/participants:3");
    EXPECT_EQ(rows->front().skip_reason, "it is not in PATH, or it failed");
    EXPECT_FALSE(rows->front().items_per_second);
    EXPECT_EQ(rows->back().name, "walks");
    EXPECT_EQ(rows->back().items_per_second, 1250);
    EXPECT_EQ(rows->back().bytes_per_actor, 64);
}

TEST(peer_report, a_peer_that_died_is_an_error) {
    EXPECT_FALSE(read_peer_report(R"({"benchmarks": [)", "peer"));
}

}  // namespace
}  // namespace partita::bench
