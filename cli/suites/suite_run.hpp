#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include <cli/suites/progress_file.hpp>

namespace partita::cli {

struct suite_arguments {
    suite_options suite;
    std::optional<std::uint64_t> seed;
    std::optional<std::chrono::nanoseconds> budget;
    bool runs_once = false;
    bool keeps_going = false;
    bool no_save = false;
    worker_options workers;
    std::string corpus;
    std::string progress;
    std::optional<std::string> junit;
    bool json = false;
};

/// Without --budget, the searches have this long after the first runs.
inline constexpr std::chrono::minutes suite_search_time_usual{3};

struct suite_results {
    /// A group that fails only as a whole is added to the tests, and has a record.
    test_suite suite;
    suite_progress progress;
    bool has_resumed = false;
    bool is_interrupted = false;
};

/// Runs each test once, and then searches them. Returns partial results after a signal.
[[nodiscard]] suite_results run_suite(const session&, const suite_arguments&, test_suite);

}  // namespace partita::cli
