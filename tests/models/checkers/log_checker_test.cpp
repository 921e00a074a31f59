#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include <client_histories.hpp>
#include <partita/checkers/logs.hpp>

namespace partita::log_checker_test {

using namespace test;

class log_writer : public history_writer {
   public:
    log_writer& append(std::int64_t process, std::int64_t message, std::int64_t offset,
                       response_kind outcome = response_kind::ok) {
        add(process, "append", nothing, value(message), value(offset), outcome);
        return *this;
    }
    /// Each entry is an offset and a message.
    log_writer& read(std::int64_t start,
                     const std::vector<std::pair<std::int64_t, std::int64_t>>& entries) {
        history_values items;
        items.reserve(entries.size());
        for (const auto& [offset, message] : entries)
            items.push_back({history_values{value(offset), value(message)}});
        add(0, "read", nothing, value(start), {std::move(items)});
        return *this;
    }
    /// Empty if the history holds.
    [[nodiscard]] std::string kind(const log_rules& rules = {}) const {
        return check_log(*this, rules).value().kind;
    }
};

TEST(LogChecker, OffsetsMayHaveGapsAndEarlierReadsMayBeStale) {
    EXPECT_EQ(log_writer()
                  .append(1, 7, 2)
                  .append(2, 8, 5)
                  .read(0, {})
                  .read(0, {{2, 7}})
                  .read(0, {{2, 7}, {5, 8}})
                  .read(3, {{5, 8}})
                  .kind(),
              "");
}

TEST(LogChecker, NamesEachAnomaly) {
    EXPECT_EQ(log_writer().append(1, 7, 0).append(2, 8, 0).kind(), "inconsistent offsets");
    EXPECT_EQ(log_writer().read(0, {{0, 7}}).kind(), "unexpected message");
    EXPECT_EQ(log_writer().append(1, 7, 0, response_kind::fail).read(0, {{0, 7}}).kind(),
              "unexpected message");
    EXPECT_EQ(log_writer().append(1, 7, 1).append(1, 8, 0).kind(), "nonmonotonic send");
    EXPECT_EQ(log_writer().append(1, 7, 1).append(2, 8, 0).kind(), "nonmonotonic send");
    EXPECT_EQ(log_writer().append(1, 7, 0).read(1, {{0, 7}}).kind(), "nonmonotonic poll");
    EXPECT_EQ(log_writer()
                  .append(1, 7, 0)
                  .append(1, 8, 1)
                  .read(0, {{1, 8}})
                  .read(0, {{0, 7}, {1, 8}})
                  .kind(),
              "lost write");
}

TEST(LogChecker, TheLastReadMustHaveAllThatWasAcknowledged) {
    const log_writer lost = log_writer().append(1, 7, 0).read(0, {{0, 7}}).read(0, {});
    EXPECT_EQ(lost.kind(), "lost write");
    EXPECT_EQ(lost.kind({.has_final_reads = false}), "");
    EXPECT_EQ(log_writer().read(0, {}).append(1, 7, 0).kind(), "never read");
    EXPECT_EQ(log_writer().append(1, 7, 0, response_kind::unknown).read(0, {}).kind(), "");
}

TEST(LogChecker, AStaleReadIsNoFinalOneIfALaterReadFails) {
    log_writer history = log_writer().append(1, 7, 0).read(0, {});
    history.add(0, "read", nothing, value(0), nothing, response_kind::fail);
    EXPECT_EQ(history.kind(), "never read");
}

TEST(LogChecker, OnlyAtLeastOnceAllowsDuplicates) {
    const log_writer twice = log_writer().append(1, 7, 1).read(0, {{0, 7}, {1, 7}});
    EXPECT_EQ(twice.kind(), "duplicate message");
    EXPECT_EQ(twice.kind({.allows_duplicates = true}), "");
}

}  // namespace partita::log_checker_test
