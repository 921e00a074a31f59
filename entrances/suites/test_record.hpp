#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <engine/replaying/input_files.hpp>
#include <entrances/suites/test_search.hpp>

namespace partita::engine {

/// A failure, and where the user finds it.
struct kept_failure {
    test_failure found;
    std::string id{};    ///< in the corpus, as short as it can be
    std::string file{};  ///< has the schedule, if the corpus does not
    std::string page{};
};
PARTITA_MESSAGE(kept_failure, found, id, file, page)

/// The first two apply to a test, and the others to a whole group.
enum class search_kind : std::uint8_t { usual, without_body, orders, overlaps };
inline constexpr std::size_t search_kinds = 4;

/// The searches of one kind.
struct search_effort {
    std::uint64_t searches = 0;
    std::uint64_t trials = 0;
    duration time{0};
    bool is_saturated = false;  ///< see test_findings
    bool is_exhausted = false;  ///< the same
};
PARTITA_MESSAGE(search_effort, searches, trials, time, is_saturated, is_exhausted)

/// All that one command has learned about a test.
struct test_record {
    bool has_run = false;
    bool is_skipped = false;
    bool needs_search = false;  ///< to count as stable
    test_traits traits{};
    runner_report reported{};  ///< only of a whole group
    duration first_time{0};    ///< real, of its first run
    input_files stamps{};      ///< of the project's files that this has read
    std::array<search_effort, search_kinds> efforts{};
    duration opening_time{0};  ///< the part of the usual effort that first_round has given it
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
    [[nodiscard]] duration time() const;
    [[nodiscard]] const search_effort& effort(search_kind kind) const {
        return efforts.at(static_cast<std::size_t>(kind));
    }
    [[nodiscard]] bool has_leak() const;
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
PARTITA_MESSAGE(test_record, has_run, is_skipped, needs_search, traits, reported, first_time,
                stamps, efforts, opening_time, trials, inconclusive, delay_reached, kinds,
                shortfalls, fixed_failures, stale_ids, failures, excuses)

}  // namespace partita::engine
