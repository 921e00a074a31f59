#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <partita/trials/application.hpp>
#include <partita/trials/live_trial.hpp>

namespace partita {

/// Parameters and bounds of a fault test.
struct fault_test_options {
    /// Application parameters: `{{"nodes", "3"}}`.
    std::map<std::string, std::string> parameters{};
    /// Maximum faults per trial, all of one class.
    std::uint32_t faults_max = 1;
    /// Maximum trials per class. Reaching it is reported.
    std::uint64_t trials_max = 10'000;
};

/// One class of faults as a test.
struct fault_test {
    std::string name;  ///< `undisturbed`, `omission`, `crash`, ...
    struct result {
        std::string wrong;  ///< failure message; empty if all trials passed
        std::string told;   ///< the number of trials, as text
        bool cut_short = false;
    };
    /// Takes the full name of the test case (`locks.has_one_holder/omission`), so that a failure
    /// message can include the command that replays it.
    std::function<result(const std::string& test)> run;
};

/// Returns an undisturbed test and one test per fault class. Each tries its fault at every message
/// or node event, with the sizes that `exhaust` tries. A restart also comes after 1 s, and with or
/// without its backlog. All faults except a crash end when the body settles or returns.
[[nodiscard]] std::vector<fault_test> fault_tests(std::function<void(live_trial&)> body,
                                                  application, const fault_test_options& = {});

}  // namespace partita

/// Defines a test that is repeated under every fault, with one test case per fault class
/// (`locks.has_one_holder/omission`). Use it at namespace scope of a file that includes
/// `<gtest/gtest.h>` and `<gtest/gtest-spi.h>`:
///
///     PARTITA_FAULT_TEST(locks, has_one_holder, lock_service()) {
///         const auto first = trial.take("n1 acquire a");
///         const auto second = trial.take("n2 acquire a");
///         EXPECT_FALSE(first == response::ok("granted") && second == response::ok("granted"));
///         if (!trial.is_disturbed()) { EXPECT_EQ(first, response::ok("granted")); }
///     }
///
/// Options may follow the application: `{.faults_max = 2}`. `trial` is a live_trial. A trial fails
/// if an assertion fails or a property of the application is violated. For each distinct failure,
/// the message shows the fewest faults that cause it, the history, and the command that replays it:
/// `PARTITA_WITH='crash n2 at ...' TEST --gtest_filter=.../undisturbed`.
#define PARTITA_FAULT_TEST(Suite, Name, ...)                                                       \
    namespace {                                                                                    \
    struct Suite##_##Name##_partita {                                                              \
        static void body(::partita::live_trial& trial);                                            \
        static void script(::partita::live_trial& trial) {                                         \
            ::testing::TestPartResultArray results;                                                \
            {                                                                                      \
                const ::testing::ScopedFakeTestPartResultReporter listening(                       \
                    ::testing::ScopedFakeTestPartResultReporter::INTERCEPT_ONLY_CURRENT_THREAD,    \
                    &results);                                                                     \
                body(trial);                                                                       \
            }                                                                                      \
            for (int index = 0; index < results.size(); ++index) {                                 \
                const auto& each = results.GetTestPartResult(index);                               \
                if (!each.failed()) continue;                                                      \
                const char* const file = each.file_name() == nullptr ? "" : each.file_name();      \
                throw ::partita::assertion_failed(                                                 \
                    std::string(file) + ":" + std::to_string(each.line_number()), each.message()); \
            }                                                                                      \
        }                                                                                          \
        class test : public ::testing::Test {                                                      \
           public:                                                                                 \
            explicit test(std::function<::partita::fault_test::result(const std::string&)> run)    \
                : run_(std::move(run)) {}                                                          \
            void TestBody() override {                                                             \
                const auto& here = *::testing::UnitTest::GetInstance()->current_test_info();       \
                const ::partita::fault_test::result result =                                       \
                    run_(std::string(here.test_suite_name()) + "." + here.name());                 \
                RecordProperty("trials", result.told);                                             \
                if (result.cut_short) std::printf("[ cut short] %s\n", result.told.c_str());       \
                if (!result.wrong.empty()) GTEST_FAIL() << result.wrong;                           \
            }                                                                                      \
                                                                                                   \
           private:                                                                                \
            std::function<::partita::fault_test::result(const std::string&)> run_;                 \
        };                                                                                         \
        [[maybe_unused]] static inline const bool registered = [] {                                \
            for (const ::partita::fault_test& each :                                               \
                 ::partita::fault_tests(script, __VA_ARGS__)) {                                    \
                ::testing::RegisterTest(                                                           \
                    #Suite, (#Name "/" + each.name).c_str(), nullptr, nullptr, __FILE__, __LINE__, \
                    [run = each.run]() -> ::testing::Test* { return new test(run); });             \
            }                                                                                      \
            return true;                                                                           \
        }();                                                                                       \
    };                                                                                             \
    }                                                                                              \
    void Suite##_##Name##_partita::body([[maybe_unused]] ::partita::live_trial& trial)
