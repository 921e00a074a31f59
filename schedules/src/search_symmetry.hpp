#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <partita/schedules/search.hpp>
#include <partita/text/digest_table.hpp>

namespace partita::detail {

/// Skips decision sets that equal an earlier one under a permutation of symmetric nodes. For
/// example, it tries only one of "drop the commit to n2" and "drop the commit to n3".
class symmetry_filter {
   public:
    /// The runner must outlive this. Only the first `alike_max` nodes are used.
    symmetry_filter(const runner&, const std::vector<std::string>& nodes);

    /// Waits count events in the undisturbed order, which depends on names: they cannot be renamed.
    [[nodiscard]] static bool applies_to(std::span<const decision> set) {
        return std::ranges::none_of(set, is_wait);
    }
    /// False: the set equals an earlier one.
    [[nodiscard]] bool is_new(std::span<const decision> set);
    /// Returns permutations of a new set to run as a symmetry check, at a decreasing rate.
    [[nodiscard]] std::vector<decision_set> samples_of(std::span<const decision> set);
    /// Returns false if the outcome differs from that of an equivalent set.
    [[nodiscard]] bool agrees(std::span<const decision> set, const trial_report&);

    /// Compares the trial of each offer of `baseline` with that of its renamed form. Returns a
    /// description of the first asymmetry, or an empty string.
    [[nodiscard]] std::string difference(runner&, const schedule& base,
                                         const trial_report& baseline) const;

   private:
    [[nodiscard]] const std::vector<std::uint64_t>& renamed(const decision&);
    [[nodiscard]] std::uint64_t key_of(std::span<const decision> set);

    const runner& runner_;
    std::vector<std::string> names_;
    std::vector<name_map> renamings_;                   // the identity first
    digest_table<std::vector<std::uint64_t>> digests_;  // of a decision under each renaming
    digest_table<std::uint64_t> verdicts_;              // of the trials of sets; 0: not known yet
    std::uint64_t new_sets_ = 0;
};

/// Formats the asymmetry that the schedule revealed.
[[nodiscard]] std::string asymmetry_message(const schedule&);

}  // namespace partita::detail
