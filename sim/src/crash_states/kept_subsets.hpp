#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include <partita/sim/crash_states.hpp>

#include "../disk/durable_disk.hpp"
#include "tree_digest.hpp"

/// Chooses which unsynced changes a power loss keeps. What follows from a choice is left to the
/// durable_disk.
namespace partita {

/// A position is the number of a change, followed by that of a sector in this many bits.
inline constexpr unsigned sector_bits = 24;

[[nodiscard]] constexpr std::uint64_t position_of(change_number change, std::uint64_t sector) {
    return change << sector_bits | sector;
}
[[nodiscard]] constexpr kept_range whole_change(change_number change) {
    return {position_of(change, 0), position_of(change + 1, 0) - 1};
}
[[nodiscard]] kept_selection with_range(kept_selection, kept_range);

/// The arguments must outlive the results.
[[nodiscard]] durable_disk::kept_sectors sectors_kept_by(const kept_selection&, change_number);
[[nodiscard]] durable_disk::keeper keeper_of(const loss_choice&);

[[nodiscard]] tree_digest digest_after_loss(durable_disk, const loss_choice&, tree_digester&);

/// An unsynced change, in the parts that are kept or lost as a whole.
struct divided_change {
    change_number number = 0;
    inode_number file = 0;    ///< 0: it changes a name
    bool overwrites = false;  ///< durable data
    /// Ascending. Sectors that the change leaves as they were are in no part.
    std::vector<kept_range> parts{};
};

/// Divides each unsynced change of one disk once.
class change_divider {
   public:
    /// All present ones, oldest first. They are valid until the next call, which must pass a later
    /// state of the disk. Requires: it has no expected changes.
    [[nodiscard]] std::vector<const divided_change*> changes_of(const durable_disk&);

   private:
    /// A file after the last of its changes that has been divided.
    struct file_version {
        sparse_content content;
        /// After a change of the size or a hole, the sectors that have been written since.
        std::optional<std::set<std::uint64_t>> rewritten{};
    };

    [[nodiscard]] divided_change divide(const content_change&, const durable_disk&);

    std::map<change_number, divided_change> changes_;
    std::map<inode_number, file_version> files_;
};

/// A selection, and what it leaves.
struct tried_subset {
    kept_selection selection;
    tree_digest digest;
    state_rank rank = state_rank::other;
};

struct subset_search {
    std::span<const divided_change* const> changes;
    /// Returns nothing if the search must stop.
    std::function<std::optional<tree_digest>(const kept_selection&)> evaluate;
    bool is_ordered = false;  ///< the rules are those of ext4
};

/// Returns a selection for each state, or nothing if there are more than `states_max`.
[[nodiscard]] std::optional<std::vector<tried_subset>> all_subsets(const subset_search&,
                                                                   std::uint64_t states_max);
/// Returns a few selections for each change after `last_old`: the usual ways to lose and tear it.
[[nodiscard]] std::vector<tried_subset> subset_patterns(const subset_search&,
                                                        change_number last_old);

}  // namespace partita
