#pragma once

#include <map>
#include <string>
#include <vector>

#include "fault_points.hpp"

namespace partita::detail {

/// Something that a trial has shown of its system's state: the wording of a line of output, an
/// order of events, or progress towards an assertion.
struct trial_sign {
    std::uint64_t digest = 0;
    node_id node;      ///< may be empty
    duration time{0};  ///< virtual, of its first occurrence
};

/// The trials that have shown something rare, regardless of their faults.
class trial_pool {
   public:
    struct entry {
        shared_origin trial;
        trial_sign sign;  ///< with the time of the draft
        const std::uint64_t* sightings = nullptr;
        std::uint32_t turns = 0;
    };

    /// Counts the signs of a trial, and returns whether it is worth keeping. A trial of the pool
    /// repeats the signs of its origin, which does not make those less rare.
    [[nodiscard]] bool count(const trial_report&, bool is_of_pool);
    /// For the trial that was counted last. It replaces those that have shown a sign later.
    void keep(const shared_origin&);

    /// The index of an entry whose sign is rare, and has had few turns. Requires: there is one.
    [[nodiscard]] rc::Gen<std::size_t> due_entry() const;

    /// Whether some rare signs have had few turns, unless the system is just verbose.
    [[nodiscard]] bool has_few_fresh_entries() const;

    std::vector<entry> entries;
    std::map<std::uint64_t, std::uint64_t> sightings;  ///< in how many trials, by sign

   private:
    [[nodiscard]] std::uint64_t weight_of(const entry&) const;

    std::map<std::string, std::int64_t> best_scores_;
    std::vector<trial_sign> rare_;  // of the last trial
    std::uint64_t trials_ = 0;
};

/// The entry's trial after a few mutations, which aim at its sign. The arguments must outlive this.
[[nodiscard]] rc::Gen<trial_draft> mutation_of(const search_space&, const fault_points&,
                                               const trial_pool::entry&);

}  // namespace partita::detail
