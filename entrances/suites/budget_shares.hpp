#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <entrances/suites/test_record.hpp>

namespace partita::engine {

/// Of the first search of a test, including its first run and a survey; see first_round.
inline constexpr std::uint64_t opening_trials = 32;

/// One search of a test.
struct test_turn {
    std::size_t test = 0;
    search_kind kind = search_kind::usual;
    duration time{0};
    std::uint64_t trials_max = 0;
    std::size_t jobs = 1;
};

/// Divides the time of a command among its tests. Each gets a share by the number of times that its
/// threads have woken each other, until it has failed or is exhausted. The orders and the overlaps
/// of a group get shares by its tests.
class budget_shares {
   public:
    struct settings {
        std::size_t jobs = 1;
        bool keeps_going = false;
        std::uint64_t trials_max = UINT64_MAX;  ///< of each search_effort
        /// The first search of each test is an opening, so its trials do not depend on its speed.
        bool has_openings = false;
    };

    /// Both lists must outlive this. Requires: all tests have run once.
    budget_shares(const std::vector<listed_test>&, const std::vector<test_record>&, settings);

    /// Returns nothing if each test that needs time is being searched.
    [[nodiscard]] std::optional<test_turn> take(duration time_left);
    /// Call when the record of the test has the results of its turn.
    void give_back(const test_turn&);

   private:
    using entry = std::pair<std::size_t, search_kind>;

    [[nodiscard]] const search_effort& effort_of(entry) const;
    [[nodiscard]] bool needs_time(entry) const;
    [[nodiscard]] double weight_of(entry) const;
    [[nodiscard]] double seconds_min_of(entry) const;
    void enqueue(entry);
    void leave(entry, double seconds);

    const std::vector<listed_test>& tests_;
    const std::vector<test_record>& records_;
    settings settings_;
    std::map<const test_group*, double> group_weights_;  // the sums over their tests
    std::set<std::pair<double, entry>>
        waiting_;  // those with the least time for their weight first
    // Of all that wait or are being searched.
    std::map<entry, double> weights_by_entry_;
    double weights_ = 0;
    double seconds_ = 0;
    std::map<entry, double> taken_;  // with the seconds that each had before
    double survey_seconds_ = 0.5;    // an estimate, which grows if it was too small
};

}  // namespace partita::engine
