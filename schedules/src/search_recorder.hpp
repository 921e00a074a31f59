#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <partita/schedules/search.hpp>
#include <partita/text/digest_table.hpp>

#include "spill_queue.hpp"

/// The state of a search: its certificate and supporting tables.
namespace partita::detail {

/// A decision as a small number, in order of first appearance.
using decision_number = std::uint32_t;

/// As collision-resistant as the digests of site and action.
[[nodiscard]] inline std::uint64_t digest_of(const decision& choice) {
    return mix_bits(choice.site.value ^ mix_bits(choice.action.value));
}

/// Numbers decisions, so that frontiers and indexes need 4 bytes per decision instead of 16.
class decision_interner {
   public:
    /// Returns the number of a decision, and assigns one if the decision is new.
    [[nodiscard]] decision_number number_of(const decision& choice);
    /// Requires: number_of() has returned `number`.
    [[nodiscard]] const decision& operator[](decision_number number) const {
        return decisions_[number];
    }

   private:
    std::vector<decision> decisions_;
    digest_table<decision_number> numbers_;
};

/// The minimal failing sets, in a set-trie (Savnik, Index Data Structure for Fast Subset and
/// Superset Queries, CD-ARES 2013). The cost of a query depends on its overlap with the trie, not
/// on the number of sets.
///
/// Invariant: no set in it is a subset of another, because sets are added by increasing size.
class minimal_sets {
   public:
    /// Adds the set and returns true, unless it contains a stored set.
    /// Requires: `numbers` ascend strictly; no earlier call had a larger set. Throws
    /// `interrupted` at 2^32 nodes.
    bool add(std::span<const decision_number> numbers);

   private:
    using node = std::uint32_t;  ///< 0: the root, which is no child
    [[nodiscard]] bool has_subset_of(std::span<const decision_number> numbers, node root) const;

    digest_table<node> children_;  ///< keyed by parent << 32 | decision number
    std::vector<bool> ends_set_ = std::vector<bool>(1);  ///< by node
};

/// Updates a certificate after each trial and detects when a bound stops the search. The caller
/// reports whether any work remained.
class recorder {
   public:
    /// The options and functions must outlive the recorder.
    recorder(const exhaust_options&, const progress_function&, const failing_function&);

    /// Counts a trial and keeps it if it is a minimal failure. A trial that another part counts is
    /// only used for minimality checks. Requires: not stopped(), and no earlier trial had more
    /// decisions.
    void record(const decision_set&, const trial_report&);
    /// Like record(), for trials in any order of size. Keeps all failures and reports no progress.
    void record_unordered(const decision_set&, const trial_report&);
    /// Returns all those failures, smallest first, and records which of them are minimal.
    std::vector<failing_trial> take_unordered();
    /// Call last: the progress function may throw `interrupted`.
    void report_progress() const;

    /// No more trials may be run.
    [[nodiscard]] bool stopped() const { return stopped_; }
    [[nodiscard]] std::uint64_t trials_left() const { return options_.trials_max - summary.trials; }

    void stop() { stopped_ = true; }
    /// The search stopped before it had tried everything.
    void cut_by_stop() { cut_by_stop_ = true; }
    [[nodiscard]] bool is_cut_by_stop() const { return cut_by_stop_; }
    /// Records that decisions_max excluded this many sets, with their extensions.
    void cut_by_decisions(std::uint64_t sets) {
        cut_by_decisions_ = true;
        sets_skipped_ += sets;
    }

    /// Records that all sets with up to `deviations` were tried. The next level starts with `next`
    /// sets and may grow.
    void complete(std::uint32_t deviations, std::uint64_t next);

    /// Sets the expected number of trials, ignoring bounds; UINT64_MAX if unknown.
    void expect(std::uint64_t trials) { trials_expected_ = trials; }

    /// Runs `part`, and stops the search if it throws `interrupted`.
    void attempt(const std::function<void()>& part);

    /// Completes and returns the certificate. Leaves the recorder empty.
    [[nodiscard]] certificate finish();

    [[nodiscard]] decision_interner& decisions() { return decisions_; }

    certificate summary;

   private:
    [[nodiscard]] std::uint64_t estimate(std::uint64_t offers) const;
    void count(const decision_set&, const trial_report&);
    void keep_if_minimal(const decision_set&, const trial_report&);
    void record_tried(const decision&);
    [[nodiscard]] bool is_minimal(const decision_set&);
    [[nodiscard]] std::string stop_reason() const;

    const exhaust_options& options_;
    const progress_function& on_progress_;
    const failing_function& on_failure_;
    spill_queue traces_;
    decision_interner decisions_;
    minimal_sets minimal_;
    std::vector<failing_trial> unordered_;
    std::vector<decision_number> numbers_;  ///< scratch of is_minimal
    std::uint64_t trials_expected_ = UINT64_MAX;
    bool stopped_ = false;
    const char* interrupted_by_ = nullptr;
    std::uint64_t sets_skipped_ = 0;
    std::uint64_t offered_ = 0;   ///< sets of the current level when it began
    double yield_ = 1;            ///< schedules per such set in the previous level
    std::vector<bool> is_tried_;  ///< by decision_number
    bool cut_by_stop_ = false;
    bool cut_by_decisions_ = false;
};

/// The number of decisions at which a search splits into parts; see search_part.
inline constexpr std::size_t part_decisions = 2;

/// Runs `base` and collects its offers. Returns nullopt if the search has stopped.
[[nodiscard]] std::optional<trial_report> run_undisturbed(runner&, const schedule& base, recorder&);

}  // namespace partita::detail
