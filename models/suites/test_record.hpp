#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <models/replaying/input_files.hpp>
#include <models/suites/test_search.hpp>

namespace partita::engine {

/// A failure, and where the user finds it.
struct kept_failure {
    test_failure found;
    std::string id{};    ///< in the corpus, as short as it can be
    std::string file{};  ///< has the schedule, if the corpus does not
    std::string page{};
};
PARTITA_MESSAGE(kept_failure, found, id, file, page)

/// The searches of a test with its body, or those without.
struct search_effort {
    std::uint64_t searches = 0;
    duration time{0};
    bool is_exhausted = false;
};
PARTITA_MESSAGE(search_effort, searches, time, is_exhausted)

/// All that one command has learned about a test.
struct test_record {
    bool has_run = false;
    bool is_skipped = false;
    bool needs_search = false;  ///< to count as stable
    std::uint64_t wakeups = 0;
    duration virtual_time{0};
    duration first_time{0};  ///< real, of its first run
    input_files stamps{};    ///< of the project's files that this has read
    std::array<search_effort, 2> efforts{};
    std::uint64_t trials = 0;
    std::uint64_t inconclusive = 0;
    duration delay_reached{0};
    std::vector<std::string> kinds{};
    std::set<std::string> shortfalls{};       ///< of its searches
    std::vector<violation> fixed_failures{};  ///< that were stored, and whose replays hold
    std::vector<std::string> stale_ids{};
    std::vector<kept_failure> failures{};  ///< the worst first, and one for each cause
    excuse_counts excuses{};

    [[nodiscard]] test_status status() const;
    [[nodiscard]] duration time() const { return first_time + efforts[0].time + efforts[1].time; }
    /// Whether a stored failure no longer occurs, in its replay or with any other delay.
    [[nodiscard]] bool is_fixed() const;
    /// What it means for the verdict of the suite.
    [[nodiscard]] search_facts facts() const;
    /// Adds all but the failures.
    void count(const test_findings&);
    /// Whether the failure is new, or needs less delay than the one with its cause.
    [[nodiscard]] bool is_news(const test_failure&) const;
    void add(kept_failure);
};
PARTITA_MESSAGE(test_record, has_run, is_skipped, needs_search, wakeups, virtual_time, first_time,
                stamps, efforts, trials, inconclusive, delay_reached, kinds, shortfalls,
                fixed_failures, stale_ids, failures, excuses)

}  // namespace partita::engine
