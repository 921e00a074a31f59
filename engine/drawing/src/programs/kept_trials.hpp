#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "program_points.hpp"

namespace partita::detail {

/// In the order of how much they say about the state of a program.
enum class sign_sort : std::uint8_t {
    fault_point,  ///< a class of site
    wording,      ///< of a line of output
    condition     ///< a `sometimes` that was true, or a score of an assertion
};

/// Something that a trial has shown of the state of its programs.
struct trial_sign {
    std::uint64_t digest = 0;  ///< never 0
    sign_sort sort = sign_sort::fault_point;
    duration time{0};  ///< of its first occurrence
};

/// Tells the signs of a trial that are new to the search from the others.
class sign_log {
   public:
    struct signs {
        std::vector<trial_sign> all;
        std::vector<trial_sign> news;
    };
    /// Without those of fault points, which the inventory knows.
    [[nodiscard]] signs read(const trial_report&);

    /// Returns those of the signs that no earlier call has had. Call it for each trial on which a
    /// search can build: the first trial with a sign may have shown it too late, or have failed.
    [[nodiscard]] std::vector<trial_sign> claim(std::span<const trial_sign>);

    std::set<std::uint64_t> digests;  ///< of all signs so far

   private:
    std::set<std::uint64_t> unclaimed_;
    std::map<std::string, std::int64_t> best_scores_;
};

/// The trials that have reached something rare. A bug that needs several faults in order is found
/// by extending them, one stage after the other. The output depends only on the sequence of calls.
class kept_trials {
   public:
    struct entry {
        /// Of the trials with the sign, the one that leaves most of its workload after it.
        shared_trial trial{};
        std::size_t faults = 0;  ///< of that trial
        std::size_t room = 0;    ///< its candidate::free_times after the sign
        trial_sign sign{};
        duration first_news{0};
        std::uint32_t extensions = 0;
        std::uint32_t improvements = 0;  ///< how often it has got much more room
        std::uint32_t sightings = 0;     ///< by trials that are no extensions
        bool is_surpassed = false;       ///< a later entry has its sign too
        bool is_cleared = false;  ///< an extension has ended all faults of the trial at the sign
        /// The fault that led to the sign might do so at a site after this time too. That is the
        /// time of the preceding sign, or of the last site that an extension has tried.
        duration earlier_sites_after{0};
        /// The rules, by their names, and the classes of site that its extensions have had.
        std::set<std::pair<std::string_view, std::uint64_t>> used{};
    };

    struct candidate {
        shared_trial trial;
        std::size_t faults = 0;
        /// When its workload advanced with no faulty node, so that any fault could begin. Sorted.
        std::span<const duration> free_times;
        /// Only those after which a fault can be added.
        std::span<const trial_sign> signs;
        std::span<const trial_sign> news;
        bool is_extension = false;
        std::uint32_t extensions = 0;  ///< in earlier searches
    };
    /// Call for each trial that holds. Keeps it if it has news.
    void learn(const candidate&);

    [[nodiscard]] const std::vector<entry>& all() const { return entries_; }
    /// From 0 to 100: how urgent extensions are. That is high after a new wording or condition,
    /// unless many trials have had one, which then says little.
    [[nodiscard]] std::uint32_t urgency_percent() const;
    /// Prefers strong signs, rare ones, and those with few extensions. Requires: all() has one.
    [[nodiscard]] entry& take_turn(random_source&);

   private:
    void add(entry);

    std::vector<entry> entries_;
    std::map<sign_sort, std::uint64_t> roots_;  // entries so far that no extension has found
};

}  // namespace partita::detail
