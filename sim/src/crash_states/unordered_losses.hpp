#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "kept_subsets.hpp"

/// The power losses that `keep` alone does not describe: an expected change is lost, a size arrives
/// without its data, or data without its size.
namespace partita {

struct tried_loss {
    loss_choice choice;
    tree_digest digest;
    state_rank rank = state_rank::other;
};

class unordered_losses {
   public:
    /// Returns nothing if the search must stop.
    using evaluator = std::function<std::optional<tree_digest>(const loss_choice&)>;

    /// The disk must outlive this.
    unordered_losses(const durable_disk&, evaluator);

    /// Whether the disk can have any such state.
    [[nodiscard]] bool has_any() const;
    /// Returns a few choices for the changes after `last_old`, each with few lines.
    [[nodiscard]] std::vector<tried_loss> patterns(change_number last_old) const;
    /// Returns a choice for each state that the disk can have, ordered or not. Returns nothing if
    /// there are more than `states_max`.
    [[nodiscard]] std::optional<std::vector<tried_loss>> all(std::uint64_t states_max);
    /// How many evaluations all() has used.
    [[nodiscard]] std::uint64_t evaluations() const { return evaluations_; }
    /// An upper bound of the states. May be infinite.
    [[nodiscard]] double states_max() const;

   private:
    using open_change = durable_disk::open_change;
    /// Sectors of one change that reach the disk together.
    struct data_part {
        inode_number file = 0;
        std::uint64_t offset = 0;
        kept_range positions;
    };
    using choice_change = std::function<void(loss_choice&)>;

    [[nodiscard]] loss_choice least(change_number first_lost) const;
    [[nodiscard]] std::vector<data_part> data_parts() const;
    [[nodiscard]] double estimate(const std::vector<data_part>&) const;
    [[nodiscard]] std::vector<choice_change> additions(change_number first_lost,
                                                       const std::vector<data_part>&) const;

    const durable_disk& disk_;
    evaluator evaluate_;
    std::vector<open_change> changes_;
    /// Each place at which the journal can end, as its first change that is lost. The last is none.
    std::vector<change_number> cuts_;
    std::uint64_t evaluations_ = 0;
};

/// The same state with fewer lines, as far as a bounded number of evaluations finds.
[[nodiscard]] loss_choice simplified(loss_choice, const unordered_losses::evaluator&);

}  // namespace partita
