// The tests of the batch program, and some that have one thread.
#include <gtest/gtest.h>
#include <sys/random.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <string>
#include <thread>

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

TEST(accounts, none_is_DISABLED_by_mistake) {
    EXPECT_FALSE(has_bug("disabled-in-name")) << "the account is disabled";
}

TEST(accounts, the_import_has_ended) {
    constexpr std::chrono::milliseconds usually_enough(10);
    std::atomic<bool> has_ended = false;
    std::thread worker([&] { has_ended = true; });
    std::this_thread::sleep_for(usually_enough);
    if (!has_bug("sleep-instead-of-wait")) worker.join();
    EXPECT_TRUE(has_ended) << "the import is still running";
    if (worker.joinable()) worker.join();
}

TEST(accounts, a_session_lasts) {
    using namespace std::chrono_literals;
    const auto expiry = std::chrono::steady_clock::now() + (has_bug("late-timer") ? 3ms : 1h);
    std::this_thread::sleep_for(1ms);
    EXPECT_LT(std::chrono::steady_clock::now(), expiry) << "the session has expired";
}

}  // namespace
