#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <partita/schedules/schedule.hpp>

/// What a random search leaves for later ones. It has only names, digests of words and schedules,
/// so it keeps its meaning when the system under test is built again.
namespace partita {

/// A trial that later searches run again, to find the fault points that only it shows, or to extend
/// it.
struct remembered_trial {
    /// Without the lines and parameters that all trials of its search have.
    partita::schedule schedule;
    std::uint64_t sign = 0;  ///< the rare one for which it was kept; 0 if it was not kept
    std::uint32_t extensions = 0;
    bool is_spent = false;  ///< a search has run it again, and has no more use for it
    bool operator==(const remembered_trial&) const = default;
};

struct search_memory {
    std::uint64_t trials = 0;  ///< of the longest line of searches that continued each other
    /// The turns that each fault point has had, or 0 if it was only seen, by its fault, its sort
    /// of site and its name, with a tab between them.
    std::map<std::string, std::uint32_t> tried_points{};
    /// The digests of the wordings and conditions that trials have shown, sorted.
    std::vector<std::uint64_t> signs{};
    std::map<std::uint64_t, remembered_trial> origins{};  ///< by a digest of the schedule

    /// Commutative, associative and idempotent, so shards can be merged in any order.
    void merge(const search_memory&);
    /// The least memory that gives this one when it is merged into `start`.
    [[nodiscard]] search_memory changes_since(const search_memory& start) const;
    /// Forgets the origins that are spent. A merge could bring them back after this.
    void drop_spent();
    bool operator==(const search_memory&) const = default;
};

/// By a text that names the system, its given lines and the faults of its searches.
using search_memories = std::map<std::string, search_memory>;

void merge(search_memories& total, const search_memories& added);

}  // namespace partita
