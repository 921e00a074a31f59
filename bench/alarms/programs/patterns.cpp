// Sound tests that depend on time, or on the death of a child. Their timeouts are generous.
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <future>
#include <thread>

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

/// Takes a few nanoseconds a round, and makes no system call.
std::uint64_t compute(std::uint64_t rounds) {
    constexpr std::uint64_t odd_factor = 0x9e37'79b9'7f4a'7c15;
    std::uint64_t state = 1;
    for (std::uint64_t round = 0; round < rounds; ++round)
        state = (state ^ (state >> 29)) * odd_factor;
    return state;
}

TEST(watchdog, thread_sees_heartbeats) {
    std::atomic<steady_clock::time_point> heartbeat = steady_clock::now();
    const std::jthread watchdog([&](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            EXPECT_LT(steady_clock::now() - heartbeat.load(), 1s);
            std::this_thread::sleep_for(100ms);
        }
    });
    for (int step = 0; step < 20; ++step) {
        std::this_thread::sleep_for(20ms);
        heartbeat = steady_clock::now();
    }
}

TEST(watchdog, alarm_does_not_ring) {
    alarm(5);
    std::thread([] { std::this_thread::sleep_for(50ms); }).join();
    alarm(0);
}

TEST(watchdog, child_exits_in_time) {
    const pid_t child = fork();
    if (child == 0) _exit(0);
    const auto deadline = steady_clock::now() + 5s;
    while (waitpid(child, nullptr, WNOHANG) == 0) {
        ASSERT_LT(steady_clock::now(), deadline);
        std::this_thread::sleep_for(10ms);
    }
}

TEST(computation, ends_before_a_timeout) {
    auto result = std::async(std::launch::async, compute, 600'000'000);
    ASSERT_EQ(result.wait_for(30s), std::future_status::ready);
    EXPECT_NE(result.get(), 0U);
}

TEST(computation, runs_next_to_a_ticker) {
    const std::jthread ticker([](const std::stop_token& stop) {
        while (!stop.stop_requested()) std::this_thread::sleep_for(100ms);
    });
    EXPECT_NE(compute(600'000'000), 0U);
}

TEST(computation, reads_the_clock_between_steps) {
    const auto start = steady_clock::now();
    for (int step = 0; step < 50'000; ++step) ASSERT_LT(steady_clock::now() - start, 1s);
}

TEST(computation, spins_until_a_deadline) {
    const auto start = steady_clock::now();
    const std::jthread sleeper([] { std::this_thread::sleep_for(5ms); });
    while (steady_clock::now() - start < 20ms) continue;
    EXPECT_LT(steady_clock::now() - start, 2s);
}

TEST(death, by_exit) { EXPECT_EXIT(_exit(3), testing::ExitedWithCode(3), ""); }

TEST(death, by_kill) { EXPECT_EXIT((void)raise(SIGKILL), testing::KilledBySignal(SIGKILL), ""); }

TEST(death, by_abort) { EXPECT_DEATH(std::abort(), ""); }

}  // namespace
