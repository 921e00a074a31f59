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

/// What a search has done so far: the certificate, and the tables behind its numbers.
namespace partita::detail {

/// A decision as a small number, in order of first appearance.
using decision_number = std::uint32_t;

/// Numbers decisions, so that frontiers and indexes hold 4 bytes a decision instead of 16.
class decision_interner {
   public:
    /// The number of a decision; a new one when it was not seen before.
    [[nodiscard]] decision_number number_of(const decision& wanted);
    /// Requires: `number` was handed out.
    [[nodiscard]] const decision& operator[](decision_number number) const {
        return decisions_[number];
    }

   private:
    std::vector<decision> decisions_;
    digest_table<decision_number> numbers_;
};

/// The minimal ones of the failing sets: none contains another. A set-trie (Savnik, Index Data
/// Structure for Fast Subset and Superset Queries, CD-ARES 2013), so that a question costs what the
/// set and the trie have in common, not the number of minimal sets.
///
/// Invariant: no set in it is a subset of another, given that sets come by increasing size.
class minimal_sets {
   public:
    /// Adds the set and says true, or says false because it contains one that is in already.
    /// Requires: `numbers` ascend strictly; no earlier call had a larger set. Throws
    /// std::length_error at 2^32 nodes.
    bool add(std::span<const decision_number> numbers);

   private:
    using node = std::uint32_t;  ///< 0: the root, which is no child
    [[nodiscard]] bool has_subset_of(std::span<const decision_number> numbers, node from) const;

    digest_table<node> children_;  ///< by the node above and the number, half of the digest each
    std::vector<bool> ends_set_ = std::vector<bool>(1);  ///< by node
};

/// Keeps a search's certificate up to date, trial by trial, and says when a bound ends the search.
/// Whoever searches then says whether that cut anything off.
class recorder {
   public:
    /// The options and functions must outlive the recorder.
    recorder(const exhaust_options&, const progress_function&, const failing_function&);

    /// Counts one trial, and keeps it when it is a minimal failing one. One that another part of
    /// the search counts is only remembered, for what contains it. Requires: not stopped(), and no
    /// earlier trial had more decisions.
    void record(const decision_set&, const trial_report&);
    /// The parts of that: trials may be counted in any order of their sizes.
    void count(const decision_set&, const trial_report&);
    void keep_if_minimal(const decision_set&, const trial_report&);
    /// Last, when all is kept: the progress function may throw `interrupted`.
    void tell_progress() const;

    /// No more trials may be run.
    [[nodiscard]] bool stopped() const { return stopped_; }
    [[nodiscard]] std::uint64_t trials_left() const { return options_.trials_max - sums.trials; }

    void stop() { stopped_ = true; }
    /// The search stopped before it had tried everything.
    void cut_by_stop() { cut_by_stop_ = true; }
    [[nodiscard]] bool is_cut_by_stop() const { return cut_by_stop_; }
    /// This many sets of more than decisions_max deviations were left out, and what grows from
    /// them.
    void cut_by_decisions(std::uint64_t sets) {
        cut_by_decisions_ = true;
        left_out_ += sets;
    }

    /// Every set of up to so many deviations was tried; there are `next` sets with one more, and
    /// those that only these show.
    void complete(std::uint32_t deviations, std::uint64_t next);

    /// There will be so many trials, unless a bound cuts them short; UINT64_MAX: nobody knows.
    void expect(std::uint64_t trials) { trials_expected_ = trials; }

    /// Does a part of a search. When its runner is interrupted, the search is stopped.
    void attempt(const std::function<void()>& part);

    /// What was recorded, with completeness and bound filled in. Leaves the recorder empty.
    [[nodiscard]] certificate finish();

    [[nodiscard]] decision_interner& decisions() { return decisions_; }

    certificate sums;

   private:
    [[nodiscard]] std::uint64_t estimate(std::uint64_t offers) const;
    void note_tried(const decision&);
    [[nodiscard]] bool is_minimal(const decision_set&);
    [[nodiscard]] std::string stop_in_words() const;

    const exhaust_options& options_;
    const progress_function& tell_;
    const failing_function& failing_;
    spill_queue traces_;
    decision_interner decisions_;
    minimal_sets minimal_;
    std::vector<decision_number> numbers_;  ///< scratch of is_minimal
    std::uint64_t trials_expected_ = UINT64_MAX;
    bool stopped_ = false;
    const char* interrupted_by_ = nullptr;
    std::uint64_t left_out_ = 0;
    std::uint64_t offered_ = 0;   ///< sets of the current level when it began
    double yield_ = 1;            ///< schedules for each of these, in the last level
    std::vector<bool> is_tried_;  ///< by decision_number
    bool cut_by_stop_ = false;
    bool cut_by_decisions_ = false;
};

/// The decisions from which on each part of a search has schedules of its own; see search_part.
inline constexpr std::size_t part_decisions = 2;

/// A failing trial without what is of no use once the search has gone on, and most of a report.
[[nodiscard]] failing_trial kept_trial(const decision_set&, const trial_report&);

/// Runs the schedule as it is, with its offers; nothing when the bounds forbid even that.
[[nodiscard]] std::optional<trial_report> run_undisturbed(runner&, const schedule& base, recorder&);

}  // namespace partita::detail
