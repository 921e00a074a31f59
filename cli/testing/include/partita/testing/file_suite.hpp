#pragma once

#include <functional>
#include <string>
#include <vector>

namespace partita {

/// A test that runs one file.
struct file_test {
    std::string name;  ///< test name derived from the file name
    std::string file;
    /// Runs the file in a worker process. Returns the failure message; empty on success.
    std::function<std::string()> run;
};

}  // namespace partita

/// Registers a GoogleTest test for each file_test. Used by PARTITA_REGRESSION_SUITE and
/// PARTITA_SCENARIO_SUITE.
#define PARTITA_FILE_SUITE(Suite, ...)                                                             \
    namespace {                                                                                    \
    class Suite##_partita_file : public ::testing::Test {                                          \
       public:                                                                                     \
        explicit Suite##_partita_file(std::function<std::string()> run) : run_(std::move(run)) {}  \
        void TestBody() override {                                                                 \
            if (const std::string message = run_(); !message.empty()) GTEST_FAIL() << message;     \
        }                                                                                          \
                                                                                                   \
       private:                                                                                    \
        std::function<std::string()> run_;                                                         \
    };                                                                                             \
    [[maybe_unused]] const bool Suite##_partita_registered = [] {                                  \
        for (const ::partita::file_test& each : __VA_ARGS__) {                                     \
            ::testing::RegisterTest(                                                               \
                #Suite, each.name.c_str(), nullptr, nullptr, each.file.c_str(), 1,                 \
                [run = each.run]() -> ::testing::Test* { return new Suite##_partita_file(run); }); \
        }                                                                                          \
        return true;                                                                               \
    }();                                                                                           \
    }
