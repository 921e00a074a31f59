#pragma once

#include <chrono>
#include <string_view>

/// The parameters with which a single program is one test of a suite; see docs/programs/suites.md.
namespace partita {

inline constexpr std::string_view runner_parameter = "runner";
inline constexpr std::string_view test_parameter = "test";
inline constexpr std::string_view directory_parameter = "directory";
/// The text that the program writes when the body of its test begins.
inline constexpr std::string_view body_parameter = "body";
/// What the runner reads from /run/partita/test, if that is not the name of the test.
inline constexpr std::string_view selection_parameter = "selection";
/// How the other tests of the trial are related to its own; only a label.
inline constexpr std::string_view together_parameter = "together";
inline constexpr std::string_view work_time_parameter = "work-time";
/// With `off`, a sanitizer prints addresses in place of functions and lines.
inline constexpr std::string_view report_symbols_parameter = "report-symbols";
/// Every application of programs has this one, but only the search of a test varies it.
inline constexpr std::string_view date_parameter = "start-date";
/// The date on which the test was searched. It starts then, unless date_parameter is set.
inline constexpr std::string_view today_parameter = "today";

/// Every application of programs has the next two. A trial adds to this one itself.
inline constexpr std::string_view loop_sites_parameter = "loop-sites";
/// With `late`, a loop that may be finite gets a site only once it has outlasted the watchdog, so
/// the computer's speed does not change the trace.
inline constexpr std::string_view loop_search_parameter = "loop-search";

/// Of the first three checks in docs/programs/calls.md. The others belong to `exits` and
/// `recovers`.
inline constexpr std::string_view calls_property = "calls";
/// How many tests of the line `tests` are skipped without a fault. A trial without faults sets it.
inline constexpr std::string_view skipped_tests_parameter = "skipped-tests";

/// `partita test` keeps its builds in this directory of the project.
inline constexpr std::string_view suite_directory = ".partita";

/// The value of `recovers` that `partita test` gives a short test. It is no promise of the user.
inline constexpr std::chrono::minutes short_test_bound{2};

}  // namespace partita
