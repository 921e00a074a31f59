#pragma once

#include <span>

#include <entrances/suites/test_search.hpp>

namespace partita::engine {

struct first_run_options {
    bool runs_once = false;  ///< neither other seeds nor the stored failures are tried
    std::span<const counterexample> stored{};
    const runner_report* whole = nullptr;  ///< of its group's command; null if it is not known yet
};
/// The first run of any entry of a suite, and the replays of its stored failures.
[[nodiscard]] test_findings first_run_of(const listed_test&, std::span<const listed_test> all,
                                         const suite_context&, const isolation_options&,
                                         const first_run_options&);

/// The test as its searches run it: after the tests that it needs.
[[nodiscard]] listed_test searched_form_of(const listed_test&, const test_traits&,
                                           std::span<const listed_test> all, const suite_context&);

}  // namespace partita::engine
