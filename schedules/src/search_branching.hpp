#pragma once

#include <cstdint>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "search_recorder.hpp"
#include "search_symmetry.hpp"

/// Breadth-first search over decision sets, in batches.
namespace partita::detail {

/// Throws decision_missed if the trial missed an offered decision.
void require_met(const decision_set&, const trial_report&);

/// The decision sets handed to the runner at once. The sets are reused from batch to batch: after
/// the first few none of them allocates.
class trial_batch {
   public:
    /// Every request asks for `contents`. The other arguments must outlive the batch.
    trial_batch(runner&, const schedule& base, recorder&, wanted contents);

    /// Returns the next set, which still has its old contents. Requires: not full.
    [[nodiscard]] decision_set& add() { return sets_[size_++]; }
    /// Removes the last set.
    void drop() { --size_; }

    /// Whether the batch has reached the runner's batch size or the search's bound on trials.
    [[nodiscard]] bool full() const {
        return size_ >= sets_.size() || size_ >= recorder_.trials_left();
    }
    [[nodiscard]] const decision_set& operator[](std::size_t index) const { return sets_[index]; }

    /// Runs the sets and empties the batch. If the search stops, the remaining sets do not run.
    void run(const runner::sink& callback);

   private:
    runner& trials_;
    recorder& recorder_;
    std::vector<decision_set> sets_;
    std::vector<trial_request> requests_;
    std::size_t size_ = 0;
};

/// A set of decisions that was tried, and some of the decisions that extend it.
struct branch {
    std::vector<decision_number> decisions;
    std::vector<decision_number> offers;
    std::vector<std::uint32_t> memory;  ///< state that the branch_rule passes to the extensions
};

/// The position of a trial in the search tree.
struct tree_position {
    std::span<const decision_number> decisions;
    std::span<const decision_number> offers_passed;  ///< of its branch, up to the one taken
    std::span<const std::uint32_t> memory;           ///< of its branch
};

class branching_search;
/// Calls branching_search::add() with the decisions that extend a trial.
using branch_rule =
    std::function<void(branching_search&, const tree_position&, const trial_report&)>;

/// Enumerates the executions of an application, fewest deviations first. A trial equals its parent
/// up to the added decision, so no execution occurs twice.
class branching_search {
   public:
    branching_search(runner&, const schedule& base, recorder&, branch_rule,
                     std::uint32_t decisions_max, search_part = {});

    /// Enables symmetry reduction.
    void reduce_by(symmetry_filter filter) { symmetry_.emplace(std::move(filter)); }
    /// Skips the sets that `is_wanted` rejects, and their extensions.
    void restrict_to(std::function<bool(const decision_set&)> is_wanted) {
        is_wanted_ = std::move(is_wanted);
    }
    /// Runs all sets but the empty one, whose report is `baseline`.
    void run(const trial_report& baseline);

    /// Queues the current trial plus each offer. Postponed offers run after resume_postponed().
    void add(std::span<const decision> offers, std::span<const std::uint32_t> memory,
             bool is_postponed = false);
    void resume_postponed();

   private:
    /// The branches that lead to sets with one number of deviations.
    struct level {
        spill_queue branches;
        std::uint64_t sets = 0;
    };
    struct pending {
        const branch* parent = nullptr;
        std::uint32_t offer = 0;  ///< which of its offers was taken
        bool is_sample = false;   ///< only for comparison; see symmetry_filter
    };
    void push(std::vector<level>&, std::size_t deviations, std::span<const std::uint32_t> memory);
    void run_level(std::size_t deviations);
    void extend(const branch&, std::uint32_t offer);
    void run_batch();
    void take(const pending&, const decision_set&, const trial_report&);

    runner& trials_;
    const schedule& base_;
    recorder& recorder_;
    branch_rule rule_;
    std::uint32_t decisions_max_;
    search_part part_;
    std::uint64_t distributed_ = 0;            ///< sets distributed among the parts so far
    std::optional<symmetry_filter> symmetry_;  ///< none: all nodes differ
    std::function<bool(const decision_set&)> is_wanted_;  ///< null: all are
    trial_batch batch_;
    std::vector<level> levels_;     ///< by number of deviations
    std::vector<level> postponed_;  ///< likewise
    std::deque<branch> parents_;    ///< of the batch
    std::vector<pending> pending_;  ///< by index in the batch
    // State of the current trial.
    std::vector<decision_number> decisions_;
    std::size_t deviations_ = 0;
    std::vector<decision_number> offers_;
};

}  // namespace partita::detail
