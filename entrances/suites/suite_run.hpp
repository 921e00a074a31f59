#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <entrances/suites/progress_file.hpp>

namespace partita::engine {

struct suite_limits {
    std::uint64_t seed = 0;  ///< unless an interrupted run continues with its own
    std::optional<std::chrono::nanoseconds> budget{};
    std::optional<std::uint64_t> trials_max{};  ///< of each test
    bool runs_once = false;
    bool keeps_going = false;
    bool saves = true;
    isolation_options isolation{};
    /// All else that the results depend on, apart from the tests and the files that they read.
    std::string identity{};
};

/// Without a budget or a bound of trials, the searches have this long after the first round.
inline constexpr std::chrono::minutes suite_search_time_usual{3};

struct suite_results {
    test_suite suite;
    suite_progress progress;
    bool has_resumed = false;
    bool is_interrupted = false;
};

/// All functions are required.
struct suite_listener {
    std::function<void(const suite_results&)> on_start;
    /// Several times per second, with the time that has been taken from the budget.
    std::function<void(const suite_results&, duration)> on_wait;
    std::function<void(const listed_test&, const test_record&)> on_record;
    /// Before the first search of an executable, in the process that all searches are forked from.
    std::function<void(const std::string&)> prepare_executable;
};

/// Runs each group and each test once, and then searches them. Returns partial results after a
/// signal. Requires: an `interruptions` object exists.
[[nodiscard]] suite_results run_suite(const suite_context&, test_suite, const suite_limits&,
                                      const suite_listener&);

/// Whether any test has had a fault or a failure.
[[nodiscard]] bool has_had_faults(const suite_results&);

[[nodiscard]] search_facts facts_of(const suite_results&, bool has_named_kinds);

}  // namespace partita::engine
