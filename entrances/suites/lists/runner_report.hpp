#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <entrances/suites/lists/listed_test.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/trials/run.hpp>

namespace partita::engine {

/// What a runner has printed about its tests in one trial.
struct runner_report {
    std::vector<std::string> names{};  ///< each once, in the order of their first lines
    // A test that is repeated is only in the first of these sets that it belongs to.
    std::set<std::string> failed{};
    std::set<std::string> passed{};
    std::set<std::string> skipped{};
    std::set<std::string> paused{};  ///< see test_event
};
PARTITA_MESSAGE(runner_report, names, failed, passed, skipped, paused)

/// `has_passed` is true of the whole program. If it is false, a test without an end has failed.
[[nodiscard]] runner_report report_of_events(const std::vector<reported_test>&, bool has_passed);
/// Empty without a reader.
[[nodiscard]] runner_report report_of_trial(report_reader, const outcome&);

}  // namespace partita::engine
