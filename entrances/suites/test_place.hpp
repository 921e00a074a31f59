#pragma once

#include <string>

#include <partita/schedules/schedule.hpp>

namespace partita::engine {

/// Where in the project a test runs. Two suites with one runner can each have a test of the same
/// name, such as `smoke` in client/ and in server/, and only their places tell them apart.
struct test_place {
    std::string directory;  ///< in which it starts
    std::string program;    ///< empty unless the project has built it, and not Partita
    bool operator==(const test_place&) const = default;
};

/// Requires: the schedule is that of a test.
[[nodiscard]] test_place place_of(const schedule&);

/// Whether a stored failure belongs to another test of the same name. If its place no longer
/// exists, the test has only moved.
[[nodiscard]] bool is_of_other_suite(const schedule& stored, const schedule& present);

}  // namespace partita::engine
