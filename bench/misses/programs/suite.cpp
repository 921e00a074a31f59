// The tests of the batch program, and some that have one thread.
#include <gtest/gtest.h>
#include <sys/random.h>
#include <unistd.h>

#include <cstdint>
#include <ctime>
#include <string>

extern "C" {
#include "batch.h"
#include "bug.h"
}

namespace {

std::string currency = "EUR";

std::string format_id(std::uint8_t id) {
    constexpr int rare_ids = 4;
    return id < rare_ids && has_bug("rare-id") ? "" : std::to_string(id);
}

TEST(jobs, all_are_counted) { EXPECT_STREQ(run_jobs(), ""); }

TEST(charges, an_order_is_charged_once) { EXPECT_STREQ(charge_order(), ""); }

TEST(helper, reads_its_input) { EXPECT_STREQ(run_helper(), ""); }

TEST(receipts, the_currency_can_change) {
    currency = "USD";
    EXPECT_EQ(currency, "USD");
    if (!has_bug("setting-not-restored")) currency = "EUR";
}

TEST(receipts, the_currency_has_a_default) { EXPECT_EQ(currency, "EUR") << "the default is lost"; }

TEST(receipts, each_has_an_id) {
    std::uint8_t id = 0;
    ASSERT_EQ(getrandom(&id, sizeof id, 0), 1);
    EXPECT_NE(format_id(id), "") << "the id is empty";
}

TEST(receipts, each_has_its_time) {
    const std::time_t start = std::time(nullptr);
    usleep(1000);
    const std::time_t receipt_time = std::time(nullptr);
    EXPECT_TRUE(has_bug("same-second") ? receipt_time == start : receipt_time >= start)
        << "the second has changed";
}

}  // namespace
