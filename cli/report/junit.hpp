#pragma once

#include <string>
#include <vector>

namespace partita::cli {

/// One counterexample or test as a test case of a JUnit report.
struct junit_case {
    enum class result { passed, failed, skipped };
    std::string name;
    std::string application;
    result outcome = result::passed;
    std::string message;  ///< why it failed or was skipped
    std::string details;
    double seconds = 0;
    std::string output{};  ///< for any outcome
};

/// Returns a JUnit report, which is always well-formed XML 1.0. Control characters and invalid
/// UTF-8 become U+FFFD.
[[nodiscard]] std::string junit_report(const std::vector<junit_case>&,
                                       const std::string& suite_name = "partita regress");

}  // namespace partita::cli
