#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <partita/schedules/search.hpp>
#include <partita/text/digest_table.hpp>

namespace partita::detail {

/// Leaves out sets of decisions that equal one already seen once alike nodes change names: of
/// "the commit to n2 is lost" and "the commit to n3 is lost" one is enough.
class symmetry_filter {
   public:
    /// The runner must outlive this. Of more names than `names_max` only the first count.
    symmetry_filter(const runner&, const std::vector<std::string>& alike);

    /// Waits count events in the undisturbed order, which depends on names: they cannot be renamed.
    [[nodiscard]] static bool applies_to(std::span<const decision> set) {
        return std::ranges::none_of(set, is_wait);
    }
    /// False: the set equals an earlier one.
    [[nodiscard]] bool is_new(std::span<const decision> set);
    /// Sets that equal a new one, to be tried all the same and compared with it: many of the first,
    /// then ever fewer.
    [[nodiscard]] std::vector<decision_set> samples_of(std::span<const decision> set);
    /// False: the trial ended otherwise than that of an equal set.
    [[nodiscard]] bool agrees(std::span<const decision> set, const trial_report&);

    /// Compares trials with those of renamed decisions, for each decision that the undisturbed
    /// trial offers. A text says which two differ: the nodes are not alike.
    [[nodiscard]] std::string difference(runner&, const schedule& base,
                                         const trial_report& undisturbed) const;

   private:
    static constexpr std::size_t names_max = 6;  // 720 permutations
    [[nodiscard]] const std::vector<std::uint64_t>& renamed(const decision&);
    [[nodiscard]] std::uint64_t key_of(std::span<const decision> set);

    const runner& words_;
    std::vector<std::string> names_;
    std::vector<name_map> renamings_;                   // the identity first
    digest_table<std::vector<std::uint64_t>> digests_;  // of a decision under each renaming
    digest_table<std::uint64_t> endings_;               // of the trials of sets; 0: not known yet
    std::uint64_t new_ = 0;
};

/// Says that the nodes are not alike, as the trial of that schedule showed.
[[nodiscard]] std::string difference_at(const schedule&);

}  // namespace partita::detail
